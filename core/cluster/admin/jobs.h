// The admin jobs that command_table.cc refers to, and their halves on other nodes.
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// status.cc
v1::NodeStatus OwnStatus(const control::Context& context);
// See Node::HealthAmong.
v1::ClusterHealth HealthAmong(const control::Context& context,
                              const std::vector<const control::Context*>& answering);
control::JobResult ClusterStatus(control::JobRef job);
control::JobResult RaftStats(control::JobRef job);

// shard_map.cc
absl::StatusOr<v1::NodeShardMap> OwnShardMap(const control::Context& context);
control::JobResult ShardMap(control::JobRef job);
control::JobResult CheckShardMap(control::JobRef job);

// every_node.cc
Task<control::NodeAnswer> CompactOwnLog(const control::Context& context);
control::JobResult CompactLog(control::JobRef job);
control::JobResult AskNodes(control::JobRef job);

// stats.cc
control::JobResult Stats(control::JobRef job);

// snapshot.cc
control::JobResult Snapshot(control::JobRef job);

// read_only.cc
control::JobResult ReadOnly(control::JobRef job);

// holds.cc
control::JobResult Holds(control::JobRef job);

// scan.cc
control::JobResult Scan(control::JobRef job);

// membership.cc
control::JobResult Membership(control::JobRef job);

// users.cc
control::JobResult Users(control::JobRef job);
// Waits for a limited time until this node has stored that revision of the list of users.
Task<absl::Status> AwaitOwnUsers(const control::Context& context, uint64_t revision);

// recover.cc
v1::ReplicaLogs OwnReplicaLogs(const control::Context& context);
absl::Status ForceOwnGroup(const control::Context& context, const v1::ForceGroup& force);
control::JobResult Recover(control::JobRef job);

// upgrade.cc
control::JobResult ControlUpgrade(control::JobRef job);

// cluster_key.cc
control::JobResult ClusterKey(control::JobRef job);

// scrub.cc
control::JobResult Scrub(control::JobRef job);

// repair.cc
control::JobResult Repair(control::JobRef job);

// import.cc
control::JobResult Import(control::JobRef job);
// Lets the shards resume service after an import whose coordinator failed just before its end.
Task<absl::Status> EndDecidedImport(const control::Context& context);

}  // namespace graphdb::cluster::admin
