// PeerVitals: what the peers have lately said about their disks, engines, clocks and load.
// Fitness compares this node with them.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "core/base/ids.h"
#include "core/cluster/replica/background_budget.h"
#include "core/env/clock.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

class PeerVitals {
 public:
  explicit PeerVitals(env::Clock& clock) : clock_(clock) {}

  void Add(NodeId from, const v1::Vitals& vitals);
  // The peer has returned to a program that sends none.
  void Forget(NodeId peer) { peers_.erase(peer); }

  // The median over the peers of their longest recent sync time; zero if none has reported one.
  Duration TypicalSyncTime() const;
  // Whether some peer is heard, and no engine of a peer has stalled lately.
  bool AreEnginesRunning() const;
  // Whether the peer asks for no leadership yet. One that has been silent may be about to.
  bool WaitsToLead(NodeId node) const;
  // Of the peers that are heard: whether any has clients, and the lowest share.
  BackgroundBudget::Load BackgroundLoad() const;
  // By how much this node's wall clock is ahead of the closest other one; 0 if that is harmless.
  int64_t ClockOffsetMs() const;

 private:
  struct Report {
    Instant at;
    v1::Vitals vitals;
    int64_t offset_ms = 0;  // of the two clocks, plus the time that the message took
  };
  using Reports = std::deque<Report>;  // the latest few, oldest first

  bool IsHeard(const Reports& reports) const;

  env::Clock& clock_;
  std::map<NodeId, Reports> peers_;
};

}  // namespace graphdb::cluster
