#include "sim/run/any_run.h"

#include <utility>

#include "sim/env/mutants_on.h"
#include "sim/run/migration_run.h"

namespace graphdb::sim {

RunResult ExecuteAnyRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace) {
  if (!options.migration) return ExecuteRun(options, factory, std::move(trace));
  SetActiveMutant(options.mutant);
  const MigrationResult migration = RunMigration(options, std::move(trace));
  SetActiveMutant("");
  RunResult result = migration.run;
  if (options.migration->transfer == MigrationPlan::Transfer::kLive) return result;
  // What a client asked here it asked until it knew the outcome.
  result.operations = {migration.source_transactions, migration.target_transactions};
  result.clients.acknowledged = migration.source_transactions + migration.target_transactions;
  result.clients.requests = result.clients.acknowledged;
  return result;
}

}  // namespace graphdb::sim
