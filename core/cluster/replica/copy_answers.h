// What a replica adds to the answers from which copies are made, and checks in them (rule K1).
//
// Deterministic thread only.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

using ShardAnswer = absl::AnyInvocable<void(v1::ShardResponse)>;

// Returns `answer`, preceded by what `request` needs:
//   - A read for a copy names this node.
//   - A page of the change log that lacks a stored record halts the process instead of leaving.
//   - The reply to a control entry says if the digest of a live migration contradicts the counts.
// `options` and `env` outlive the result.
ShardAnswer WithCopyChecks(const NodeOptions& options, env::Env& env, ShardId shard,
                           const v1::ShardRequest& request, ShardAnswer answer);

}  // namespace graphdb::cluster
