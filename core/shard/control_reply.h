// Reads what a leader reports after it has applied a ShardControl entry.
//
// Pure function over a reader. Deterministic thread only.
#pragma once

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Fills every field that follows from the shard's state.
absl::StatusOr<v1::ShardControlReply> ReadControlReply(ShardId shard, const env::KvReader& reader);

}  // namespace graphdb::shard
