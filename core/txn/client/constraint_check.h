// Checks a transaction's writes against the constraints before it commits (rules X5 and X7).
//
// Deterministic thread only.
#pragma once

#include "core/txn/client/unique_keys.h"

namespace graphdb::txn {

// kFailedPrecondition for a violation. It adds the writes of unique keys. `transaction` owns the
// other two, and answers the searches for values that have no keys.
Task<absl::Status> CheckConstraints(GraphTransaction& transaction, TransactionView& view,
                                    UniqueKeys& keys);

}  // namespace graphdb::txn
