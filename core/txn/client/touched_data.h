// What a transaction has touched, in the forms that reservations (rule T10) and a move to a later
// timestamp (rule T11) need. A *step* is what it has done since the savepoint.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "core/txn/client/reservation.h"
#include "core/txn/client/transaction_view.h"

namespace graphdb::txn {

Footprints FootprintsOf(const TransactionView& view);
Footprints FootprintsOfStep(TransactionView& view);
// Some of the existing keys that the step writes, and the unique keys that it has found free.
std::vector<std::string> KeysOfStep(TransactionView& view);
// They ask whether all of it is the same at `to` as in the snapshot.
ShardRequests RefreshRequests(const TransactionView& view, Timestamp to);

}  // namespace graphdb::txn
