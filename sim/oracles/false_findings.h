// No node may report damage or differing replicas, or disagree with a verdict of its leader, unless
// the simulator has damaged an engine.
//
// Deterministic thread only.
#pragma once

#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

MaybeViolation FindFalseFinding(World& world);

}  // namespace graphdb::sim
