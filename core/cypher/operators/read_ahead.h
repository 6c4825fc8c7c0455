// ReadAhead: makes, in few calls, the reads that the body of a subquery will probably make for each
// of its rows. It passes all rows through the body's reading steps, and leaves out the writes.
//
// The answers stay in the statement's CachingTransaction and in its records. A wrong guess costs
// only time, and an error that a row causes comes up again when that row runs.
//
// One thread at a time.
#pragma once

#include "core/cypher/operators/body_rows.h"

namespace graphdb::cypher {

// Requires SubqueryNode::numbers_rows. It fails only if the transaction or the statement must end.
Task<absl::Status> ReadAhead(ExecutionContext& context, const SubqueryNode& plan, OuterRows outer);

}  // namespace graphdb::cypher
