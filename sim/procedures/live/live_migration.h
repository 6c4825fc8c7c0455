// A live migration, which is a plan of Type 3, as an activity
// (docs/contributing/migration-tests.md).
//
//   1. Both sides form, and the application connects to the proxies.
//   2. The operator works through the plan's steps, which also start the faults.
//   3. The faults end, and the operator must be able to bring the migration to its end.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/procedures/migration/migration_result.h"
#include "sim/workload/application.h"
#include "sim/workload/backups.h"

namespace graphdb::sim {

// All arguments outlive the activity. `drill` is the activity of MakeDrill, or null.
std::unique_ptr<Activity> MakeLiveMigration(Deployment& deployment, Application& application,
                                            Backups& backups, Activity* drill,
                                            MigrationResult& result);

}  // namespace graphdb::sim
