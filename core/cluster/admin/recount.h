// The job behind `shard repair --recount`: accepts a loss that all replicas of a shard share, by
// having the shard count its elements again (rule K1).
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::admin {

// The wrong counts in `scans`, one entry for each shard. kFailedPrecondition unless the scanned
// replicas of each such shard are equal, have the same loss, and are a majority of its voters.
absl::StatusOr<std::vector<v1::Miscount>> SharedMiscounts(const v1::Stats& scans,
                                                          const v1::MetaStateView& meta);

// Scans all replicas and verifies the files of those with wrong counts. Without `apply` it only
// reports them. It does not wait for the new counts.
Task<absl::StatusOr<std::vector<v1::Miscount>>> Recount(control::JobRef job, bool apply);

}  // namespace graphdb::cluster::admin
