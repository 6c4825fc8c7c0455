#include "core/cluster/replica/key_dropper.h"

#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/shard/shard_state_machine.h"
#include "core/shard/stored_key_sets.h"
#include "core/storage/keys.h"

namespace graphdb::cluster {

// A read fails while a snapshot is being installed, and is then repeated.
void KeyDropper::Tick() {
  if (!changed_) return;
  const absl::StatusOr<shard::ShardStateView> state = shard::LoadShardState(shard_, engine_);
  if (!state.ok()) return;
  const std::tuple now(state->schema_revision, state->cluster_version, state->walking);
  changed_ = followed_ != now && !state->slots.ranges().empty();
  if (!changed_) return;
  absl::StatusOr<shard::StoredKeySets> sets = shard::StoredKeySets::Load(engine_, shard_);
  if (!sets.ok()) return;
  followed_ = now;
  changed_ = false;
  if (!sets->drops_keys() || GRAPHDB_MUTANT("rule-X15.tells-the-engine")) return;
  auto filter = std::make_shared<env::KvFilter>();
  for (const storage::SlotRange& span : state->slots.ranges()) {
    storage::KeyRange keys = storage::LogicalRange(storage::Tag::kUniqueKey, span);
    filter->ranges.emplace_back(std::move(keys.begin), std::move(keys.end));
  }
  filter->drops = [sets = *std::move(sets)](absl::string_view key) { return sets.IsDropped(key); };
  engine_.DropInCompaction(shard_, std::move(filter));
}

void KeyDropper::Reset() {
  followed_.reset();
  changed_ = true;
  engine_.DropInCompaction(shard_, nullptr);
}

}  // namespace graphdb::cluster
