// The scrub's check of the blocks that the read cache and the vector searches keep on disk
// (rule R5). They are derived data, so damage there makes their users discard them, and does not
// count against the node's replicas.
//
// Deterministic thread only. The blocks are read on workers.
#pragma once

#include <cstdint>

#include "core/cluster/replica/background_budget.h"
#include "core/env/env.h"
#include "core/env/task.h"

namespace graphdb::cluster::scrub {

// Returns the bytes that it has covered. A rate of 0 means no limit. The pointers outlive the task.
Task<uint64_t> VerifyCacheBlocks(env::Env* env, BackgroundBudget* budget,
                                 uint64_t bytes_per_second);

}  // namespace graphdb::cluster::scrub
