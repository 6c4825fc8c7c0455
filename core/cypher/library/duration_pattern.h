// Durations in the patterns of format() and duration(), such as "H'h' m'min'".
//
// The months, the days and the time of a duration do not convert into each other. Within each, a
// letter gives what the larger units in the pattern leave over, so 90 minutes are "90" in the
// pattern "m", and "1:30" in "H:m".
//
// Pure functions; thread-safe. They require a strict pattern of the dialect kDuration.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/library/temporal_pattern.h"
#include "core/graph/temporal.h"

namespace graphdb::cypher {

std::string FormatInUnits(const graph::Temporal& duration, const TemporalPattern& pattern);
// Fails with kInvalidArgument, without a Cypher error.
absl::StatusOr<graph::Temporal> ScanInUnits(absl::string_view text, const TemporalPattern& pattern);

}  // namespace graphdb::cypher
