// CREATE, DROP and SHOW of indexes and constraints for one client request.
//
// A change is acknowledged only after every shard has reported it while it accepted writes. So a
// fence that comes later finds the change in the shards' replies, and a migration carries it.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "core/cluster/control/context.h"
#include "core/cypher/api/system_commands.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::schema {

// It stops waiting for an index when `request.control` says so; the index is still built.
std::unique_ptr<cypher::SchemaCommands> MakeCommands(const control::Context& context,
                                                     txn::RunRequest request);

}  // namespace graphdb::cluster::schema
