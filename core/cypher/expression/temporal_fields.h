// Temporal values from named fields, and their components by name. Names ignore case.
//
// Errors: kInvalidArgument. AsArgumentError adds a Cypher error to those that have none.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/value/datum.h"
#include "core/graph/temporal.h"
#include "core/graph/time_zone.h"

namespace graphdb::cypher {

absl::Status AsArgumentError(const absl::Status& status);
absl::StatusOr<Datum> TemporalResult(absl::StatusOr<graph::Temporal> value);

// `unix_ms` is the present. A named zone gives a time without a date its present offset.
graph::Temporal Now(graph::TemporalKind kind, int64_t unix_ms, const graph::Zone& zone);
absl::StatusOr<graph::Temporal> BuildTemporal(graph::TemporalKind kind, const DatumMap& fields,
                                              int64_t unix_ms);
absl::StatusOr<graph::Temporal> BuildDuration(const DatumMap& fields);
// Sets everything below `unit` to its first value, and then applies `fields`.
absl::StatusOr<graph::Temporal> Truncate(graph::TemporalKind kind, absl::string_view unit,
                                         const graph::Temporal& value, const DatumMap& fields,
                                         int64_t unix_ms);

// Of a temporal value or a point (temporal_components.cc). This one returns a Cypher error.
absl::StatusOr<Datum> ComponentOf(const Datum& value, absl::string_view name);

}  // namespace graphdb::cypher
