// The workload `protocol`: clients send requests of every kind in every state, on the client API
// and on Bolt, and go on after each failure. The oracle `protocol` requires that:
//
//   - Each answer is one that a model of the state machine allows.
//   - A write is stored once if its commit was acknowledged, and not at all if its transaction
//     failed, was rolled back or was never committed.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakeProtocolWorkload(uint64_t first_id);

}  // namespace graphdb::sim
