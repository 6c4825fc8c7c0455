// Decides whether rows may pass through the body of a subquery together, step by step
// (body_rows.h).
//
// Each step treats its rows in their order, and sees its own writes for the earlier ones. So the
// only change is that a step runs for a later row before the following steps have run for an
// earlier one. No row can observe that if no step writes what another step reads or writes (rule
// Q3).
//
// Pure function; thread-safe.
#pragma once

#include "core/cypher/operators/body_rows.h"

namespace graphdb::cypher {

// The rows and the parameters tell which variables can hold nodes or relationships. It returns
// false for a body with a step that it does not know, or that would read the graph for each row.
bool CanRunTogether(const SubqueryNode& plan, OuterRows outer, const DatumMap& parameters);

}  // namespace graphdb::cypher
