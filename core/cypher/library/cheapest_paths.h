// apoc.algo.dijkstra: the paths between two nodes that repeat no node, by increasing weight.
//
// One thread at a time.
#pragma once

#include <memory>

#include "core/cypher/library/procedure_call.h"

namespace graphdb::cypher::library {

// For a call with the arguments of apoc.algo.dijkstra.
std::unique_ptr<ProcedureCall::Stream> CheapestPaths(ProcedureCall& call);

}  // namespace graphdb::cypher::library
