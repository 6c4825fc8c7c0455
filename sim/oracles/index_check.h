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
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "sim/check/history.h"

namespace graphdb::sim {

struct IndexFault {
  enum class Kind : uint8_t { kEntry, kCount, kFilterIntent, kConstraint };
  Kind kind = Kind::kEntry;
  std::string subject;  // the engine key, or the name of the constraint
  Violation violation;
};

// With `mid_commit`, constraints are also checked while a commit or a copy has reached only some
// shards, so a reported duplicate may be transient.
absl::StatusOr<std::vector<IndexFault>> FindIndexFaults(const env::KvReader& engine,
                                                        uint32_t shards, bool mid_commit);

// The first of the faults, or else what the oracle `unique-keys` finds.
MaybeViolation CheckIndexes(const env::KvReader& engine, uint32_t shards);

// Checks one entry of a shard: from cluster version 10, an import that extends an earlier copy
// must keep the counts and the unique keys.
MaybeViolation CheckImportKeeps(ShardId shard, const env::KvReader& before,
                                const env::KvBatch& batch);

// Checks one entry of a shard: the journal must not claim to have the commits that it drops.
MaybeViolation CheckJournalTrim(ShardId shard, const env::KvReader& before,
                                const env::KvBatch& batch);

}  // namespace graphdb::sim
