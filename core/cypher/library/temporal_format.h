// Writes temporal values in the patterns of temporal_pattern.h.
//
// Errors: kInvalidArgument without a Cypher error; AsArgumentError adds one.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/cypher/library/temporal_pattern.h"
#include "core/graph/temporal.h"

namespace graphdb::cypher {

// The fields that a value really has. An optional section that needs another one is left out.
struct TemporalParts {
  bool date = true;
  bool time = true;
  bool zone = true;  // an offset or a name
  bool zone_name = true;
};

// Requires a value that is not a duration.
absl::StatusOr<std::string> FormatTemporal(const graph::Temporal& value,
                                           const TemporalPattern& pattern,
                                           TemporalParts given = {});
// Requires a pattern of the dialect kDuration.
std::string FormatDuration(const graph::Temporal& duration, const TemporalPattern& pattern);

}  // namespace graphdb::cypher
