// EntryLoad: puts the sorted load of one log entry into the engine, before the entry is applied
// (rule L8, ADR 0100).
//
// A load cannot share a batch with the applied record. The steps are therefore: prepare the load,
// write the loading record, flush, ingest. The entry's own batch deletes that record. A replica
// that has the record, after a crash or from a snapshot, may or may not hold the load, and repeats
// the steps.
//
// Invariants:
//   1. An engine that holds the load also holds all earlier entries, and either the loading record
//      or the entry's batch.
//   2. The note of the first preparation counts, because only that one is sure to have seen the
//      state without the load.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/env.h"
#include "core/env/task.h"

namespace graphdb::cluster {

// The state of a group that has this record is between two log indexes.
std::string LoadingRecordKey(ShardId group);

class EntryLoad {
 public:
  EntryLoad(env::Env& env, ShardId group) : env_(env), group_(group) {}

  // Returns the note for StateMachine::ApplyLoaded, at a moment when the engine is not stalled.
  // Requires that `entry` is the next to be applied. Waits while the disk is too full to prepare.
  Task<absl::StatusOr<std::string>> Run(StateMachine& machine, raft::Entry entry);
  // Makes all batches durable, and returns when the engine is not stalled.
  Task<absl::Status> Flush();
  // Likewise returns when the engine is not stalled. `entry` outlives the task.
  Task<void> Prefetch(StateMachine& machine, const raft::Entry& entry);

 private:
  Task<absl::StatusOr<PreparedLoad>> Prepare(StateMachine& machine, const raft::Entry& entry);
  Task<void> AwaitEngine();
  Completion<void> Sleep(Duration duration);

  env::Env& env_;
  const ShardId group_;
};

}  // namespace graphdb::cluster
