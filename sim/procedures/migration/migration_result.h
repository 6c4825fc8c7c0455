// What happened in a migration, for tests that require a certain situation.
//
// Plain values.
#pragma once

#include <cstdint>
#include <string>

#include "sim/deployment/run_result.h"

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
  size_t steps_not_reached = 0;  // deferred steps of a live plan whose protocol step never came

  // "ORACLE: MESSAGE"; empty: clean.
  std::string failure() const {
    return run.verdict == RunResult::Verdict::kOk ? "" : run.oracle + ": " + run.message;
  }
};

}  // namespace graphdb::sim
