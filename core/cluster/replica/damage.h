// The errors of a copy that failed its check (rule K1), and how a node stops because of one.
//
// The functions that build texts are pure. The others are for the deterministic thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"

namespace graphdb::cluster {

std::string OwnNodeName(const NodeOptions& options);

// kDataLoss with the finding and the way out. At least one of `suspects` has the damage; the list
// is empty if their names are unknown.
absl::Status DamageError(const std::vector<std::string>& suspects, absl::string_view finding);

// A DamageError that also names the way out if all replicas have the same loss. `what` is "nodes"
// or "relationships".
absl::Status MiscountError(const std::vector<std::string>& suspects, ShardId shard,
                           absl::string_view what, uint64_t found, uint64_t counted);

// For the result of KvEngine::Verify. Any error but damage becomes kUnavailable.
absl::Status FileCheckError(const std::string& node, const absl::Status& verified);

// For data that the shards have not counted yet, whose first counts would hide any damage. Runs
// `then` after the engine's files have been verified, or halts the process if one is damaged.
void VerifyRestoredFiles(env::Env& env, absl::AnyInvocable<void()> then);

// Halts the process as a failed read does, but first lets the answer that names the damage leave.
void StopAfterAnswering(env::Env& env, absl::Status damage);

}  // namespace graphdb::cluster
