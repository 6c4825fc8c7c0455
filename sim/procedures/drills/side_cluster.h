// A trial that needs an empty database runs on a deployment of its own, after the run.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// One node with the newest cluster version and the knobs of `run`. Its pages may be smaller, and
// its calls may fail.
RunOptions SideClusterOptions(const RunOptions& run, const std::string& name);

struct SideResult {
  MaybeViolation violation;
  RunResult run;  // of the trial's deployment
};

// Makes a failure of the trial one of `oracle`. The trial's deployment is not part of the run's
// recording, and must end with the call. Returns false if the run has ended.
bool RunSideTrial(Deployment& deployment, const char* name, const char* oracle,
                  absl::FunctionRef<SideResult()> trial);

}  // namespace graphdb::sim
