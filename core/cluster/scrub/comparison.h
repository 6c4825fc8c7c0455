// One comparison of a group's replicas, as the node that leads the group at its beginning runs it.
//
// The replicas capture their state at the leader's last log index. None has applied a later entry,
// and the request normally arrives before the next one does. Writes continue, the log gets no
// entry, and a change of the leader does not disturb the comparison.
//
// A log entry that tells the replicas when to hash would need a new cluster version. Instead, a
// request that arrives too late is repeated.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/cluster/control/context.h"
#include "core/raft/types.h"

namespace graphdb::cluster::scrub {

struct ComparisonPlan {
  ShardId group;
  raft::MemberSet replicas;
  LogIndex index;
  Term term;  // of the entry at `index`
  uint64_t round = 0;
  uint64_t request = 0;
  // Whether the result answers the request even if a running node is missing from it.
  bool last_try = false;
};

// Tells the other replicas the result, and returns it. Unset if a node is not ready yet.
Task<std::optional<v1::ReplicaCheck>> CompareReplicas(const control::Context& context,
                                                      ComparisonPlan plan);

}  // namespace graphdb::cluster::scrub
