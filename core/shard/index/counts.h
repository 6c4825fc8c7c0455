// Counts of a shard's nodes by label and of its relationships by type (rule X4). A relationship is
// counted where its out edge is.
//
// Invariant: the stored counts are those of the newest versions of all keys, or, while they are
// being built, of the keys below IndexState.count_cursor.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// By whether relationships are counted, and by label or type. The empty name stands for all.
using CountMap = std::map<std::pair<bool, std::string>, int64_t>;

// Adds `step` for a live element. `key` is a node's or an out edge's.
absl::Status CountElement(absl::string_view key, absl::string_view record, int64_t step,
                          CountMap* counts);
absl::Status AddToStoredCounts(const env::KvReader& reader, ShardId shard, const CountMap& deltas,
                               env::KvBatch* batch);

// Extends the counts over up to `entries_max` more keys.
absl::Status ExtendCounts(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
                          uint32_t entries_max, v1::IndexState* state, env::KvBatch* batch);

// One for each of `wanted`, or none if the shard cannot tell without a scan.
absl::StatusOr<std::vector<uint64_t>> CountsAt(const env::KvReader& reader, ShardId shard,
                                               const v1::IndexState& state,
                                               const std::vector<v1::CountElements>& wanted,
                                               Timestamp ts);

// Adds what is stored, whether it is complete or not. This is enough for a planner.
absl::Status AddEstimates(const env::KvReader& reader, ShardId shard, CountMap* counts);

}  // namespace graphdb::shard
