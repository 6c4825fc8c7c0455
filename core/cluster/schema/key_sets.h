// Gives each uniqueness constraint a complete set of unique keys, and removes the sets that are
// retired (rule X7). The leader of the meta group runs it.
//
// Every step is a conditional change of the schema or a transaction, so any number of nodes may run
// it at once.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"
#include "core/cluster/schema/key_builds.h"
#include "core/txn/client/key_build.h"

namespace graphdb::cluster::schema {

bool HasKeyWork(const v1::MetaStateView& meta);
// Returns when there is no work left, after a turn of a long build, or after a pause if none of it
// can be done now.
Task<void> AdvanceKeySets(const control::Context& context, KeyBuilds& builds);

// Adds a set for each enforced constraint that lacks one. `next` already has its new revision.
// Returns whether it has added any.
bool AddKeySets(v1::Schema* next);
// Completes or retires a set, and returns whether that is a change. `ended` is above every commit
// of the build.
bool EndKeyBuild(uint64_t generation, txn::KeyBuildStep::Outcome outcome, Timestamp ended,
                 v1::Schema* next);

}  // namespace graphdb::cluster::schema
