// Wrong requests of a bulk load of rows, which the cluster must refuse (rule M9).
//
// Deterministic thread only.
#pragma once

#include "core/migrate/transfer/admin_call.h"
#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

// Requires an empty cluster without an import, and leaves it so. No constraint may concern nodes
// without a label.
void OfferBadLoads(Console& console, const migrate::AdminCall& call);

}  // namespace graphdb::sim
