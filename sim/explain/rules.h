// The rule of each oracle, which stands in for the expected value where a violation states none.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

// Refers to the documentation for an oracle that it does not know.
std::string RuleOf(absl::string_view oracle);

}  // namespace graphdb::sim
