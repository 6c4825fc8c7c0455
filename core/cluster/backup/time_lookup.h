// Finds the timestamp that a wall-clock time stands for in a backup (rule B5).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/cluster/backup/route.h"

namespace graphdb::cluster::backup {

// Whether the times in the names of the pieces enclose this one.
bool EnclosesTime(const Stretch& stretch, int64_t unix_ms);

// Whether the manifest of a log piece has to list the step: it lies in the piece, or has set the
// clock back earlier in the chain.
bool ListsStep(const Piece& piece, const v1::ClockStep& step);

// `stretches` are those of one history, oldest first, and outlive the task. kFailedPrecondition if
// the clock showed the time more than once, or only before the backup began.
Task<absl::StatusOr<Timestamp>> TimestampOfTime(env::ObjectStore& store,
                                                std::vector<const Stretch*> stretches,
                                                int64_t unix_ms, Retry retry);

}  // namespace graphdb::cluster::backup
