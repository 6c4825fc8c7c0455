// Collector: proposes the steps that remove a shard's garbage, and paces them (rule L5).
//
// One step is in the log at a time. While the node limits its background work (rule W6), a step
// waits for its turn, unless the shard's writers have paid for it: each key that they queue lets
// the collector handle two, so it keeps up with them under any load. That allowance lasts until the
// end of the next period. A walk waits while unique keys are being built, because each batch of
// them makes it begin again.
//
// Garbage is removed by log entries because replicas are compared by digest. A compaction filter
// would cost less, but each replica would collect at a different time.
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

  // Called once in each janitor period.
  void OnPeriod();
  void OnApplied(const shard::ApplyResult& result);
  // Proposes one step whatever the allowance is, if there is work.
  void TakeTurn() { Propose(/*has_turn=*/true); }
  CollectorState state() const;
  // Whether nothing is left to collect at any floor.
  bool IsIdle() const;

 private:
  bool HasQueue() const;
  // Whether there is something to do at the present read floor.
  bool IsDue() const;
  bool WaitsForPart() const;
  void NoteSchema();
  void Propose(bool has_turn = false);

  const LocalReplica& replica_;
  Proposals& proposals_;
  uint64_t proposal_ = 0;  // the last one
  bool waits_for_turn_ = false;
  bool building_keys_ = false;
  uint64_t schema_revision_ = 0;  // that `building_keys_` is of
  // These count items of the queue.
  uint64_t allowance_ = 0;
  uint64_t earned_in_period_ = 0;
  uint64_t queued_during_step_ = 0;
};

}  // namespace graphdb::txn
