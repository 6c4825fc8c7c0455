// Readiness: whether this node has the replicas on which the cluster relies (rule H2). A scheduler
// stops another node only while this one is ready, and a load balancer uses the same answer.
//
// Invariants:
//   1. A node is not ready while a group that is short of voters waits for its first copy there.
//   2. Once a process has had all such replicas, further ones do not count. A higher replication
//      factor would otherwise take every node out of service at once.
//   3. Whether peers are running plays no part.
//   4. No node is ready while a shard of a new cluster refuses requests.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/cluster/replica/group_table.h"

namespace graphdb::cluster {

// Named limit "cluster.lag_entries_max": a replica that is further behind has not caught up.
inline constexpr uint64_t kLagEntriesMax = 5'000;

class Readiness {
 public:
  explicit Readiness(const GroupTable& groups) : groups_(groups) {}

  // Called periodically.
  void Tick();

  // Why the node cannot serve at all, or else what its replicas lack. Empty if it is ready.
  std::string Problem(bool knows_meta_leader) const;
  // The shards of a new cluster that refuse requests, because too few replicas vote in them.
  std::vector<uint32_t> FormingShards() const;
  // Names a voter that is far behind; empty if there is none.
  std::string Lag() const;

 private:
  // Whether its replica of the meta group has applied the admission of this store.
  bool KnowsOwnPlace() const;
  // The groups of invariant 1. Requires KnowsOwnPlace().
  std::vector<uint32_t> AwaitedGroups() const;
  size_t VotersOf(ShardId group) const;

  const GroupTable& groups_;
  bool complete_ = false;  // invariant 2
};

}  // namespace graphdb::cluster
