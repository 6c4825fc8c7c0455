// StepWatch: checks each decision of a replica in a Cluster when it is made. A wrong decision
// rarely leads to lost data within a run, so the checks of cluster.h miss most of them.
//
// Invariants:
//   1. A replica starts an election only as a voter of the newest config that it knows to be
//      committed.
//   2. A new leader has durable votes of a quorum, and the newest one has all that is committed.
//   3. No replica's commit index is above that of every leader.
//   4. A leader appends a config only when all earlier ones are in effect, and the voters change
//      only through a joint config.
//   5. A read is served only if a quorum has heard from the leader since it was requested.
//
// For tests and the simulator; not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "core/raft/harness/cluster.h"

namespace graphdb::raft {

class StepWatch {
 public:
  // `cluster` outlives it. Its writes and applies are asynchronous.
  explicit StepWatch(const Cluster& cluster) : cluster_(cluster) {}

  void BeforeDelivery(const Message& message);
  // `leader` has accepted the read.
  void OnRead(ReplicaId leader, ReadId read);
  // After every call that changes the cluster.
  void AfterStep();

 private:
  struct Seen {
    Role role = Role::kFollower;
    LogIndex last;
  };
  struct Read {
    ReplicaId leader;
    Term term;
    LogIndex config_epoch;
    uint64_t step = 0;
  };

  void CheckElected(const Machine& leader);
  void CheckServed(ReadId id);

  const Cluster& cluster_;
  uint64_t step_ = 1;
  Term newest_led_;
  std::map<ReplicaId, Seen> seen_;
  std::map<ReadId, Read> reads_;
  size_t served_ = 0;
  // The step of the last append or heartbeat, by sender and receiver.
  std::map<std::pair<ReplicaId, ReplicaId>, uint64_t> heard_;
  // A replica, and a term in which its heartbeat of an earlier term was answered. Unlike the rounds
  // of a node, those of GroupBeats restart in each term, so such an answer may count as a new one.
  std::set<std::pair<ReplicaId, Term>> vetoed_;
};

}  // namespace graphdb::raft
