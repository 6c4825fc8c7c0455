// The table of functions. One row has a function's signature, its documentation and its body, and
// SHOW FUNCTIONS and docs/reference/functions.md come from it.
//
// A new scalar function is a row in functions_*.cc or apoc_*.cc. An aggregating one is a row in
// builtin_functions.cc and an Aggregator.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher {

std::vector<const FunctionSpec*> BuiltinFunctions();
// Returns null if there is no function of that name. The case of letters does not matter.
const FunctionSpec* FindFunction(absl::string_view name);

// As ExpansionOf in parser.h.
absl::StatusOr<absl::string_view> FunctionExpansion(absl::string_view name, size_t arguments);

}  // namespace graphdb::cypher
