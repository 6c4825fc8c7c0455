// VoterCensus: decides from the answers of the nodes whether a draining node has left every group
// for good, so that it may be removed (rule P1).
//
// Neither the reports in the meta group nor a node's own replicas can decide that. Both lag, and a
// leader that has not heard of the drain may be about to give the node a vote. A group has let the
// node go only if:
//   1. Its leader has applied the topology with the drain, has no change of config under way, and
//      has no voter on the node.
//   2. A majority of the voters has the same term and config, so no later leader existed when the
//      drain was committed. A later leader learns of the drain first (`topology_sync.h`).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "proto/peer.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class VoterCensus {
 public:
  // The nodes must have been asked after `meta` was read.
  explicit VoterCensus(const v1::MetaStateView& meta)
      : revision_(meta.topology().revision()), shards_(meta.topology().shards_size()) {}

  void Add(v1::ReplicaLogs answer) { answers_.push_back(std::move(answer)); }
  // The groups in which `node` votes or may yet vote, beginning with the meta group.
  std::vector<ShardId> GroupsHolding(NodeId node) const;

 private:
  bool HasLetGo(ShardId group, NodeId node) const;
  bool IsFollowed(const v1::ReplicaLog& leader) const;

  uint64_t revision_;
  int shards_;
  std::vector<v1::ReplicaLogs> answers_;
};

}  // namespace graphdb::cluster
