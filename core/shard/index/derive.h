// Derive: adds to the batch of a log entry what follows from the versions in it: index entries,
// counts and the journal's record. Every entry passes through here, so no path that writes or
// removes versions can miss an index (rule X1).
//
// `reader` does not show the batch. Deterministic thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/node_cache.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

enum class Origin : uint8_t {
  kClient,     // one transaction's writes, each the newest version of its key
  kCopy,       // versions that are added or removed in any order, which voids the counts
  kDelta,      // likewise, but the counts follow them
  kCollector,  // removes versions that no read can see
};

struct DeriveContext {
  const env::KvReader& reader;
  storage::NodeCache* nodes;  // may be null
  ShardId shard;
  Origin origin;
  // The positions in the batch, ascending, of versions whose keys had no live version before.
  const std::vector<size_t>& additions;
  bool journals_values = false;  // from cluster version 7
};

// Returns whether it has changed `state`.
absl::StatusOr<bool> Derive(const DeriveContext& context, v1::IndexState* state,
                            env::KvBatch* batch);

}  // namespace graphdb::shard
