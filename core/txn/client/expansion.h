// Reads the relationships of a set of nodes.
//
// Deterministic thread only.
#pragma once

#include "core/txn/client/transaction_view.h"

namespace graphdb::txn {

// As GraphTransaction::Expand.
AsyncOr<bool> ExpandIn(TransactionView& view, ExpandSpec spec, RelationshipSink sink);
// Adds to the read set what an expansion of these lists would.
Task<absl::Status> NoteLists(TransactionView& view, Visited::Lists lists);

}  // namespace graphdb::txn
