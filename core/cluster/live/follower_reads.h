// The timestamps at which the follower of a live migration can be read.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::live {

struct ReadPoint {
  Timestamp ts;
  bool copied = false;  // as in ReadRequest
};

// Asks the driver for a timestamp that is above every acknowledged write and that this cluster has
// applied (rule M5). 0 if there is none in time.
Task<Timestamp> FreshTimestamp(const control::Context& context);

// For an operator's count or comparison: a new timestamp, or on a follower the newest one that it
// has completely. kFailedPrecondition during a backfill.
Task<absl::StatusOr<ReadPoint>> Present(const control::Context& context);

// The begin of an import into a side of a live migration. A follower receives the content of its
// source's files by itself, so the import only waits for that.
Task<absl::StatusOr<v1::ImportProgress>> ImportByFollowing(control::JobRef job);

}  // namespace graphdb::cluster::live
