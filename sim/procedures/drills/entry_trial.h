// The oracle `entries`: applies random entries of holds and of a live migration, among commits and
// rising floors, to one shard without a node. After each entry the shard must equal a model.
//
// A whole migration is expensive and seldom delivers a delayed or repeated entry. Here an entry
// costs microseconds, and many are stale.
//
// Deterministic thread only.
#pragma once

#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

MaybeViolation TryEntries(Random& rng);

}  // namespace graphdb::sim
