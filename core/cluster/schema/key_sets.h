// Gives each uniqueness constraint a complete set of unique keys, and removes the sets that are
// retired (rule X7). The leader of the meta group runs it.
//
// Every step is a conditional change of the schema or a transaction, so any number of nodes may run
// it at once. A build that is interrupted begins again, and skips the keys that exist.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::schema {

bool HasKeyWork(const v1::MetaStateView& meta);
// Returns when there is no work left, or after a pause if none of it can be done now.
Task<bool> AdvanceKeySets(const control::Context& context);

// Adds a set for each enforced constraint that lacks one. `next` already has its new revision.
// Returns whether it has added any.
bool AddKeySets(v1::Schema* next);

}  // namespace graphdb::cluster::schema
