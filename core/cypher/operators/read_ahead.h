// ReadAhead: makes, in few calls, the reads that the body of a subquery or a FOREACH will probably
// make for each of its rows. It passes all rows through the body's reading steps, and leaves out
// the writes.
//
// The answers stay in the statement's CachingTransaction and in its records. A wrong guess costs
// only time, and an error that a row causes comes up again when that row runs.
//
// One thread at a time.
#pragma once

#include <span>

#include "core/cypher/operators/body_rows.h"

namespace graphdb::cypher {

// Requires SubqueryNode::numbers_rows. It fails only if the transaction or the statement must end.
Task<absl::Status> ReadAhead(ExecutionContext& context, const SubqueryNode& plan, OuterRows outer);
// Likewise for the next SharingRowsMax() runs of a FOREACH with numbers_rows. `items` are those
// that are left of the first outer row.
Task<absl::Status> ReadAhead(ExecutionContext& context, const ForeachNode& plan, OuterRows outer,
                             std::span<const Datum> items);

}  // namespace graphdb::cypher
