// Takes a side out of a live migration without its arbiter: `readonly disable --arbiter-lost`
// (rule M3). Each step is idempotent, so the command may be repeated after a failure.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::live {

control::JobResult LeaveMigration(control::JobRef job);

// If the shards' newest stream is one that they follow: the timestamp through which they are
// complete, or 0. `replies` has one reply for each shard.
std::optional<uint64_t> FollowedThrough(const control::ControlReplies& replies);

// For the answer to a plain `readonly disable`. Empty if every shard serves clients.
std::string WhyWritesAreRefused(const control::ControlReplies& replies);

}  // namespace graphdb::cluster::live
