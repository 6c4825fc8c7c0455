// RunLiveMigration: runs a plan of Type 3 on simulated machines
// (docs/simulator/migration-tests.md). The source, the cluster, the proxies, the clients and the
// operator run at the same time. Nodes, proxies, retry policy, importer and comparison are the
// shipped code.
//
//   1. Both sides form, and the clients begin.
//   2. The operator works through the plan's steps, which also start the faults.
//   3. The faults end, and the operator must be able to bring the migration to its end.
//
// Invariants:
//   1. The result is a function of the options and the mutant switched on.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/run_result.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

struct LiveResult {
  RunResult run;
  // The steps whose protocol step had not come when the plan's last step ended.
  size_t steps_not_reached = 0;
};

// Both options hold the plan.
LiveResult RunLiveMigration(const RunOptions& source, const RunOptions& cluster, RunTrace trace);

}  // namespace graphdb::sim
