// What SHOW FUNCTIONS says about the functions, beyond what their table (functions.h) has.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/functions.h"

namespace graphdb::cypher {

struct FunctionHelp {
  std::string name;  // with its usual capital letters
  absl::string_view category;
  absl::string_view arguments;  // names, separated by spaces
  absl::string_view description;
  FunctionSpec spec;
};

// Every function that a statement may call, sorted by name.
std::vector<FunctionHelp> AllFunctions();

}  // namespace graphdb::cypher
