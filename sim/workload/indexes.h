// The workload `indexes`: one client creates and drops indexes and constraints, while the others
// find a few nodes by their properties and change them. Every transaction keeps these true:
//
//   - There are always the same number of nodes, although each is replaced now and then.
//   - No two have the same `key`. A node takes a key only after a search has found nobody with it.
//   - One at least is on duty. A node leaves only after a search has found another.
//
// In each window of time the clients also give their nodes the same value of a new property, while
// a constraint on it is being created. Either the constraint or all but one of them must fail.
//
// What it does not see: wrong index entries that no search meets (sim/oracles/index_check.h).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakeIndexesWorkload(uint64_t first_id);

}  // namespace graphdb::sim
