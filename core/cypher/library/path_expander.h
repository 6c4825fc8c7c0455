// The breadth-first traversal behind apoc.path, with its filters and kinds of uniqueness.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <vector>

#include "core/cypher/library/neighbors.h"

namespace graphdb::cypher::library {

struct Expansion {
  std::vector<Branch> branches;
  std::vector<size_t> results;  // the branches that are paths of the result, shortest first
};

// `start` is as NodesOf takes it, and `config` is that of apoc.path.expandConfig.
txn::AsyncOr<Expansion> ExpandPaths(ProcedureCall& call, Datum start, Datum config);

}  // namespace graphdb::cypher::library
