// What an import makes of the indexes and constraints that a snapshot takes along
// (rule M6, docs/internals/migration.md).
//
// A definition is the database's *own* unless it came with the file that was imported or restored
// last. An import replaces the definitions that came from the source and keeps the own ones.
//
// Files carry definitions and no index entries, because the databases may have different numbers of
// shards. The receiver trusts a constraint, so the sender lists one only if it was in force for the
// data. Checking the target's own constraints after an import would, on a violation, have to undo
// the import or drop the constraint, whereas a refusal beforehand changes nothing.
//
// The tasks run on the deterministic thread only. The other functions are pure.
#pragma once

#include <vector>

#include "core/cluster/control/context.h"
#include "core/graph/schema.h"

namespace graphdb::cluster::admin {

// kFailedPrecondition if an own definition cannot stay: the file uses its name for another, or it
// is a constraint that the file does not vouch for.
absl::Status CheckOwnIndexes(const v1::MetaStateView& meta, const v1::IndexDefinitions& file);

// The definitions with which the import in `meta.copy()` ends.
std::vector<graph::IndexDefinition> IndexesAfterImport(const v1::MetaStateView& meta);

// Installs the definitions of a decided import on every shard, and updates or retires the unique
// keys. Does nothing if `copy` is no longer the stored state.
Task<absl::Status> AdoptImportedIndexes(const control::Context& context, v1::CopyState copy);

}  // namespace graphdb::cluster::admin
