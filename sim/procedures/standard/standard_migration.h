// A migration by files, of Type 1 or 2, as an activity (docs/contributing/migration-tests.md).
//
//   1. Source takes a snapshot under load. In Type 2 it also takes deltas, makes the old database
//      read-only and takes the last file. The application is stopped.
//   2. Target restores or imports the files. In Type 2 both sides are compared.
//   3. Clients write to the cluster. After that the plan may roll back to the old database.
//   4. The application continues on the side that remains in use.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/procedures/migration/migration_result.h"
#include "sim/workload/application.h"
#include "sim/workload/backups.h"

namespace graphdb::sim {

// All arguments outlive the activity.
std::unique_ptr<Activity> MakeStandardMigration(Deployment& deployment, Application& application,
                                                Backups& backups, MigrationResult& result);

}  // namespace graphdb::sim
