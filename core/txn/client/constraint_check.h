// Checks a transaction's writes against the constraints before it commits (rules X5 and X7), and
// those of one step of an explicit transaction against the uniqueness constraints.
//
// Deterministic thread only.
#pragma once

#include "core/txn/client/unique_keys.h"

namespace graphdb::txn {

// kFailedPrecondition for a violation. It adds the writes of unique keys. `transaction` owns the
// other two, and answers the searches for values that have no keys.
Task<absl::Status> CheckConstraints(GraphTransaction& transaction, TransactionView& view,
                                    UniqueKeys& keys);

// kFailedPrecondition if a write since the savepoint has given an element the unique value of
// another. It writes nothing, and its searches join the read set.
Task<absl::Status> CheckUniquenessOfStep(GraphTransaction& transaction, TransactionView& view,
                                         UniqueKeys& keys);

}  // namespace graphdb::txn
