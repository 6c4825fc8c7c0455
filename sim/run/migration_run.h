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

#include "sim/run/run.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

struct MigrationResult {
  // How the graph came to be equal on all replicas.
  enum class Way : uint8_t {
    kAtOnce,     // the restore ran once
    kReentered,  // the machine crashed in it; the same command then ran through
    kRerun,      // a restore was refused, and another one ran when faults had stopped
  };

  RunResult run;  // of both worlds together
  Way way = Way::kAtOnce;
  std::string refused_for;  // kRerun: damaged copy, lost engine, ...
  uint32_t snapshots_broken = 0;
  uint32_t restores_crashed = 0;
  uint32_t starts_refused = 0;  // of node1, on an unfinished restore
  uint32_t deltas_refused = 0;  // because their hold had ended
  uint32_t imports_interrupted = 0;
  uint32_t wrong_files_refused = 0;
  uint64_t reads_during_imports = 0;
  uint64_t differences_found = 0;  // by the comparison after the cutover
  uint64_t files = 0;              // that the cluster received
  uint64_t nodes = 0;              // in the migrated graph
  uint64_t relationships = 0;
  uint64_t source_transactions = 0;
  uint64_t target_transactions = 0;
  size_t steps_not_reached = 0;  // as in LiveResult

  // "ORACLE: MESSAGE"; empty: clean.
  std::string failure() const;
};

// What worlds of so short a life are made of, so that they roll log segments over and flush.
RunOptions SmallMigration(const MigrationPlan& plan);

// Of the options the rates and sizes count beside the plan. `trace`: engines, history, tape
// and moments are not for this kind of run.
MigrationResult RunMigration(const RunOptions& options, RunTrace trace = {});

}  // namespace graphdb::sim
