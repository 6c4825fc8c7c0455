// What each membership command does to the topology.
//
// A command only records where replicas should be, and each group's leader takes the next safe step
// towards that (config_step.h). A command can thus be repeated, interrupted or reversed at any
// time. A coordinator with a queue of moves would have to recover its state and undo half-finished
// moves.
//
// Pure functions.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

inline constexpr int kMembersMax = 64;
// Including those that have been removed.
inline constexpr int kMemberNamesMax = 1024;

// Changes `*topology`, a copy of the one in `meta`. If the request has already taken effect, it is
// left as it is. Errors: kInvalidArgument, and kFailedPrecondition if it does not fit the cluster.
// A drain, a move or a balance gives no replica to the nodes that are `down` (rule H3).
absl::Status EditTopology(const v1::MembershipRequest& request, const v1::MetaStateView& meta,
                          v1::Topology* topology, const std::set<NodeId>& down = {});

// Retires the node's store, if it has one.
void RetireStore(const v1::MetaStateView& meta, int node, v1::Topology* topology);

// Returns the node's number, or -1 if no member has that name.
int FindNode(const v1::Topology& topology, const std::string& name);
absl::Status NoSuchNode(const v1::Topology& topology, const std::string& name);

}  // namespace graphdb::cluster
