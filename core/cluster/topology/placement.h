// Which nodes hold which group: the plan that the topology states, and the replicas that follow
// from it while nodes join or wait to be replaced.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "core/base/ids.h"
#include "core/cluster/api/node_options.h"
#include "core/raft/types.h"
#include "core/shard/meta_members.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

inline constexpr size_t kClusterKeyBytes = 32;

using shard::HasTopology;
using shard::MajorityOf;

// The topology of the configured peers. With a factor of 0, or of at least their number, every node
// holds every shard and shard i prefers node i mod n.
v1::Topology FirstTopology(const NodeOptions& options, uint32_t replication_factor);

// Gives each shard `topology->replication_factor()` of the `eligible` nodes, spread over their
// zones as evenly as possible (rule P5). A node without a zone is a zone of its own. With
// `even_out`, also moves replicas until the nodes' numbers differ by at most one. Preferred leaders
// are always evened out. A second call changes nothing. Requires an eligible node.
void Rebalance(const std::vector<NodeId>& eligible, bool even_out, v1::Topology* topology);
// The same, but the nodes that are `down` receive no replica (rule H3). Returns false, and changes
// nothing, if the other nodes do not suffice.
[[nodiscard]] bool RebalanceAround(const std::set<NodeId>& down,
                                   const std::vector<NodeId>& eligible, bool even_out,
                                   v1::Topology* topology);

// The shards of which a replica could move to an eligible node in a zone that has two fewer.
size_t CountCrowded(const std::vector<NodeId>& eligible, const v1::Topology& topology,
                    const std::set<NodeId>& down = {});
// The eligible node that should receive another replica of the shard; kNoNode if all have one.
NodeId NextNodeFor(const std::vector<NodeId>& eligible, const v1::Topology& topology, int shard);

// The config that a group's leader works towards.
struct WantedReplicas {
  raft::MemberSet voters;
  raft::MemberSet learners;
  bool complete = true;  // no node that belongs among the voters is waiting to be replaced

  bool Contains(ReplicaId replica) const {
    return voters.count(replica) + learners.count(replica) > 0;
  }
};
// Requires a topology.
WantedReplicas Wanted(ShardId group, const v1::MetaStateView& meta);

// The active members that joined first vote in the meta group: this many, or as many as the
// replication factor if that is higher. The other active members stand by as learners. If all have
// zones, they are taken from each zone in turn, and fewer vote if only then any zone may be lost.
// If all voted, the ReadIndex round for timestamps would grow with the cluster. With three voters,
// the loss of two particular nodes would stop every shard.
inline constexpr size_t kMetaVoters = 5;
// The number of those that `config` has as learners.
size_t CountStandbys(const raft::Config& config, const v1::MetaStateView& meta);

// `peers` is the number of configured peers, which applies while there is no topology.
NodeId PreferredLeader(ShardId group, const v1::MetaStateView& meta, size_t peers);
// The voters that a group needs before it serves clients (rule I1).
size_t VotersToServe(ShardId group, const v1::MetaStateView& meta, size_t peers);

v1::MetaMember MemberOf(const NodeOptions& options, NodeId node, StoreId store);
void AddReplicas(const raft::MemberSet& members,
                 google::protobuf::RepeatedPtrField<v1::Replica>* replicas);
bool IsRetired(const v1::MetaStateView& meta, NodeId node, ReplicaId replica);
bool AwaitsReplacement(const v1::MetaStateView& meta, NodeId node);

}  // namespace graphdb::cluster
