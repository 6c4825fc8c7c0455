// The built-in procedures. Most are queries, which CALL plans like subqueries.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace graphdb::cypher {

// An argument or a result.
struct BuiltinField {
  absl::string_view name;
  absl::string_view type;                // as SHOW PROCEDURES shows it
  absl::string_view default_value = {};  // of an argument that may be left out
};

struct BuiltinProcedure {
  absl::string_view name;
  absl::string_view description;
  absl::Span<const BuiltinField> arguments = {};
  absl::Span<const BuiltinField> results = {};  // the columns of `query`
  absl::string_view query = {};                 // empty: it waits for indexes
  bool of_graph = false;        // on the database `system` it does nothing and yields no rows
  bool makes_elements = false;  // that are not in the graph
};

// Sorted by name.
absl::Span<const BuiltinProcedure> BuiltinProcedures();
// Null if there is none of that name.
const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name);

}  // namespace graphdb::cypher
