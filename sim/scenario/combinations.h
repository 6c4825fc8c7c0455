// The options that cannot be combined in one run.
//
// Deterministic thread only.
#pragma once

#include "absl/status/status.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// InvalidArgument names the two options and the reason.
absl::Status CheckCombination(const RunOptions& options);

}  // namespace graphdb::sim
