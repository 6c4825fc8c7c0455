// Sends ShardControl entries to the shards and waits until they are applied.
//
// Errors: kFailedPrecondition while the cluster is below version 2, and kUnavailable if a shard has
// no leader. After an error the entry may have been applied on any of the shards, or be applied
// later.
//
// Deterministic thread only.
#pragma once

#include <utility>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

using ControlReplies = std::vector<v1::ShardControlReply>;
using ShardControls = std::vector<std::pair<ShardId, v1::ShardControl>>;

// The replies are in the order of `controls`.
Task<absl::StatusOr<ControlReplies>> Control(const Context& context, ShardControls controls);
// The replies are in the order of the shards.
Task<absl::StatusOr<ControlReplies>> ControlAll(const Context& context, v1::ShardControl control);

// Repeats `control` on all shards until every reply is `settled`, or one is refused.
Task<absl::StatusOr<ControlReplies>> ControlUntil(
    JobRef job, v1::ShardControl control,
    std::function<bool(const v1::ShardControlReply&)> settled);

inline bool NothingPrepared(const v1::ShardControlReply& reply) { return reply.prepared() == 0; }
bool AnyRefused(const ControlReplies& replies);

}  // namespace graphdb::cluster::control
