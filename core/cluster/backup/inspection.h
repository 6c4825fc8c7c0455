// The commands that go through all objects of the target: `backup list`, `verify` and `forget`.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::backup {

// `list` and `verify`. What `verify` finds is also recorded in the state of the backup.
Task<absl::StatusOr<v1::BackupInventory>> Inspect(control::JobRef job, v1::MetaStateView meta);

// Returns what the target had of the history.
Task<absl::StatusOr<v1::BackupInventory>> Forget(control::JobRef job, v1::MetaStateView meta);

}  // namespace graphdb::cluster::backup
