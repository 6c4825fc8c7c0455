// What the groups of a founder begin with: this node as the only voter, at index 1 of
// term 1, in the engine and in the log.
//
// Deterministic thread only.
#pragma once

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "core/env/kv_engine.h"
#include "core/raft/log/node_log.h"

namespace graphdb::cluster {

// Precedes MakeFirstState on a restored folder: verifies its files, and gives the shards their
// derived data. An error halts the process. `options` and `env` outlive the work.
void PrepareRestoredData(const NodeOptions& options, env::Env& env,
                         absl::AnyInvocable<void()> then);

// Writes the engine's part, and adds the log's to `batch` and `recovered` for the groups
// that are not there yet: nothing is lost where it runs again.
absl::Status MakeFirstState(const NodeOptions& options, StoreId store, env::KvEngine& engine,
                            raft::RecoveredLog* recovered, raft::LogBatch* batch);

}  // namespace graphdb::cluster
