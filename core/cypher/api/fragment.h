// RunFragment: runs the part of a plan that the planner sent to a shard. It filters the nodes of
// one page, and projects, limits or aggregates them or their relationships
// (core/graph/node_program.h).
//
// Pure function; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/node_program.h"

namespace graphdb::cypher {

// kInvalidArgument if `program` is malformed. An error of the statement is part of the output.
absl::StatusOr<std::string> RunFragment(absl::string_view program, std::vector<graph::Node> nodes,
                                        const graph::ReadRelationships& relationships);
// Likewise for the event loop. It leaves the nodes to the statement after much less work.
absl::StatusOr<std::string> RunFragmentBriefly(absl::string_view program,
                                               std::vector<graph::Node> nodes);

}  // namespace graphdb::cypher
