// Rehearse: one run of a user's system through a change (docs/simulator/rehearse.md).
//
//   1. The database forms, imports the graph and runs the setup statements, without faults.
//   2. The load and the faults begin, and the operator performs the change.
//   3. The faults and the load end, and the final oracles run.
//
// Invariants:
//   1. The result is a function of the system and the case.
//
// Deterministic thread only; one run at a time in a process.
#pragma once

#include "sim/rehearse/plan.h"
#include "sim/run/run.h"

namespace graphdb::sim::rehearse {

// The result's attachment is an encoded Timeline. The oracle `input` means that the user's files
// are at fault.
RunResult Rehearse(const System& system, const Case& run, RunTrace trace = {});

}  // namespace graphdb::sim::rehearse
