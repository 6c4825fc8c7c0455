// The values that a match of a path search gives to the variables of its pattern.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <vector>

#include "core/cypher/operators/path_graph.h"

namespace graphdb::cypher {

// Fills the slots in PathSearchNode::built. `walk` is the arcs from the final state backwards.
void FillPathRow(ExecutionContext& context, const PathGraph& graph,
                 const std::vector<uint32_t>& walk, Datum* row);

}  // namespace graphdb::cypher
