// Serves the calls of a live migration's driver on either side (SideRequest in live.proto).
//
// A call keeps no state outside the shards, so it may be repeated on any node.
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

using SideResult = Task<absl::StatusOr<v1::SideReply>>;

SideResult ServeSide(control::JobRef job, v1::SideRequest request);
// The admin job that receives a call from the other side.
control::JobResult ServeLink(control::JobRef job);

// `replies` has one reply for each shard that was written to, in the order of the shards.
v1::SideReply Summarize(const control::Context& context, const control::ControlReplies& replies);

// Raises the oracle and the id allocators, and returns a timestamp above the bound.
Task<absl::StatusOr<Timestamp>> RaiseAllocators(const control::Context& context,
                                                uint64_t timestamp_bound, uint64_t id_bound);

// Divides `copy` into at least one part. A part exceeds `bytes_max` only if it has a single version
// or retry record, and has at most `items_max` of those.
absl::StatusOr<std::vector<v1::ApplyCopy>> SplitCopy(v1::ApplyCopy copy, size_t bytes_max,
                                                     size_t items_max = SIZE_MAX);

}  // namespace graphdb::cluster::live
