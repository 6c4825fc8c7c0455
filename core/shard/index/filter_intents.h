// Searches against undecided transactions (rule X2). A prepared transaction leaves its filters as
// an intent. A write conflicts with a filter that its element matches before or after it.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <set>
#include <vector>

#include "absl/status/status.h"
#include "core/env/kv_engine.h"
#include "core/shard/intents.h"
#include "core/shard/node_filter.h"
#include "core/shard/validation.h"
#include "core/storage/keys.h"

namespace graphdb::shard {

// Adds the first transaction that has a write intent on an element that matches one of `filters`.
// Among very many intents it takes one that may not match, so that the time stays bounded.
absl::Status AddMatchingWriter(const IntentFinder& intents, const NodeFilters& filters,
                               Concerns concerns, std::set<Timestamp>* out);
// Adds the first transaction that has a write intent on any key with `tag`.
absl::Status AddAnyWriter(const IntentFinder& intents, storage::Tag tag, Concerns concerns,
                          std::set<Timestamp>* out);

// Adds transactions other than `self` whose writes meet the filters of `part`, or whose filters
// meet its writes. If there are any, it adds at least one. From cluster version 7, it returns false
// if it has added one only because of txn.validated_nodes_max.
absl::StatusOr<bool> AddFilterConflicts(const IntentFinder& intents, Timestamp self,
                                        const v1::TxnPart& part, std::set<Timestamp>* out);

// A log entry calls at most one of these two, once. The filters of several pieces add up.
absl::Status PutFilterIntent(const env::KvReader& reader, ShardId shard, Timestamp start_ts,
                             const NodeFilters& filters, env::KvBatch* batch);
absl::Status DropFilterIntents(const env::KvReader& reader, ShardId shard,
                               const std::vector<Timestamp>& resolved, env::KvBatch* batch);

}  // namespace graphdb::shard
