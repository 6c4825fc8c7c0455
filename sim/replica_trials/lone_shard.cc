#include "sim/replica_trials/lone_shard.h"

#include <utility>

#include "core/base/check.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {

LoneShard::LoneShard(uint32_t cluster_version, shard::ShardPages pages) : machine_(kId, pages) {
  v1::ShardCommand command;
  command.mutable_adopt()->set_epoch(1);
  command.mutable_adopt()->add_slots()->set_last(kSlotCount - 1);
  Apply(std::move(command));
  SwitchTo(cluster_version);
}

shard::ApplyResult LoneShard::Apply(v1::ShardCommand command) {
  command.set_version(shard::kShardCommandVersion);
  command.set_epoch(1);
  env::KvBatch batch;
  auto result =
      machine_.Apply(Term(1), applied_.Next(), command.SerializeAsString(), engine_, &batch);
  GRAPHDB_CHECK(result.ok()) << result.status() << " for " << command.ShortDebugString();
  Write(std::move(batch));
  return *std::move(result);
}

void LoneShard::SwitchTo(uint32_t cluster_version) {
  v1::ShardCommand command;
  command.mutable_cluster_version()->set_version(cluster_version);
  Apply(std::move(command));
}

void LoneShard::Write(env::KvBatch batch) {
  if (listener_) listener_(batch);
  applied_ = applied_.Next();
  GRAPHDB_CHECK_OK(engine_.Write(kId, applied_, std::move(batch)));
}

void LoneShard::SetListener(std::function<void(const env::KvBatch&)> listener) {
  listener_ = std::move(listener);
}

v1::ShardStateRecord LoneShard::state() const { return StoredState(engine_, kId); }

}  // namespace graphdb::sim
