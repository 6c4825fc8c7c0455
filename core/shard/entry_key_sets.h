// EntryKeySets: what one log entry has to observe of the shard's sets of unique keys (rules X7 and
// X15). It reads them when they are first needed.
//
// Not synchronized.
#pragma once

#include <optional>
#include <vector>

#include "core/shard/stored_key_sets.h"
#include "core/shard/validation.h"
#include "core/storage/collect.h"

namespace graphdb::shard {

class EntryKeySets {
 public:
  // `state` is the one that the entry changes.
  EntryKeySets(const env::KvReader& reader, ShardId shard, const v1::ShardStateRecord& state)
      : reader_(reader), shard_(shard), state_(state) {}

  absl::StatusOr<const StoredKeySets*> Get();

  // Whether it is a unique key for whose set the shard does not vouch.
  bool IsObsolete(absl::string_view key) const;
  absl::StatusOr<bool> TouchesDroppedKey(const Touched& touched);
  // Removes the items of dropped keys, and moves those that must wait for a build to `later`.
  absl::Status SortOutItems(Timestamp floor, std::vector<storage::GarbageItem>* items,
                            std::vector<storage::GarbageItem>* later);
  // Whether a walk over the versions must wait for a build.
  absl::StatusOr<bool> HoldsWalkBack();

 private:
  const env::KvReader& reader_;
  const ShardId shard_;
  const v1::ShardStateRecord& state_;
  std::optional<StoredKeySets> sets_;
};

}  // namespace graphdb::shard
