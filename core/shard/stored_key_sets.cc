#include "core/shard/stored_key_sets.h"

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/follow.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {

bool DropsKeys(const v1::ShardStateRecord& state) {
  return FeaturesOf(state).dropped_keys &&
         (state.collection().walk() == v1::CollectionState::NONE ||
          GRAPHDB_MUTANT("rule-X15.waits-for-walk"));
}

absl::StatusOr<StoredKeySets> StoredKeySets::Load(const env::KvReader& reader, ShardId shard,
                                                  const v1::ShardStateRecord& state) {
  StoredKeySets stored;
  if (state.indexes().schema_revision() == 0) return stored;
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Schema schema, StoredSchema(reader, shard));
  if (DropsKeys(state)) stored.drops_through_ = schema.revision();
  for (const uint64_t generation : state.indexes().key_generations()) stored.sets_[generation];
  for (const v1::KeySet& set : schema.key_sets()) {
    Set& known = stored.sets_[set.generation()];
    if (!set.retired()) known = {Timestamp(set.complete_from()), set.complete_from() == 0};
  }
  return stored;
}

absl::StatusOr<StoredKeySets> StoredKeySets::Load(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state,
                           GetRecord<v1::ShardStateRecord>(reader, "shard state", StateKey(shard)));
  return state.has_value() ? Load(reader, shard, *state) : StoredKeySets();
}

bool StoredKeySets::IsDropped(absl::string_view key) const {
  constexpr size_t kOffset = storage::kKeyHeadBytes + kKeyPositionBytes;
  if (!drops_through_.has_value() || key.size() < kOffset + sizeof(uint64_t) ||
      !storage::IsUniqueKey(key)) {
    return false;
  }
  // Writers may know a set before the shard does.
  const uint64_t generation = LoadBig64(key.data() + kOffset);
  return (generation / kSetsPerRevision <= *drops_through_ ||
          GRAPHDB_MUTANT("rule-X15.keeps-later-sets")) &&
         !sets_.contains(generation);
}

bool StoredKeySets::IsBeingBuilt(uint64_t generation) const {
  const auto found = sets_.find(generation);
  return found != sets_.end() && found->second.being_built;
}

bool StoredKeySets::AnyIsBeingBuilt() const {
  return absl::c_any_of(sets_, [](const auto& set) { return set.second.being_built; });
}

Timestamp StoredKeySets::CompleteFrom(uint64_t generation) const {
  const auto found = sets_.find(generation);
  return found == sets_.end() ? Timestamp() : found->second.complete_from;
}

}  // namespace graphdb::shard
