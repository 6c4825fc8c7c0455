// Reads dates and times in the patterns of temporal_pattern.h.
//
// Errors: kInvalidArgument without a Cypher error; AsArgumentError adds one.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/library/temporal_format.h"
#include "core/cypher/library/temporal_pattern.h"
#include "core/graph/temporal.h"
#include "core/graph/time_zone.h"

namespace graphdb::cypher {

struct ScannedTemporal {
  graph::Temporal value;  // a kDateTime whose range has not been checked
  TemporalParts given;
};

// What the text leaves out is that of 1970-01-01T00:00 in `zone`. Text after the end of the pattern
// is ignored, unless the pattern is strict. In the dialect kSimpleDate, a field that is out of
// range carries over, and a year of two digits lies at most 80 years before `unix_ms` and less than
// 20 after it.
absl::StatusOr<ScannedTemporal> ScanTemporal(absl::string_view text, const TemporalPattern& pattern,
                                             const graph::Zone& zone, int64_t unix_ms);

}  // namespace graphdb::cypher
