#include "sim/oracles/former_keys.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/keys.h"
#include "sim/oracles/key_text.h"
#include "sim/oracles/quiet_engine.h"

namespace graphdb::sim {

FormerKeys::FormerKeys(const env::KvReader& engine) {
  const absl::StatusOr<v1::MetaStateView> meta = shard::MetaStateMachine::LoadBrief(engine);
  applies_ = meta.ok() && shard::FeaturesOf(*meta).dropped_keys;
  if (!applies_) return;
  for (const v1::KeySet& set : meta->schema().key_sets()) listed_.insert(set.generation());
}

bool FormerKeys::Includes(absl::string_view key) const {
  constexpr size_t kGenerationAt = 21;  // docs/formats/keys.md
  return applies_ && key.size() == kGenerationAt + 2 * sizeof(uint64_t) && key[2] == 'U' &&
         !listed_.contains(LoadBig64(key.data() + kGenerationAt));
}

MaybeViolation CheckKeyFilters(const World& world, NodeId node) {
  const QuietEngine engine(world, node);
  const FormerKeys former(*engine);
  const absl::StatusOr<v1::MetaStateView> meta = shard::MetaStateMachine::LoadBrief(*engine);
  for (uint32_t number = 0; meta.ok() && number < world.options().shards; ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    const absl::StatusOr<shard::ShardStateView> state = shard::LoadShardState(shard, *engine);
    if (!state.ok() || state->slots.ranges().empty()) continue;
    const bool is_due = shard::FeaturesOf(*state).dropped_keys && !state->walking &&
                        state->schema_revision == meta->schema().revision();
    const storage::KeyRange keys =
        storage::LogicalRange(storage::Tag::kUniqueKey, state->slots.ranges().front());
    for (const auto it = (*engine).Iterate(keys.begin, keys.end); it->Valid(); it->Next()) {
      const bool dropped = engine.MayDrop(it->key());
      if (dropped == former.Includes(it->key()) || !(dropped || is_due)) continue;
      return Mismatch("collection", absl::StrCat(NodeName(node), ": ", KeyInWords(it->key())),
                      dropped ? "that it is kept" : "that compaction removes it",
                      dropped ? "a filter that selects it" : "no such filter",
                      {.nodes = {node}, .groups = {shard}});
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
