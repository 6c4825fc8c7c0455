// Checks that a shard with a queue of garbage will remove all of it, and nothing else (rule L5).
//
// A run seldom lasts until its last garbage is due. The check therefore lets the shard's state
// machine collect a copy of the engine at the highest floor, and then looks at the versions itself.
//
// Deterministic thread only.
#pragma once

#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "sim/check/history.h"

namespace graphdb::sim {

MaybeViolation CheckGarbageGoes(const env::KvReader& engine, ShardId shard);

}  // namespace graphdb::sim
