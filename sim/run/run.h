// Run: one whole run, from options to verdict.
//
//   RunResult result = ExecuteRun(options, factory, {});
//
// The order: the cluster forms and the workloads are set up; load, with the
// fault plan; faults end and every node comes back; every shard acknowledges a
// write through every gateway; final reads; all replicas settle; the oracles
// judge. Raft's oracles look after every event. What has a fault for ever is
// left out of all of it from the end of the faults on.
//
// What no oracle sees here: wrong answers to what no workload asks (Cypher
// among it); slowness below the limits of liveness.
//
// Invariants:
//   1. The result is a function of the options and the program.
//   2. A run that can't go on by what is wrong for ever (Recovery) is no failure:
//      it ends there, and says so.
//
// Deterministic thread only; one run at a time in a process (mutants, cover).
#pragma once

#include "sim/deployment/run_result.h"
#include "sim/scenario/run_options.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// Not of a migration: ExecuteAnyRun (sim/run/any_run.h) knows both.
RunResult ExecuteRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace);

}  // namespace graphdb::sim
