// Retention: counts janitor periods, raises the floors below which records and versions may be
// dropped, and has them dropped (rules T6, T7, L5).
//
// Invariant: the start_ts floor does not pass a transaction that is kept alive (rule T8).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>

#include "core/txn/leader/collector.h"
#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/retention_clock.h"
#include "proto/client.pb.h"

namespace graphdb::txn {

class Retention {
 public:
  Retention(const LocalReplica& replica, Proposals& proposals)
      : replica_(replica), proposals_(proposals) {}

  // These are called at the beginning and at the end of the janitor's work in each period.
  void BeginPeriod();
  void EndPeriod();

  // Something was applied that will have to be dropped later.
  void NoteActivity() { active_period_ = periods_; }
  void KeepAlive(Timestamp start_ts);
  void OnApplied(const shard::ApplyResult& result);
  // Whether nothing is left to drop or collect.
  bool IsIdle() const;
  Collector& collector() { return collector_; }
  const Collector& collector() const { return collector_; }
  void Describe(v1::CollectionStats* stats) const;

 private:
  static constexpr uint32_t kFloorPeriods = 8;  // Janitor periods between two RaiseFloors.

  uint32_t LongestRetention() const;
  void ProposeFloors();
  void DropMore();
  // The read floor that txn.version_retention and history.retention allow.
  Timestamp RetainedFrom() const;
  bool ShouldStoreClock() const;
  v1::CollectionStats::Wait WaitsFor() const;

  const LocalReplica& replica_;
  Proposals& proposals_;
  Collector collector_{replica_, proposals_};
  RetentionClock clock_;
  uint32_t periods_ = 0;        // of this leadership
  uint32_t active_period_ = 0;  // The last period with activity.
  // The period in which this leader last stored the clock, and the newest timestamp in it.
  uint32_t stored_period_ = 0;
  Timestamp stored_newest_;
  std::map<Timestamp, uint32_t> kept_until_;  // The last period of each transaction kept alive.
  bool more_to_drop_ = false;                 // Records remain below the present floors.
  // The last proposal of each kind.
  uint64_t floors_proposal_ = 0;
  uint64_t drop_proposal_ = 0;
};

}  // namespace graphdb::txn
