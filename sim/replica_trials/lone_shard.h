// LoneShard: the state machine of a shard that owns all slots, on an engine in memory.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "core/shard/shard_state_machine.h"
#include "core/storage/memory_kv.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {

class LoneShard {
 public:
  static constexpr ShardId kId{0};

  explicit LoneShard(uint32_t cluster_version, shard::ShardPages pages = {});

  // CHECKs that the entry does not stop the replica.
  shard::ApplyResult Apply(v1::ShardCommand command);
  void SwitchTo(uint32_t cluster_version);
  void Write(env::KvBatch batch);
  void SetListener(std::function<void(const env::KvBatch&)> listener);

  const env::KvReader& engine() const { return engine_; }
  std::unique_ptr<env::KvReader> Snapshot() { return engine_.Snapshot(); }
  v1::ShardStateRecord state() const;

 private:
  storage::MemoryKv engine_;
  shard::ShardStateMachine machine_;
  std::function<void(const env::KvBatch&)> listener_;
  LogIndex applied_;
};

}  // namespace graphdb::sim
