// ShrinkCase: removes the change, faults and requests from a failing case as long as it fails in
// the same way.
//
// Invariants:
//   1. The returned case has been run, and the returned result is its result.
//
// One thread.
#pragma once

#include <optional>

#include "absl/functional/function_ref.h"
#include "sim/rehearse/plan.h"
#include "sim/run/run.h"

namespace graphdb::sim::rehearse {

struct Failure {
  Case run;
  RunResult result;
};

// Runs a case. It returns nothing when the time for shrinking is over.
using CaseRunner = absl::FunctionRef<std::optional<RunResult>(const Case&)>;

Failure ShrinkCase(Failure failure, CaseRunner runner);

}  // namespace graphdb::sim::rehearse
