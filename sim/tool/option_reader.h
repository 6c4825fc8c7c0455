// Helps the commands of graphdb-sim to validate the values of their options.
//
// Pure functions; thread-safe.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/tool/command_line.h"

namespace graphdb::sim {

// InvalidArgument: OPTION 'VALUE': expected WHAT.
absl::Status Expected(absl::string_view option, absl::string_view value, absl::string_view what);

// For a command that has options of its own beside those of a run: passes the named ones to `take`
// and returns the others.
absl::StatusOr<GivenOptions> TakeOptions(
    const GivenOptions& options, const std::set<std::string>& names,
    const std::function<absl::Status(const std::string& option, const std::string& value)>& take);

}  // namespace graphdb::sim
