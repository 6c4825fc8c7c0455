// The oracles `indexes` and `constraints`, over an engine that holds every shard and the meta
// group.
//
//   - An index that is built has exactly the entries that a scan of the node versions gives. One
//     that is being built has no others, and a dropped one has none.
//   - Complete counts equal a scan of the newest versions.
//   - Only a prepared transaction has a filter intent.
//   - No two nodes share the values of a constraint that is known to hold.
//
// What they do not see: wrong answers of a search, which the workload `indexes` checks, and index
// keys that disagree with Cypher's comparisons, which core/cypher tests.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/env/kv_engine.h"
#include "sim/check/history.h"

namespace graphdb::sim {

MaybeViolation CheckIndexes(const env::KvReader& engine, uint32_t shards);

}  // namespace graphdb::sim
