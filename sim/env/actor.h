// ActorId: who acts in a run: the world itself, a node whatever its
// incarnation, or a client.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"

namespace graphdb::sim {

using ActorId = StrongId<struct ActorIdTag, uint32_t>;
inline constexpr ActorId kWorldActor{0};
inline constexpr uint32_t kNodeCountMax = 63;
inline constexpr ActorId NodeActor(NodeId node) { return ActorId(1 + node.value()); }
inline constexpr ActorId ClientActor(uint32_t client) {
  return ActorId(1 + kNodeCountMax + client);
}
inline constexpr bool IsNodeActor(ActorId actor) {
  return actor.value() >= 1 && actor.value() <= kNodeCountMax;
}
inline constexpr NodeId NodeOf(ActorId actor) { return NodeId(actor.value() - 1); }
// In a live migration, the write proxies are actors of the new cluster's world. Traces and
// recordings show the nodes and groups of the source's world under numbers of their own.
inline constexpr uint32_t kFirstProxyActor = 4096;
inline constexpr uint32_t kFirstSourceActor = kFirstProxyActor + kNodeCountMax;
inline constexpr ActorId ProxyActor(uint32_t proxy) { return ActorId(kFirstProxyActor + proxy); }
inline constexpr ActorId SourceActor(uint32_t node) { return ActorId(kFirstSourceActor + node); }
inline constexpr bool IsSourceActor(ActorId actor) { return actor.value() >= kFirstSourceActor; }
inline constexpr bool IsProxyActor(ActorId actor) {
  return actor.value() >= kFirstProxyActor && !IsSourceActor(actor);
}
// Maps a group of the source to its number in a recording, and back.
inline constexpr ShardId SourceGroup(ShardId group) {
  return ShardId(static_cast<uint16_t>(group.value() ^ 0x8000));
}
inline constexpr bool IsSourceGroup(ShardId group) {
  return group != kMetaGroup && group >= SourceGroup(kMetaGroup);
}
// "world", "node1", "client0": nodes count from 1 as in the guide.
std::string ActorName(ActorId actor);

}  // namespace graphdb::sim
