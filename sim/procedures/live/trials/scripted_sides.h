// ScriptedSides: the two sides of a live migration as scripted nodes. The cluster's calls reach the
// source.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/cluster/live/link.h"
#include "core/cluster/live/state.h"
#include "core/cluster/live/stream_calls.h"
#include "sim/procedures/live/trials/scripted_node.h"

namespace graphdb::sim::jobs {

inline constexpr char kMigrationId[] = "00112233445566778899aabbccddeeff";
// Of the stream of ScriptedSides::BeginStream.
inline constexpr uint64_t kStreamId = 5;
inline constexpr uint64_t kStreamThrough = 500;

v1::LiveRole RoleOf(v1::LiveMode mode, uint64_t epoch = kStreamId,
                    const std::string& migration_id = kMigrationId);
void AddMigrationHold(v1::ShardControlReply* shard);
// An index on a label of its own, or a uniqueness constraint.
v1::SchemaIndex OnlineIndex(const std::string& name, bool unique = false);

struct ScriptedSides {
  explicit ScriptedSides(Random& rng);

  ScriptedNode& primary() { return state.cluster_is_primary() ? cluster : source; }
  ScriptedNode& follower() { return state.cluster_is_primary() ? source : cluster; }
  // Gives both sides their roles, holds and equal digests, and stores a state that streams.
  void BeginStream(bool cluster_is_primary);
  cluster::live::StreamEnds Ends();
  // Makes `state` the one in the cluster's meta group, and the other way round.
  void StoreState();
  v1::LiveState StoredState() const;
  // The source refuses these calls from now on, as a release does that lacks them.
  void DowngradeSource(std::function<bool(const v1::SideRequest&)> lacks);

  EventLoop loop;
  ScriptedNode cluster;
  ScriptedNode source;
  cluster::live::Link link{cluster.context()};
  cluster::live::StateStore store{cluster.context()};
  v1::LiveState state;
};

}  // namespace graphdb::sim::jobs
