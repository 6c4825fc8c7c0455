// AnyRun: a run of either kind, by its options: a cluster from its first start on
// (sim/run/run.h) or, where they hold a migration, a node, its snapshot and the
// cluster that is restored from it (migration_run.h).
//
//   RunResult result = ExecuteAnyRun(DrawSwarmOptions(seed), factory, {});
//
// Deterministic thread only; one run at a time in a process (mutants, cover).
#pragma once

#include "sim/run/run.h"

namespace graphdb::sim {

// A migration brings programs of its own.
RunResult ExecuteAnyRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace);

}  // namespace graphdb::sim
