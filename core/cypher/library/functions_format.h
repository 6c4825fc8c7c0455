// The temporal functions with a pattern, such as date('04/03/2020', 'dd/MM/yyyy').
//
// Pure function; thread-safe.
#pragma once

#include "absl/status/statusor.h"
#include "core/cypher/value/datum.h"
#include "core/graph/temporal.h"

namespace graphdb::cypher {

// Requires arguments that are not null.
absl::StatusOr<Datum> ParseWithPattern(graph::TemporalKind kind, const Datum& text,
                                       const Datum& format);

}  // namespace graphdb::cypher
