// Run: one whole run, from options to verdict.
//
//   RunResult result = ExecuteRun(options, factory, {});
//
// It builds a Deployment and a list of activities, and leads them through the phases of
// sim/deployment/activity.h. The faults end between Perform and Finish. From then on, a node with a
// lasting fault is left out.
//
// Invariants:
//   1. The result is a function of the options and the program.
//   2. A run that can't go on by what is wrong for ever (Recovery) is no failure:
//      it ends there, and says so.
//
// Deterministic thread only; one run at a time in a process (mutants, cover).
#pragma once

#include "sim/deployment/run_result.h"
#include "sim/procedures/migration/migration_result.h"
#include "sim/scenario/run_options.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// A migration configures its own programs and ignores `factory`.
RunResult ExecuteRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace);

// The same for tests of migrations, with what has happened. It keeps the active mutant.
MigrationResult RunMigration(const RunOptions& options, RunTrace trace = {});

}  // namespace graphdb::sim
