// Stores one batch of a sorted import on the shards, as runs (rule M9).
//
// The three keys of a relationship arrive in different batches, so an unfinished sorted import is
// no graph. It can only be continued with the same input, or be removed as a whole.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// Stores the pages of the job's request. kInvalidArgument if they are malformed.
Task<absl::Status> StoreSortedBatch(control::JobRef job, v1::CopyState copy);

}  // namespace graphdb::cluster::admin
