// Keeps a restore on one branch of a chain (rule B12).
//
// Each piece of the log continues exactly one other. A chain still has side branches: a leader may
// store a piece that its successor does not learn of, and a copy of the database may store one
// before it notices the original.
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "core/cluster/backup/route.h"

namespace graphdb::cluster::backup {

// Where the log branches, keeps only the branch with the most pieces.
Task<absl::Status> DropSideBranches(env::ObjectStore& store, Chain* chain, Retry retry);

// For a chain that two databases have written: drops the full snapshots that the writer of its log
// has not taken. The other database may have counted to higher timestamps than the log has reached.
Task<void> DropForeignFulls(env::ObjectStore& store, Chain* chain, Retry retry);

// False if another database than the writer of the log has taken the full snapshot.
Task<bool> IsContinuedBy(env::ObjectStore& store, Piece full, Piece log, Retry retry);

}  // namespace graphdb::cluster::backup
