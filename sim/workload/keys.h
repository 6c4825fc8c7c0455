// The workload `keys`: clients find, merge, rename and delete a few nodes by a unique key, while
// the first client creates the constraint and, in some runs, drops it again and again (rule X7).
//
// The oracle `keys` judges answers that contain their own proof:
//   - A lookup of every value finds exactly the nodes that a scan finds in the same statement, also
//     after that statement's own writes.
//   - Values that are only ever merged or swapped have one node at most, with or without the
//     constraint. Of two values that exclude each other, at most one exists.
//   - After an acknowledged CREATE CONSTRAINT that is never dropped, no value has two nodes.
//   - Two nodes that are only ever joined by MERGE have one relationship at most.
//   - Only a CREATE is refused by the constraint.
//   - After the faults, the keys of the constraint come online.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

// With `rewrites`, most operations are transactions of several writes and lookups.
std::unique_ptr<Workload> MakeKeysWorkload(uint64_t first_id, bool rewrites);

}  // namespace graphdb::sim
