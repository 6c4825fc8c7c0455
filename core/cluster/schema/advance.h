// Takes a new index or constraint through its phases until it is online (rule X5).
//
// Every step is a conditional change of the schema, so any number of nodes may run it at once. The
// statement that creates an index runs it, and so does the meta leader in case that node fails.
// From cluster version 10, only the meta leader scans a graph of more than one page.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/schema/constraint_scan.h"

namespace graphdb::cluster::schema {

// Makes at most one step, and returns the schema afterwards. A constraint that the data violates is
// removed, and the failure is recorded with the request that created it.
Task<absl::StatusOr<v1::Schema>> Advance(const control::Context& context, std::string name,
                                         ScanDriver driver);

bool AllOnline(const v1::Schema& schema);
// One step for each index that this node does not know to be online.
Task<absl::Status> AdvanceAll(const control::Context& context, KeyBuilds& key_builds);

}  // namespace graphdb::cluster::schema
