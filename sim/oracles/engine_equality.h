// State equality: what the replicas hold in their engines in the end.
//
// Pure functions of the engines' contents.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// Everything but what belongs to one disk is equal on the two nodes.
MaybeViolation CompareEngines(const World& world, NodeId node_a, NodeId node_b);

// Of all keys and values.
uint64_t DigestOf(const env::KvReader& engine);

}  // namespace graphdb::sim
