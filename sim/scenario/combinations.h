// The options that cannot be combined in one run.
//
// Deterministic thread only.
#pragma once

#include "absl/status/status.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// Removes what cannot run with a migration (docs/simulator/migration-tests.md). Earlier releases
// accepted and ignored these options, so they are not refused.
RunOptions WithoutIgnoredOptions(RunOptions options);

// InvalidArgument names the two options and the reason.
absl::Status CheckCombination(const RunOptions& options);

}  // namespace graphdb::sim
