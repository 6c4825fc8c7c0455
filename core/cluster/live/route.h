// This database's part in a live migration, as this node's own replicas show it. They may be out of
// date, so the result serves for hints and routing, never for safety.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/admin/context.h"

namespace graphdb::cluster::live {

// Fills the fields that either side has.
v1::MigrationRoute OwnRole(const admin::Context& context);
// Also fills those of the new cluster.
v1::MigrationRoute OwnRoute(const admin::Context& context);

}  // namespace graphdb::cluster::live
