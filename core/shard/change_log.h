// The change log of a shard: one record for each transaction or piece that writes here while a hold
// keeps changes (docs/internals/migration.md).
//
// Invariants:
//   1. A record is written in the same engine batch as the versions it describes.
//   2. Records are numbered densely, so a missing number proves a loss.
//   3. Records are in the order of the shard's log, which is not the order of commit timestamps.
//   4. The follower of a live migration may log a write more than once.
//
// Pure functions over a reader or a batch. Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// Gives `record` the next number and stores it.
void AppendChange(ShardId shard, v1::ChangeRecord record, v1::ChangeLogState* log,
                  env::KvBatch* batch);

// Removes the records below `first`.
void TrimChanges(ShardId shard, uint64_t first, v1::ChangeLogState* log, env::KvBatch* batch);

struct ChangePageLimits {
  size_t records = 0;
  size_t bytes = 0;  // the first record is returned whatever its size
};

// Returns the stored records of the range. The caller checks their numbers.
absl::StatusOr<v1::ChangePage> ReadChanges(ShardId shard, const env::KvReader& reader,
                                           const v1::ReadChanges& range, ChangePageLimits limits);

// Since cluster version 9. The number of the first record of [first, end) that has or follows a
// commit above `timestamp`; `end` if there is none. kUnavailable if a record is not stored.
absl::StatusOr<uint64_t> FirstChangeAbove(ShardId shard, const env::KvReader& reader,
                                          uint64_t first, uint64_t end, Timestamp timestamp);
absl::StatusOr<v1::ChangeRecord> ReadChange(ShardId shard, const env::KvReader& reader,
                                            uint64_t number);
// Answers a request with `packed`. kUnavailable if its first record is not stored.
absl::StatusOr<v1::ChangePage> ReadPackedChanges(ShardId shard, const env::KvReader& reader,
                                                 const v1::ReadChanges& range,
                                                 ChangePageLimits limits);

// `packed` is that of one or more pages. kDataLoss if it is malformed.
absl::Status ForEachPackedChange(absl::string_view packed,
                                 absl::FunctionRef<absl::Status(const v1::ChangeRecord&)> visit);

}  // namespace graphdb::shard
