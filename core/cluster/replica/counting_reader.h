// CountingReader: an engine snapshot that counts the elements which its iterators pass, and
// compares them with what point reads of the same snapshot say (rule K1).
//
//   CountingReader reader(env.kv.Snapshot(), group, node_name);
//   ... one pass over the group's nodes and edges ...
//   GRAPHDB_ASSIGN_OR_RETURN(const bool confirmed, reader.CompareCounts());
//
// Invariants:
//   1. It counts the newest version of each key, as the stored counts do, so the result depends on
//      no timestamp, intent or journal. A mismatch proves that this replica is damaged, but not
//      that any other is better.
//   2. The pass must reach each key at its newest version and must not return to an earlier key.
//      ScanAt does so, also in pages.
//
// Any thread, but one at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::cluster {

struct ElementTotals {
  uint64_t nodes = 0;
  uint64_t relationships = 0;
};

// The counts of the newest versions, by point reads. Unset while they are void or being built.
absl::StatusOr<std::optional<ElementTotals>> StoredTotals(const env::KvReader& reader,
                                                          ShardId shard,
                                                          const v1::ShardStateRecord& state);
// kDataLoss that names `node` if the two differ.
absl::Status CompareTotals(const std::string& node, ShardId shard, const ElementTotals& found,
                           const ElementTotals& counted);

class CountingReader final : public env::KvReader {
 public:
  CountingReader(std::unique_ptr<env::KvReader> snapshot, ShardId group, std::string node);

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return snapshot_->Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;
  // For reads that are no part of the pass.
  const env::KvReader& uncounted() const { return *snapshot_; }

  const ElementTotals& found() const { return found_; }
  // As StoredTotals.
  absl::StatusOr<std::optional<ElementTotals>> Counted() const;
  // False if the group has no counts, so that the caller must verify the files instead.
  absl::StatusOr<bool> CompareCounts() const;
  // After a pass over all keys of the group: it must have met the records that point reads find.
  absl::Status CheckOwnRecords() const;

 private:
  void Note(absl::string_view key, absl::string_view value) const;

  const std::unique_ptr<env::KvReader> snapshot_;
  const ShardId group_;
  const std::string node_;
  mutable ElementTotals found_;
  mutable std::string last_element_;
  mutable std::set<std::string, std::less<>> unmet_records_;
};

}  // namespace graphdb::cluster
