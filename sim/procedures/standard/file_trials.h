// Trials of the snapshot reader, writer and verifier with a file that a run has produced. They do
// not touch the simulated worlds.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "sim/check/history.h"
#include "sim/procedures/migration/migration_file.h"

namespace graphdb::sim {

// The file is written again byte for byte, and survives what text tools do to it. A small file with
// its header is refused, at the right line, after each kind of damage.
MaybeViolation TryFile(const MigrationFile& file, uint64_t seed);

}  // namespace graphdb::sim
