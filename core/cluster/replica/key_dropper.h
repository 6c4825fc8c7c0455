// KeyDropper: tells the engine which unique keys of a replica its compactions may remove (rule
// X15).
//
// Invariant: the engine's filter selects only keys that the replica's state has dropped.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"

namespace graphdb::cluster {

class KeyDropper {
 public:
  KeyDropper(env::KvEngine& engine, ShardId shard) : engine_(engine), shard_(shard) {}

  void NoteStateChanged() { changed_ = true; }
  // Called periodically.
  void Tick();
  // The replica has been replaced or deleted, and its next state may be an earlier one.
  void Reset();

 private:
  env::KvEngine& engine_;
  const ShardId shard_;
  bool changed_ = true;
  // The schema's revision, the cluster version, and whether a walk was under way.
  std::optional<std::tuple<uint64_t, uint32_t, bool>> followed_;
};

}  // namespace graphdb::cluster
