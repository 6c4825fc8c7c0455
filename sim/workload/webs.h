// The workload `webs`: transactions read a little of a small graph, and write several relationships
// at several nodes. Two of them mostly have one reason to conflict at most, so that no second
// reason hides a missed one. The oracles `conflicts` and `transactions` judge them.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakeWebsWorkload(uint64_t first_id);

}  // namespace graphdb::sim
