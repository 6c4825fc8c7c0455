// Counts of a shard's nodes by label and of its relationships by type (rule X4). A relationship is
// counted where its out edge is. The totals of full-text indexes are maintained in the same way.
//
// Invariant: the stored counts are those of the newest versions of all keys, or, while they are
// being built, of the keys below IndexState.count_cursor. With `keeps_element_counts`, only the
// totals of full-text indexes are being built. During an import, the newest versions are hidden
// from reads, so the counts are of no use to them.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// The first byte of a count's key.
enum class Counted : char { kNodes = 'n', kRelationships = 'r', kText = 't' };

// By label or type, where the empty name stands for all, or by the name of a total.
using CountMap = std::map<std::pair<Counted, std::string>, int64_t>;

// Adds `step` for a live element. `key` is a node's or an out edge's.
absl::Status CountElement(const v1::IndexState& state, absl::string_view key,
                          absl::string_view record, int64_t step, CountMap* counts);
// CountElement for many elements. It decodes each combination of labels, and each type, only once.
class ElementCounter {
 public:
  absl::Status Add(const v1::IndexState& state, absl::string_view key, absl::string_view record,
                   int64_t step);
  // Returns the counts, and begins again.
  absl::StatusOr<CountMap> Take();

 private:
  using Tally = std::map<std::string, int64_t, std::less<>>;

  Tally nodes_;          // by their encoded labels
  Tally relationships_;  // by type
  CountMap totals_;
};

// The keys of the totals of one index.
storage::KeyRange TextTotalKeys(ShardId shard, const v1::ShardIndex& index);
absl::Status AddToStoredCounts(const env::KvReader& reader, ShardId shard, const CountMap& deltas,
                               env::KvBatch* batch);
// For a shard that has no counts yet.
void PutCounts(ShardId shard, const CountMap& counts, env::KvBatch* batch);
// Adjusts the counts for the versions that `batch` adds or removes, in any order and at any
// timestamp (rule X12). `reader` does not show the batch.
absl::Status CountImportedVersions(const env::KvReader& reader, ShardId shard,
                                   const v1::IndexState& state, env::KvBatch* batch);

inline bool HasElementCounts(const v1::IndexState& state) {
  return state.counted() || state.keeps_element_counts();
}
// The next build steps count everything again.
void VoidCounts(v1::IndexState* state);

// Extends the counts over up to `entries_max` more keys. If it `skips` and only totals are being
// built, it passes over the nodes, or the edges, unless they have a full-text index.
absl::Status ExtendCounts(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
                          uint32_t entries_max, bool skips, v1::IndexState* state,
                          env::KvBatch* batch);

// One for each of `wanted`, or none if the shard cannot tell without a scan.
absl::StatusOr<std::vector<uint64_t>> CountsAt(const env::KvReader& reader, ShardId shard,
                                               const v1::IndexState& state,
                                               const std::vector<v1::CountElements>& wanted,
                                               Timestamp ts);

// Whether so many nodes have the label that reading all nodes costs less than reading its index and
// then each of its nodes.
absl::StatusOr<bool> IsDenseLabel(const env::KvReader& reader, ShardId shard,
                                  const v1::IndexState& state, const std::string& label);

// As text::Totals; empty if the shard cannot tell without a scan.
absl::StatusOr<std::vector<int64_t>> TextTotalsAt(const env::KvReader& reader, ShardId shard,
                                                  const v1::IndexState& state,
                                                  const v1::ShardIndex& index, Timestamp ts);

// Adds what is stored, whether it is complete or not. This is enough for a planner.
absl::Status AddEstimates(const env::KvReader& reader, ShardId shard, CountMap* counts);

}  // namespace graphdb::shard
