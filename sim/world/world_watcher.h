// WorldWatcher: sees the stored state of every simulated world of the process change. `explain`
// uses it to find the step that caused a failure. A run without a watcher pays for a null check.
//
// Invariants:
//   1. A watcher changes nothing, so a run has the same trace hash with and without one. It must
//      not read an engine, because the number of reads identifies recorded read faults.
//
// One run at a time in a process; deterministic thread only.
#pragma once

#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/env/time.h"

namespace graphdb::raft {
class Group;
}

namespace graphdb::sim {

class World;

class WorldWatcher {
 public:
  virtual ~WorldWatcher() = default;
  // `joins`: the world runs at the same time as an earlier one, as a live migration's source does.
  virtual void OnWorld(World& world, bool joins) = 0;
  virtual void OnWrite(World& world, NodeId node, ShardId group, LogIndex index,
                       const env::KvBatch& batch) = 0;
  // `now` includes the time that the run has spent in other worlds.
  virtual void AfterEvent(World& world, Duration now) = 0;
};

// A Program that also implements this shows a watcher its log entries and configurations.
class RaftReplicas {
 public:
  virtual ~RaftReplicas() = default;
  virtual void VisitRaft(absl::FunctionRef<void(ShardId, const raft::Group&)> visit) const = 0;
};

// Null if there is none. The watcher outlives the run.
inline WorldWatcher*& ActiveWorldWatcher() {
  static WorldWatcher* watcher = nullptr;  // LINT-OK(mutable-global): for a whole run
  return watcher;
}

}  // namespace graphdb::sim
