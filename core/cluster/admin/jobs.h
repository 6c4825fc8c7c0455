// The admin jobs that Admin's table of commands refers to, and their halves on other nodes.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// status.cc
v1::NodeStatus OwnStatus(const Context& context);
JobResult ClusterStatus(JobRef job);
JobResult RaftStats(JobRef job);

// shard_map.cc
absl::StatusOr<v1::NodeShardMap> OwnShardMap(const Context& context);
JobResult ShardMap(JobRef job);
JobResult CheckShardMap(JobRef job);

// every_node.cc
Task<NodeAnswer> CompactOwnLog(const Context& context);
JobResult CompactLog(JobRef job);
JobResult AskNodes(JobRef job);

// stats.cc
JobResult Stats(JobRef job);

// snapshot.cc
JobResult Snapshot(JobRef job);

// read_only.cc
JobResult ReadOnly(JobRef job);

// holds.cc
JobResult Holds(JobRef job);

// scan.cc
JobResult Scan(JobRef job);

// membership.cc
JobResult Membership(JobRef job);

// users.cc
JobResult Users(JobRef job);

// recover.cc
v1::ReplicaLogs OwnReplicaLogs(const Context& context);
absl::Status ForceOwnGroup(const Context& context, const v1::ForceGroup& force);
JobResult Recover(JobRef job);

// repair.cc
JobResult Repair(JobRef job);

// import.cc
JobResult Import(JobRef job);
// Lets the shards resume service after an import whose coordinator failed just before its end.
Task<absl::Status> EndDecidedImport(const Context& context);

}  // namespace graphdb::cluster::admin
