// Collector: proposes the steps that remove a shard's garbage, and paces them (rule L5, ADR 0105).
//
// One step is in the log at a time. While clients use the shard, the steps have an allowance that
// grows with time and twice as fast as garbage is queued. Otherwise they follow each other at once.
// The allowance also grows while an open part of an index holds the steps back. A walk waits while
// unique keys are being built, because each batch of them makes it begin again.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"

namespace graphdb::txn {

class Collector {
 public:
  Collector(const LocalReplica& replica, Proposals& proposals)
      : replica_(replica), proposals_(proposals) {}

  // Called once in each janitor period. `busy`: the shard has served clients since the last one.
  void OnPeriod(bool busy);
  void OnApplied(const shard::ApplyResult& result);
  // Whether a step is in the log. Otherwise there is no work or no allowance.
  bool IsWorking() const { return proposals_.Contains(proposal_); }
  // Whether nothing is left to collect at any floor.
  bool IsIdle() const;

 private:
  bool HasQueue() const;
  // Whether there is something to do at the present read floor.
  bool IsDue() const;
  bool WaitsForPart() const;
  void NoteSchema();
  void Propose();

  const LocalReplica& replica_;
  Proposals& proposals_;
  uint64_t proposal_ = 0;  // the last one
  bool busy_ = true;
  bool building_keys_ = false;
  uint64_t schema_revision_ = 0;  // that `building_keys_` is of
  // Both count items of the queue.
  int64_t allowance_ = 0;
  uint64_t queued_during_step_ = 0;
};

}  // namespace graphdb::txn
