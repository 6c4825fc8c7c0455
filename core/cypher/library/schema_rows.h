// The rows of SHOW INDEXES and SHOW CONSTRAINTS, by the names of their columns.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "core/cypher/api/system_commands.h"
#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

// Such as "RANGE". Requires a definition that has an index.
std::string IndexTypeOf(const graph::IndexDefinition& index);
// Such as "NODE_KEY". Requires a constraint.
std::string ConstraintTypeOf(const graph::IndexDefinition& constraint);

DatumMap IndexRow(const IndexInfo& info);
DatumMap ConstraintRow(const IndexInfo& info);

}  // namespace graphdb::cypher
