// What coll.* and apoc.coll.* share.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {

// The first occurrence of each item.
Result Distinct(EvalContext& context, const DatumList& items);
// In the order of ORDER BY.
Result Sorted(EvalContext& context, DatumList items);
// Appends the items, and in place of a list its items, down to so many levels.
void AppendFlat(const DatumList& items, uint32_t levels, DatumList& flat);

}  // namespace graphdb::cypher::library
