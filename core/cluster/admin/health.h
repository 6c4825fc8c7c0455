// The health of the meta group and of each shard, judged from what the nodes say of their replicas
// (rule H1). `cluster status`, `node can-stop`, the status page and the metrics all show this
// result. It needs no majority of any group.
//
// Invariants:
//   1. A voter counts only if its own store has answered. Silence never counts in its favor.
//   2. While a config is joint, a majority means one in both halves.
//   3. A damaged replica is never current. Its vote keeps a group available, but its node may stop
//      at the next bad checksum, so nothing that is promised for the future relies on it.
//   4. Neither is the replica of an unfit node, nor one whose log does not advance (rule H4).
//
// Pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/peer.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::admin {

// What one node has answered.
struct NodeReport {
  std::string name;
  bool removed = false;
  std::optional<v1::NodeStatus> status = {};     // unset if it did not answer
  std::optional<v1::ReplicaLogs> replicas = {};  // also unset if its release cannot tell
  v1::Damage damage = {};       // the last that it has announced, even if it is silent now
  bool link_is_faulty = false;  // the asking node hears it, but messages between them are lost

  bool IsUnfit() const {
    return status.has_value() && status->fitness().fault() != v1::NodeFitness::NONE;
  }
};

// `nodes` is indexed by node number, and `meta` may be out of date.
v1::ClusterHealth JudgeHealth(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes);

}  // namespace graphdb::cluster::admin
