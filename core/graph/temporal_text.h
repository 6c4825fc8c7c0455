// Temporal values as ISO 8601 text.
//
// Invariant: ParseStoredTemporal(value.kind, TemporalText(value)) gives `value` back.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/temporal.h"
#include "core/graph/time_zone.h"

namespace graphdb::graph {

std::string TemporalText(const Temporal& value);
std::string OffsetText(int32_t offset);  // Z, +01:00 or -02:05:59

// Takes the basic and the extended forms of calendar, week, quarter and ordinal dates. Without a
// zone, the value is in `default_zone`. An offset must agree with a zone that is named as well.
absl::StatusOr<Temporal> ParseTemporal(TemporalKind kind, absl::string_view text,
                                       const Zone& default_zone = {});
// Keeps an offset beside a named zone, whatever the time zone database says today.
absl::StatusOr<Temporal> ParseStoredTemporal(TemporalKind kind, absl::string_view text);

// An offset or a name.
absl::StatusOr<Zone> ParseZone(absl::string_view text);

}  // namespace graphdb::graph
