// What jobs ask the meta group about the past: its history, and which timestamp belongs to which
// time (rule B5).
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "core/cluster/api/moment.h"
#include "core/cluster/control/context.h"
#include "core/graph/backup_contents.h"

namespace graphdb::cluster::control {

graph::History HistoryOf(const v1::MetaStateView& meta);
std::vector<graph::UserRecord> UsersOf(const v1::MetaStateView& meta);

// A linearizable read of the meta state that waits a few seconds for cluster version 9. `feature`
// begins the error.
Task<absl::StatusOr<v1::MetaStateView>> AwaitOperationsVersion(const Context& context,
                                                               const char* feature);

Task<absl::StatusOr<v1::FoundMarks>> FindMarks(const Context& context, v1::FindMarks request);

// The timestamp at which to read the moment. kFailedPrecondition if it is in the future or no
// longer kept.
Task<absl::StatusOr<Timestamp>> ResolveMoment(const Context& context, NamedMoment moment);

}  // namespace graphdb::cluster::control
