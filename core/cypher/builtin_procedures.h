// The built-in procedures. Each is a query, which CALL plans like a subquery.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

struct BuiltinProcedure {
  absl::string_view name;
  absl::string_view query;
  size_t ignored_arguments_max = 0;
  bool yields = true;
  bool makes_elements = false;  // that are not in the graph
};

// Null if there is none of that name.
const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name);

}  // namespace graphdb::cypher
