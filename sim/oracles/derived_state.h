// DerivedState: checks the caches, counts, leases, holds and time marks of one world against what
// its engines hold, so that an error is found before a client happens to see it.
//
// Entries of logs and the cache entries that they affect are always checked. Checks whose cost
// grows with the graph are paid from a budget that grows with the number of events.
//
// Invariant: a run has the same trace with and without it, and the same recorded read faults.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class DerivedState {
 public:
  // `world` outlives it.
  explicit DerivedState(World& world);
  ~DerivedState();

  MaybeViolation AfterEvent();
  // Checks the caches of all running nodes in full.
  MaybeViolation CheckAll();

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::sim
