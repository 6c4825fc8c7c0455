// Fitness: the one judgement of whether this node is *unfit*, that is, running but too slow or too
// unreliable to be counted on (rule H4). The balancer, readiness, the status, `node can-stop` and
// the metrics all read it.
//
// Invariants:
//   1. A disk or an engine is slow only in comparison with those of the peers. If all are slow,
//      none is. Only a sync that does not end needs no comparison.
//   2. A single hiccup never makes a node unfit. It only moves leaderships, or delays their return.
//   3. The wait for leaderships doubles with each loss or freeze, until the node has been calm.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/cluster/members/peer_vitals.h"
#include "core/cluster/peer/link_watch.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/replica/sync_watch.h"
#include "core/env/env.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

class Fitness {
 public:
  // A node that leads nothing writes little, so it declines for this long after a slow sync.
  static constexpr Duration kSlowDiskRemembered = Duration::Seconds(15);

  Fitness(const NodeOptions& options, env::Env& env, const GroupTable& groups,
          const PeerVitals& peers, const LinkWatch& links)
      : options_(options), env_(env), groups_(groups), peers_(peers), links_(links) {}

  // Called at least once per heartbeat interval, before the node sends its vitals.
  void NoteAwake();
  // Called every `period`.
  void Look(Duration period);

  const v1::NodeFitness& verdict() const { return verdict_; }
  bool unfit() const { return verdict_.fault() != v1::NodeFitness::NONE; }
  // Whether the node gives its leaderships away. That may be so although it is not unfit.
  bool declines_leadership() const { return unfit() || slow_at_.has_value(); }
  // Why it declines; empty if it does not.
  std::string Note() const;
  v1::Vitals Vitals() const;

 private:
  // Counts mishaps of one kind that follow each other closely.
  struct Series {
    uint32_t count = 0;
    Instant last;

    void Add(Instant now);
  };

  void CompareDisk(Duration period);
  void CompareEngine(Duration period);
  void CountLosses();
  v1::NodeFitness Judge() const;
  void LogChanges(const v1::NodeFitness& next) const;

  const NodeOptions& options_;
  env::Env& env_;
  const GroupTable& groups_;
  const PeerVitals& peers_;
  const LinkWatch& links_;
  SyncWatch syncs_;
  Duration peers_sync_time_;
  Duration slow_for_;  // rises while the disk is slow, and falls while it is not
  bool slow_disk_ = false;
  Instant last_slow_sync_;
  std::optional<Instant> slow_at_;
  Duration engine_stalled_for_;
  std::optional<Instant> awake_at_;
  Series freezes_;
  Series losses_;  // of leaderships, including the freezes
  uint64_t leaderships_lost_ = 0;
  v1::NodeFitness verdict_;
};

}  // namespace graphdb::cluster
