// The buggify site that IN TRANSACTIONS and the procedures of apoc.periodic share.
//
// One thread at a time.
#pragma once

#include "core/base/buggify.h"

namespace graphdb::cypher {

// Whether a batch that has finished its work must run again, as if it had lost a conflict.
inline bool BatchLosesConflict() { return GRAPHDB_BUGGIFY("query.batch_conflicts"); }

}  // namespace graphdb::cypher
