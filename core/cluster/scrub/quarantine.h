// Quarantine: keeps damage on the node that has it (rule D2).
//
// Invariants:
//   1. A replica that is known to be damaged neither serves nor sends snapshots, unless no voter of
//      its group is better. It still votes and stores entries, so the group keeps its majority.
//   2. A replica that disagrees with another one, or is in doubt, sends no snapshots, because the
//      copy could then outvote an intact replica.
//
// Deterministic thread only.
#pragma once

#include <map>

#include "core/cluster/control/context.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/scrub/doubts.h"

namespace graphdb::cluster::scrub {

class Quarantine {
 public:
  Quarantine(const control::Context& context, const Presence& presence, GroupTable& groups)
      : context_(context), presence_(presence), groups_(groups) {}

  // Restricts each replica as `record` requires, and hands over the groups that it may not lead.
  void Enforce(const v1::ScrubRecord& record, const Doubts& doubts);
  // Whether some replica may not serve.
  bool isolates() const { return isolates_; }

 private:
  bool IsIntact(ShardId group, ReplicaId replica, NodeId node) const;
  bool HasIntactPeer(const GroupHost& host) const;
  void HandOver(GroupHost& host, bool only_to_intact);

  const control::Context& context_;
  const Presence& presence_;
  GroupTable& groups_;
  bool isolates_ = false;
  std::map<ShardId, Instant> next_transfer_;
};

}  // namespace graphdb::cluster::scrub
