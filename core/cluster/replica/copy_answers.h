// What a replica adds to the answers from which copies are made, and checks in them (rule K1).
//
// Deterministic thread only.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/replica/group_host.h"
#include "core/env/env.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

using ShardAnswer = absl::AnyInvocable<void(v1::ShardResponse)>;

// Returns `answer`, preceded by what `request` needs:
//   - A read for a copy names this node.
//   - A page of a scan for the read cache says what this replica has applied (rule R1).
//   - A page of the change log that lacks a stored record is replaced by a refusal that names
//     the damage, and `group` is told.
//   - The reply to a control entry says if the digest of a live migration contradicts the counts.
// `options`, `env` and `group` outlive the result.
ShardAnswer WithCopyChecks(const NodeOptions& options, env::Env& env, const GroupHost& group,
                           const v1::ShardRequest& request, ShardAnswer answer);

}  // namespace graphdb::cluster
