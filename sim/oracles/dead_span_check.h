// A part of the oracle `caches`: no dead span of a node hides an entry that a read can see (rule
// X11). It may not be called while the node installs a snapshot.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/env/kv_engine.h"
#include "core/storage/dead_spans.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// Subtracts the number of spans and entries that it has checked from `*credit`.
MaybeViolation CheckDeadSpans(const env::KvReader& engine, const storage::DeadSpans& spans,
                              uint32_t shards, int64_t* credit);

}  // namespace graphdb::sim
