// The names that Java gives to time zones in the US locale, such as CEST and Pacific Time, and the
// zone ids that it accepts.
//
// Errors: kInvalidArgument without a Cypher error.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/graph/temporal.h"
#include "core/graph/time_zone.h"

namespace graphdb::cypher {

enum class ZoneSeason : uint8_t { kStandard, kDaylight, kGeneric };

// Each row has seven cells, separated by '|': the short name for each ZoneSeason, the long name for
// each, and the zones that have these names, separated by spaces. A name is read as the first zone
// of the first row that has it.
absl::Span<const absl::string_view> ZoneNameRows();

// The offset that a zone has around an instant when daylight saving time is not in effect.
int32_t StandardOffset(const graph::Zone& zone, int64_t epoch_seconds);

// The name of a value's zone at its instant, or for the whole year if `generic`. Unset for a fixed
// offset and for a zone without a name.
std::optional<std::string> ZoneDisplayName(const graph::Temporal& value, bool full, bool generic);

struct NamedZoneSeason {
  graph::Zone zone;
  ZoneSeason season = ZoneSeason::kGeneric;
};
// Removes the longest name from the start of `text`. If `preferred` has that name, it is the zone.
std::optional<NamedZoneSeason> TakeZoneDisplayName(absl::string_view& text,
                                                   const graph::Zone& preferred);

// Beside an offset or an IANA name, takes an empty name for UTC, an offset after GMT or UTC, and
// the three-letter ids of java.util.TimeZone, such as PST.
absl::StatusOr<graph::Zone> ParseJavaZone(absl::string_view name);

}  // namespace graphdb::cypher
