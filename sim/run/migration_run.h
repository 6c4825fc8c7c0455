// RunMigration: runs RunOptions::migration on simulated machines and checks the outcome. The nodes,
// the restore, the importer and the comparison are the shipped code, and the run does with them
// what an operator does (docs/simulator/migration-tests.md):
//
//   1. Source (source.h): takes a snapshot under load. In Type 2 it also takes deltas, makes the
//      old database read-only and takes the last file.
//   2. Target (target.h): restores or imports the files into a cluster of three nodes.
//   3. In Type 2 both sides are compared.
//   4. Clients write to the cluster. After that the plan may roll back to the old database.
//   5. The faults end, and both sides are checked against their clients' ledgers.
//
// A plan of Type 3 runs both sides at the same time instead (live/live_run.h).
//
// Invariants:
//   1. The result is a function of the options and the mutant switched on.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "sim/procedures/migration/migration_result.h"
#include "sim/run/run.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// What worlds of so short a life are made of, so that they roll log segments over and flush.
RunOptions SmallMigration(const MigrationPlan& plan);

// Of the options the rates and sizes count beside the plan. `trace`: engines, history, tape
// and moments are not for this kind of run.
MigrationResult RunMigration(const RunOptions& options, RunTrace trace = {});

}  // namespace graphdb::sim
