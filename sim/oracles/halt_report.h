// Adds the reasons of halted nodes to the message of a failed run.
//
// Deterministic thread only.
#pragma once

#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// Returns `violation` with one line for each node that has halted and not recovered.
//
// The earliest halt that the injected faults do not explain becomes the first line, and the clue
// then points at its node and time. Every other halt follows the first line of the message.
Violation WithHalts(const World& world, Violation violation);

}  // namespace graphdb::sim
