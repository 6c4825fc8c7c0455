// What the meta group stores about the past beside its state record: blocks of time marks, and the
// versions of the schema and the users that a backup has yet to store (rules B4 and B5).
//
// Invariants:
//   1. The timestamps of the stored marks ascend.
//   2. While a backup runs, the first catalog version is no later than BackupState.through, and the
//      last one is the present state.
//
// Pure functions over a reader and a batch. Deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/shard/time_marks.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

absl::Status ApplyMarks(const v1::AddMarks& add, const env::KvReader& reader,
                        v1::MetaStateView* state, env::KvBatch* batch);
absl::Status ApplyBackup(const v1::BackupState& next, const env::KvReader& reader,
                         v1::MetaStateView* state, env::KvBatch* batch);
// Records the schema and the users of `state` if a backup is running.
void AddCatalogVersion(Timestamp timestamp, v1::MetaStateView* state, env::KvBatch* batch);

absl::StatusOr<std::vector<TimeMark>> ReadMarkBlock(const env::KvReader& reader, uint64_t number);
// Completes `step` and appends it, after the stored steps if there are any.
absl::Status AppendStep(const env::KvReader& reader, v1::ClockStep step, v1::PastState* past);
// Unset if no mark within the retention is that early.
absl::StatusOr<std::optional<TimeMark>> StoredMarkBefore(const env::KvReader& reader,
                                                         const v1::PastState& past, int64_t unix_ms,
                                                         SteadyPeriod period);
// The first marks at or above `from`, of a bounded number of blocks. Empty if there are none.
absl::StatusOr<std::vector<TimeMark>> StoredMarksFrom(const env::KvReader& reader,
                                                      const v1::PastState& past, Timestamp from);
// kUnavailable if this replica does not have it.
absl::StatusOr<v1::CatalogVersion> ReadCatalogVersion(const env::KvReader& reader, uint64_t number);

}  // namespace graphdb::shard
