// Lists the members of a Raft group by name, for the answers of admin jobs.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// Appends the names in the order of raft.peers.
inline void AddMemberNames(const control::Context& context, const raft::MemberSet& members,
                           google::protobuf::RepeatedPtrField<std::string>* names) {
  std::vector<NodeId> nodes;
  for (const auto& [replica, node] : members) nodes.push_back(node);
  std::sort(nodes.begin(), nodes.end());
  for (const NodeId node : nodes) names->Add(context.NodeName(node));
}

}  // namespace graphdb::cluster::admin
