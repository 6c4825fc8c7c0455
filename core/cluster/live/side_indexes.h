// What a side of a live migration does so that the follower has the primary's indexes and
// constraints (rule M7, docs/internals/live-migration.md).
//
// Invariants:
//   1. The follower's schema names the revision of the primary's that it adopted last, and within a
//      stream that revision only rises.
//   2. Only a revision that the primary had before it was fenced is adopted.
//   3. A switch requires the revision that the primary has after the fence. So no call of a deposed
//      driver can change the schema of the new primary.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/live/side.h"

namespace graphdb::cluster::live {

// Fills the fields of `state` that describe indexes, from the shards or from the meta group.
void DescribeIndexes(const control::Context& context, const control::ControlReplies& shards,
                     v1::SideState* state);
void DescribeIndexes(const v1::Schema& schema, v1::SideState* state);

SideResult ReadIndexes(const control::Context& context, v1::ReadIndexes read);
SideResult AdoptIndexes(const control::Context& context, v1::AdoptIndexes adopt);

// Whether every shard of the follower has adopted the primary's present schema in this stream.
bool HasIndexesOf(const v1::SideState& primary, const v1::SideState& follower);

// kFailedPrecondition if following `source` would remove a definition that was created here.
Task<absl::Status> CheckKeepsOwnIndexes(const control::Context& context, v1::SideState source);

// For a side whose migration has ended. A shard stops vouching for its unique keys when it begins
// to follow, and an abort may come before the schema says so (rule X7).
Task<absl::Status> RetireVoidKeySets(const control::Context& context,
                                     control::ControlReplies shards);

// For a follower that leaves its migration with `role`: its graph may be older or newer than its
// constraints, so they are validated again.
Task<absl::Status> RevalidateConstraints(const control::Context& context, v1::LiveRole role);

}  // namespace graphdb::cluster::live
