// Analyze: gives every name of a statement its meaning, or says why it has none.
//
// It resolves variables to slots, checks kinds, scopes and the rules of
// aggregation, expands `*`, and rewrites projections into what the planner
// needs (ProjectionClause's second half). A row of a query part has one slot
// per variable; WITH and RETURN start a new row layout whose first slots are
// the projected columns.
//
// Errors: compile-time errors with the TCK's types and details, position as
// offset (RenderError makes line and column of it).
//
// Pure function; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cypher/api/advice.h"
#include "core/cypher/api/procedures.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/value/limits.h"
#include "core/graph/read_scope.h"

namespace graphdb::cypher {

struct Analysis {
  std::vector<int> layout_widths;  // slots per layout id
  std::vector<std::string> columns;
  bool writes = false;       // it needs the right to write, as does every statement in batches
  bool has_updates = false;  // a clause or a procedure of it may change something
  bool inner_transactions = false;
  // The patterns that are matched and the procedures that may read the graph, counted in the order
  // of the text.
  int graph_reads = 0;
  bool reads_files = false;
  // As the methods of Plan with these names.
  bool is_system = false;
  bool changes_schema = false;
  bool needs_admin = false;
  bool uses_graph = false;
  bool is_repeatable = true;
  bool makes_elements = false;
  bool calls_builtin = false;
  // What it reads does not depend on chance, on the time or on the order of rows, except for the
  // nodes that a final SKIP or LIMIT lets it return.
  bool reads_repeat = true;
  graph::ReadScope scope;  // as in ScopeFinder
  Advice advice;
};

absl::StatusOr<Analysis> Analyze(Statement& statement, const Limits& limits,
                                 const ProcedureRegistry* procedures);

}  // namespace graphdb::cypher
