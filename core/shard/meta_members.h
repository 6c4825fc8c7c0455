// The part of the meta state that says who the members are and where replicas belong: questions
// about it, and the commands that change it.
//
// Invariants:
//   1. A retired store is never a member again, and a node has at most one store at a time.
//   2. The cluster key never changes, and `key_enforced` and `formed` never turn false.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

inline size_t MajorityOf(size_t nodes) { return nodes / 2 + 1; }

// False before cluster version 4, when the config files list the members and each holds every
// shard.
inline bool HasTopology(const v1::MetaStateView& meta) { return meta.topology().revision() > 0; }
// Null if the node has no store in the cluster.
const v1::MetaMember* FindMember(const v1::MetaStateView& meta, NodeId node);
bool IsRetired(const v1::Member& member, StoreId store);

void ApplyTopology(const v1::PutTopology& put, v1::MetaStateView* state);
void ApplyMember(const v1::MetaMember& member, v1::MetaStateView* state);
void ApplyReport(const v1::ReplicaReport& report, v1::MetaStateView* state);

// The key is replaced once every member has confirmed the next one (rule A5).
void ApplyRotateKey(const v1::RotateKey& rotate, v1::MetaStateView* state);

}  // namespace graphdb::shard
