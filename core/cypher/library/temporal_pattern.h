// Temporal values as text in the patterns of Java's DateTimeFormatter, such as "yyyy-MM-dd HH:mm",
// and in the named formats of APOC, such as "iso_date". Names of months and days are English.
//
// Errors: kInvalidArgument without a Cypher error; AsArgumentError adds one.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/temporal.h"
#include "core/graph/time_zone.h"

namespace graphdb::cypher {

// Requires a value that is not a duration.
absl::StatusOr<std::string> FormatTemporal(const graph::Temporal& value, absl::string_view format);
// Returns a date and time with a zone. What the text leaves out is that of 1970-01-01T00:00 in
// `zone`. Text after the end of the format is ignored.
absl::StatusOr<graph::Temporal> ParseFormatted(absl::string_view text, absl::string_view format,
                                               const graph::Zone& zone);
// Also takes an empty name for UTC, and an offset after GMT or UTC.
absl::StatusOr<graph::Zone> ParseJavaZone(absl::string_view name);

}  // namespace graphdb::cypher
