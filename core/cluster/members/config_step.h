// The next change of a group's Raft config on the way to the wanted replicas (rule P1).
//
// Invariants:
//   1. A replica becomes a voter only as a learner that has every committed entry.
//   2. A voter leaves only if its store is retired, or together with or after the arrival of the
//      last wanted voter. A draining voter of the meta group does not wait for one that is down.
//   3. The leader never removes itself.
//
// Pure function.
#pragma once

#include <optional>

#include "absl/functional/function_ref.h"
#include "core/cluster/topology/placement.h"
#include "core/raft/group.h"

namespace graphdb::cluster {

// `status` is the leader's, and its config is not joint. Unset if nothing can be done now.
std::optional<raft::Config> NextConfig(const raft::Status& status, const v1::MetaStateView& meta,
                                       absl::FunctionRef<bool(NodeId)> hears);

}  // namespace graphdb::cluster
