// The limits on a value that an expression builds, and the account of the memory that such values
// take until an operator charges them (EvalContext::building).
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

// Refuses a list or map that is nested too deep, or too large, to be walked. It must be called for
// each one that is built from others.
absl::Status CheckValue(const Datum& value, const EvalContext& context);

// The error of a '+' that exceeds list_items_max.
absl::Status TooLongAList();

// Each counts one part of a list or map that is being built, so that the whole is refused before it
// has taken its memory. `bytes` is the size of the parts so far.
absl::Status CountItem(const Datum& item, EvalContext& context, size_t* bytes);
absl::Status CountEntry(const Datum& value, EvalContext& context, size_t* bytes);

// In both, `before` is what EvalContext::building was before `value` was computed.

// Reserves what a new value takes without its items, unless that has been done.
absl::Status ReserveRest(const Datum& value, size_t before, EvalContext& context);
// Gives back the memory of intermediate values.
inline void KeepOnly(const Datum& value, size_t before, EvalContext& context) {
  if (context.building == before) return;
  context.building = std::min(context.building, before + value.MemoryBytes());
}

}  // namespace graphdb::cypher
