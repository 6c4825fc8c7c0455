// Removes an unfinished bulk load of rows for a client that wants to write (rule M10).
//
// A CSV import sorts by default, so it must not make the writes of other clients fail. A write that
// waited for the load would time out. The stored runs cannot be kept, because relationships would
// be visible without their nodes, and unique keys would be missing.
//
// Invariants:
//   1. Only a load that began with `yields` is removed, and only before its outcome is decided.
//   2. All nodes remove a load under one run, so none takes the removal over from another.
//
// Deterministic thread only.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// For TransactionManager::SetMakeWay. The task does not suspend unless this node knows of a load.
std::function<Task<bool>()> MakeWayForWrites(const control::Context& context);

// Completes a removal that a write has begun, because the node of that write may have failed.
Task<absl::Status> FinishYielding(const control::Context& context);

}  // namespace graphdb::cluster::admin
