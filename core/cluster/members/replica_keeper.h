// ReplicaKeeper: reports the replicas of the shards that this node leads to the meta group, and
// deletes this node's replicas that their shards no longer have (rule P2).
//
// Invariants:
//   1. A replica is deleted only after a committed config without it has been reported, and only if
//      its own log has no later config.
//   2. Its term, its vote and the reported position are durable before any of its data goes.
//   3. A deletion that a crash has interrupted is completed before the shard can return.
//
// Deterministic thread only.
#pragma once

#include <map>

#include "core/cluster/replica/group_table.h"
#include "core/cluster/topology/roster.h"
#include "core/cluster/topology/router.h"

namespace graphdb::cluster {

class ReplicaKeeper {
 public:
  ReplicaKeeper(env::Env& env, Router& router, Roster& roster, GroupTable& groups)
      : env_(env), router_(router), roster_(roster), groups_(groups) {}

  // Called once, after the groups have started.
  void ResumeDeletions();
  // Called periodically while the meta group has enough voters to serve.
  void Tick();

 private:
  // Gives the followers time to learn that the config is committed.
  static constexpr Duration kReportAfter = Duration::Milliseconds(200);

  struct Sighting {
    LogIndex epoch;
    Instant since;
  };

  bool IsReportDue(const GroupHost& host);
  Task<void> Report(std::vector<v1::ReplicaReport> reports);
  bool IsObsolete(const GroupHost& host) const;
  void Drop(ShardId shard);
  void Erase(const v1::DroppedReplica& dropped);

  env::Env& env_;
  Router& router_;
  Roster& roster_;
  GroupTable& groups_;
  std::map<ShardId, Sighting> configs_;
  bool reporting_ = false;
};

}  // namespace graphdb::cluster
