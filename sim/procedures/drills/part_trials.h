// The trials of single parts of copies and backups. Each takes a few milliseconds, and its source
// file says what it expects.
//
// Deterministic thread only.
#pragma once

#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// Snapshot files.
MaybeViolation TryRecordLines(Random& rng);
MaybeViolation TryFramingLines(Random& rng);
MaybeViolation TrySnapshotFiles(Random& rng);

// Imports and comparisons.
MaybeViolation TryUploads(Random& rng);
MaybeViolation TryImportRules(Random& rng);
MaybeViolation TryRoleChanges(Random& rng);

// Reading Neo4j.
MaybeViolation TryPackStream(Random& rng);
MaybeViolation TryNeo4jDefinitions(Random& rng);
MaybeViolation TryNeo4jConnections(Random& rng);
MaybeViolation TryNeo4jPasses(Random& rng);

// Backups.
MaybeViolation TryBackupTimes(Random& rng);
MaybeViolation TryBackupStates(Random& rng);

}  // namespace graphdb::sim
