// This database's part in a live migration.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

// These two read this node's own replicas. They may be out of date, so the result serves for hints
// and routing, never for safety or for a refusal that the client will not retry.
//
// Fills the fields that either side has.
v1::MigrationRoute OwnRole(const control::Context& context);
// Also fills those of the new cluster.
v1::MigrationRoute OwnRoute(const control::Context& context);

// As OwnRole, but a role other than NONE is that of the shards' leaders. A caller that wrongly
// gets NONE is refused by the shards themselves.
Task<absl::StatusOr<v1::MigrationRoute>> ConfirmedRole(const control::Context& context);

// Whether `role` was assigned by another cluster. `state` is that of this database's own migration.
// An id other than the state's is not enough: until the shards get their roles in a new migration,
// they keep those of the previous one.
bool IsSource(const v1::MigrationRoute& role, const v1::LiveState& state);

}  // namespace graphdb::cluster::live
