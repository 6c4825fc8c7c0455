// The journal: what each recent log entry committed for a client, by commit timestamp. With it,
// validation takes time in proportion to what has changed since a read, however much was read (rule
// X3), and counts can be taken back to a recent timestamp (rule X4).
//
// Invariant: it has every commit above IndexState.journal_from. Versions that an import or a
// migration copies are not in it, because no transaction that began below them is admitted.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/edge_changes.h"
#include "core/shard/node_filter.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// A large transaction has several records, which differ in the first key that each has written.
std::string JournalKey(ShardId shard, Timestamp commit_ts, absl::string_view first_key);

inline bool JournalCovers(const v1::IndexState& state, Timestamp ts) {
  return state.journal_from() != 0 && state.journal_from() <= ts.value();
}

// Gives `visit` the records above `ts` until it returns true. Returns whether it did.
absl::StatusOr<bool> AnyCommitAfter(
    const env::KvReader& reader, ShardId shard, Timestamp ts,
    absl::FunctionRef<absl::StatusOr<bool>(const v1::JournalRecord&)> visit);

// The keys of the elements with the label of `filter` that may have been written above `ts`,
// sorted. It lists those whose position is `wanted`. Unset if it cannot tell, or if they exceed
// `keys_max`.
absl::StatusOr<std::optional<std::vector<std::string>>> WrittenAfter(
    const env::KvReader& reader, ShardId shard, const v1::IndexState& state,
    const v1::NodeFilter& filter, Timestamp ts, absl::FunctionRef<bool(absl::string_view)> wanted,
    size_t keys_max);

// Removes up to `records_max` records with timestamps from `span.first` through `span.second`.
// Returns the timestamp of the first one that is left, or else one above the span.
absl::StatusOr<Timestamp> TrimJournal(const env::KvReader& reader, ShardId shard,
                                      std::pair<Timestamp, Timestamp> span, uint32_t records_max,
                                      env::KvBatch* batch);

enum class Finding : uint8_t {
  kUnchanged,
  kChanged,
  kTooManyNodes,  // to tell within txn.validated_nodes_max
};

// Finds out whether what a transaction read has changed since its start. An answer may be true
// without a change if a long list of edges has changed elsewhere, or if the journal is too short.
class ChangeFinder {
 public:
  // A range is read directly if it has at most `range_entries` keys.
  ChangeFinder(const env::KvReader& reader, ShardId shard, const v1::ShardStateRecord& state,
               Timestamp start_ts, uint32_t range_entries)
      : reader_(reader),
        shard_(shard),
        state_(state),
        start_ts_(start_ts),
        range_entries_(range_entries) {}

  absl::StatusOr<bool> InRanges(const std::vector<storage::KeyRange>& ranges,
                                const EdgeChanges& edges = {}) const;
  absl::StatusOr<Finding> InFilters(const NodeFilters& filters) const;

 private:
  absl::StatusOr<Finding> InAllElements(bool relationships) const;
  absl::StatusOr<bool> InLists(const v1::JournalRecord& record, const NodeFilters& types) const;

  const env::KvReader& reader_;
  const ShardId shard_;
  const v1::ShardStateRecord& state_;
  const Timestamp start_ts_;
  const uint32_t range_entries_;
};

}  // namespace graphdb::shard
