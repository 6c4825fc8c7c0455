// Arithmetic on dates and times. No argument is a duration unless its name says so.
//
// Errors: kInvalidArgument if a result is out of range.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/status/statusor.h"
#include "core/graph/temporal.h"

namespace graphdb::graph {

// Keeps the fields that `kind` has.
Temporal Narrow(Temporal value, TemporalKind kind);

// Months and days move the local date, and the rest is elapsed time. A date ignores less than a
// whole day, and a time wraps around at midnight.
absl::StatusOr<Temporal> AddDuration(const Temporal& value, const Temporal& duration);

enum class BetweenUnit : uint8_t { kAll, kMonths, kDays, kSeconds };

// A value without a date or a zone takes that of the other, and a date stands for its midnight.
absl::StatusOr<Temporal> DurationBetween(const Temporal& from, const Temporal& to,
                                         BetweenUnit unit);

}  // namespace graphdb::graph
