// What a thorough operator checks on the source of a standard migration, after the faults have
// ended: its holds, a resumed export, and the refusal of invalid requests.
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "sim/procedures/migration/migration_file.h"
#include "sim/procedures/standard/database.h"

namespace graphdb::sim {

// `files` are those that the source has written, and `held` tells whether their holds must still
// exist. Requires stopped clients. False if the run has ended.
bool InspectSource(Database& source, const MigrationPlan& plan,
                   const std::vector<MigrationFile>& files, bool held);

}  // namespace graphdb::sim
