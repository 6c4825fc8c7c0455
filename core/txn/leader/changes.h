// Tests whether data that a transaction has read has changed (rules T10 and T11).
//
// Deterministic thread only.
#pragma once

#include "core/shard/node_filter.h"
#include "core/shard/validation.h"
#include "core/txn/leader/local_replica.h"

namespace graphdb::txn {

// True only if the applied state shows that the data is the same now as at `since`. Of a search, it
// does not compare the versions in between.
bool IsUnchanged(const LocalReplica& replica, Timestamp since, const shard::Touched& touched,
                 const shard::NodeFilters& filters);

}  // namespace graphdb::txn
