#include "core/shard/shard_state_machine.h"

#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/index/build.h"

namespace graphdb::shard {

absl::StatusOr<ShardStateView> LoadShardState(ShardId shard, const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                           GetRecord<v1::ShardStateRecord>(engine, "shard state", StateKey(shard)));
  ShardStateView view;
  if (!record.has_value()) return view;
  view.epoch = Epoch(record->epoch());
  view.slots = SlotsOf(*record);
  view.start_ts_floor = Timestamp(record->start_ts_floor());
  view.dedupe_floor = Timestamp(record->dedupe_floor());
  view.read_floor = Timestamp(record->read_floor());
  view.collect_after = record->collect_after();
  view.collect_due = Timestamp(record->collect_due());
  view.walking =
      !view.collect_after.empty() || record->collection().walk() != v1::CollectionState::NONE;
  view.collect_backlog = record->collection().backlog();
  view.cluster_version = VersionOf(record->cluster_version());
  view.versions_held_from = Timestamp(record->changes().versions_from());
  view.first_change = record->changes().first();
  view.hold_clock_ms = record->changes().clock_ms();
  view.next_hold_expiry_ms = record->changes().next_expiry_ms();
  if (record->has_write_fence()) view.write_fence = record->write_fence();
  if (record->has_import()) view.import = record->import();
  view.live_mode = record->live().role().mode();
  view.serves_from = Timestamp(record->live().serves_from());
  view.serves_to = Timestamp(record->live().serves_to());
  view.highest_copied = Timestamp(record->live().highest());
  view.last_rewrite = Timestamp(record->last_rewrite());
  view.schema_revision = record->indexes().schema_revision();
  view.needs_build_step = NeedsBuildStep(*record);
  view.journal_begun = record->indexes().journal_from() != 0;
  if (record->has_prepared()) view.prepared = record->prepared();
  if (FeaturesOf(view).unique_keys) view.indexes = record->indexes();
  return view;
}

}  // namespace graphdb::shard
