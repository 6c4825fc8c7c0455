// The options of a run with a migration (docs/contributing/migration-tests.md).
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"
#include "sim/run/run.h"

namespace graphdb::sim {

// Small sizes, so that even short-lived nodes roll log segments over and flush.
RunOptions SmallMigration(const MigrationPlan& plan);
// The options of one side's world, with the plan applied.
RunOptions OptionsOfSide(const RunOptions& options, Side side);

}  // namespace graphdb::sim
