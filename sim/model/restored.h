// `graphdb restore --from` into an engine of its own, outside the time of the run.
//
// Deterministic thread only.
#pragma once

#include "absl/status/statusor.h"
#include "core/cluster/backup/route.h"
#include "core/env/memory_object_store.h"
#include "core/storage/restore_marker.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

struct Restored {
  storage::RestoreMarker marker;
  VersionHistory::State graph;
};

// `at` is 0 for the newest moment. A restore that fails, but leaves something in its engine, gives
// kInternal.
absl::StatusOr<Restored> RestoreMoment(env::MemoryObjectStore& store, Timestamp at);
// The timestamp that a restore to this time would have.
absl::StatusOr<Timestamp> TimestampOfTime(env::MemoryObjectStore& store, int64_t unix_ms);

// Fails unless the target can restore the oldest moment that the status promises, and has the
// pieces for moments across the whole period.
absl::Status CheckPromisedPeriod(env::MemoryObjectStore& store, const v1::BackupStatus& status);

}  // namespace graphdb::sim
