#include "core/graph/time_zone.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/graph/calendar.h"

namespace graphdb::graph {
namespace {

// Sorted. Only these names reach Abseil, which would open any other name as a file and remember
// each failure.
constexpr absl::string_view kZoneNames[] = {
#include "core/graph/zone_names.inc"
};

// No zone has this offset, so it prefers neither of two times.
constexpr int32_t kNoOffset = kOffsetSecondsMax;

std::optional<absl::TimeZone> RulesOf(const std::string& name) {
  absl::TimeZone rules;
  const bool listed =
      std::binary_search(std::begin(kZoneNames), std::end(kZoneNames), absl::string_view(name));
  if (!listed || !absl::LoadTimeZone(name, &rules)) return std::nullopt;
  return rules;
}

}  // namespace

absl::StatusOr<Zone> NamedZone(absl::string_view name) {
  constexpr size_t kShownBytes = 64;
  Zone zone{kNoOffset, absl::StrReplaceAll(name.substr(0, kShownBytes), {{" ", "_"}})};
  if (RulesOf(zone.name).has_value()) return zone;
  return absl::InvalidArgumentError(
      absl::StrCat("unknown time zone '", absl::CHexEscape(name.substr(0, kShownBytes)),
                   "'; expected a name such as Europe/Stockholm or an offset such as +01:00"));
}

Zone ZoneLentBy(const Temporal& value) {
  return RulesOf(value.zone).has_value() ? Zone{kNoOffset, value.zone} : ZoneOf(value);
}

Temporal AtInstant(int64_t epoch_seconds, int32_t nanos, const Zone& zone) {
  // Far beyond any valid year, and safe to add an offset to.
  epoch_seconds = std::clamp(epoch_seconds, INT64_MIN / 2, INT64_MAX / 2);
  Temporal out{.kind = TemporalKind::kDateTime, .nanos = nanos, .offset = zone.offset};
  out.zone = zone.name;
  if (const std::optional<absl::TimeZone> rules = RulesOf(zone.name)) {
    out.offset = rules->At(absl::FromUnixSeconds(epoch_seconds)).offset;
  }
  const int64_t local = epoch_seconds + out.offset;
  out.days = FloorDivide(local, kSecondsPerDay);
  out.seconds = local - out.days * kSecondsPerDay;
  return out;
}

Temporal AtLocalTime(const Temporal& local, const Zone& zone) {
  int64_t instant = local.local_seconds() - zone.offset;
  if (const std::optional<absl::TimeZone> rules = RulesOf(zone.name)) {
    const absl::TimeZone::TimeInfo info =
        rules->At(absl::CivilSecond(local.date()) + local.seconds);
    const bool second_time = info.kind == absl::TimeZone::TimeInfo::REPEATED &&
                             absl::ToUnixSeconds(info.post) == instant;
    if (!second_time) instant = absl::ToUnixSeconds(info.pre);
  }
  return AtInstant(instant, local.nanos, zone);
}

}  // namespace graphdb::graph
