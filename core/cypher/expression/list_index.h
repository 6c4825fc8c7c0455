// ListContains: `item IN list`. A long list that is searched repeatedly gets a hash index, which
// also follows a list that grows.
//
// Uses only the EvalContext that it is given.
#pragma once

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

// True if an item of the list equals `item`, else unknown if that is unknown for some item.
absl::StatusOr<Ternary> ListContains(const Datum& list, const Datum& item, EvalContext& context);

}  // namespace graphdb::cypher
