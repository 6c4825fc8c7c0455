// The oracle `unique-keys`, over an engine that holds every shard and the meta group (rule X7).
//
//   - At every timestamp at which a complete set may be read, its keys equal a scan of the node
//     versions, and no two nodes share a value.
//   - In a set that is being built, every key names a node that has its value.
//   - Every set that is not retired has a constraint, and the shards vouch for a complete one.
//
// It computes the keys as docs/formats/keys.md describes them. It judges nothing while a commit or
// a copy has reached only some shards.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/env/kv_engine.h"
#include "sim/check/history.h"

namespace graphdb::sim {

MaybeViolation CheckUniqueKeys(const env::KvReader& engine, uint32_t shards);

}  // namespace graphdb::sim
