// The options that cannot be combined in one run.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// An option that would have no effect beside the others. A scenario file may not have one.
struct IgnoredOption {
  absl::string_view directive;  // the first word of its line
  absl::string_view reason;     // a clause, followed by advice
};

std::optional<IgnoredOption> FindIgnoredOption(const RunOptions& options);
// Drawn and shrunk runs may have such options. This removes all of them.
RunOptions WithoutIgnoredOptions(RunOptions options);

// Whether the drill can run in the middle of a migration. The others follow its last check.
bool RunsDuringMigration(Drill drill);

// InvalidArgument names the two options and the reason.
absl::Status CheckCombination(const RunOptions& options);

}  // namespace graphdb::sim
