// The procedure that runs the SEARCH of a MATCH. It is in no table, so only the binder can call it.
//
// Pure function; thread-safe.
#pragma once

#include "core/cypher/library/builtin_procedures.h"

namespace graphdb::cypher {

// Each term of its filter is a list of a property, an operator and a value. The operator is a
// comparison, "IN", or "IS NULL", whose value says whether the property must be missing.
const BuiltinProcedure& SearchProcedure();

}  // namespace graphdb::cypher
