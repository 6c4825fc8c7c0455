// GrayWatch: looks for gray failures of this node and of its links, and keeps the node's replicas
// from leading where they could not commit (rule H4). A node that is only busy keeps its
// leaderships and its leaders (rule H5).
//
// Invariants:
//   1. A leader steps down only if a majority of its group that is not cut off remains to elect
//      another one.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/flat_map.h"
#include "core/cluster/members/fitness.h"
#include "core/cluster/members/load_watch.h"
#include "core/cluster/members/membership.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/peer/link_watch.h"

namespace graphdb::cluster {

class GrayWatch {
 public:
  GrayWatch(const NodeOptions& options, env::Env& env, PeerLink& link, GroupTable& groups,
            Presence& presence, const Membership& membership);

  // Called once per heartbeat interval, before Presence::Tick.
  void Tick();
  // Called every Membership::kPeriod.
  void Look();

  const Fitness& fitness() const { return fitness_; }
  LinkWatch& links() { return links_; }
  const LinkWatch& links() const { return links_; }
  // Whether a peer that does not decline leadership could serve in this node's place.
  bool HasFitPeer() const;

 private:
  bool SeesSymptom();
  bool IsCutOffFrom(const GroupHost& group) const;
  bool OthersCanElect(const GroupHost& group) const;
  raft::Allowances TimeoutsOf(const GroupHost& group, bool gives_way) const;
  void LookAt(GroupHost& group);

  const NodeOptions& options_;
  env::Env& env_;
  const PeerLink& link_;
  GroupTable& groups_;
  Presence& presence_;
  const Membership& membership_;
  LinkWatch links_;
  Fitness fitness_;
  LoadWatch load_;
  uint64_t calls_timed_out_ = 0;
  FlatMap<ShardId, uint32_t> looks_cut_off_;  // while leading the group
};

}  // namespace graphdb::cluster
