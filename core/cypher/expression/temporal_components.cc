// ComponentOf: what `value.name` gives for a temporal value or a point.
#include <optional>
#include <string>

#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/value/error.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

using graph::Temporal;
using Number = std::optional<absl::int128>;

Number OfDate(graph::Day day, const std::string& name) {
  if (name == "year") return day.year();
  if (name == "quarter") return graph::Quarter(day);
  if (name == "month") return day.month();
  if (name == "week") return graph::Week(day);
  if (name == "weekyear") return graph::WeekYear(day);
  if (name == "day") return day.day();
  if (name == "ordinalday") return absl::GetYearDay(day);
  if (name == "weekday" || name == "dayofweek") return graph::DayOfWeek(day);
  if (name == "quarterday" || name == "dayofquarter") return day - graph::FirstOfQuarter(day) + 1;
  return std::nullopt;
}

Number OfTime(const Temporal& value, const std::string& name) {
  if (name == "hour") return value.seconds / 3600;
  if (name == "minute") return value.seconds / 60 % 60;
  if (name == "second") return value.seconds % 60;
  if (name == "millisecond") return value.nanos / 1'000'000;
  if (name == "microsecond") return value.nanos / 1000;
  if (name == "nanosecond") return value.nanos;
  if (!HasZone(value.kind)) return std::nullopt;
  if (name == "offsetminutes") return value.offset / 60;
  if (name == "offsetseconds") return value.offset;
  if (!HasDate(value.kind)) return std::nullopt;
  if (name == "epochseconds") return value.epoch_seconds();
  if (name != "epochmillis") return std::nullopt;
  return absl::int128(value.epoch_seconds()) * 1000 + value.nanos / 1'000'000;
}

Number OfDuration(const Temporal& value, const std::string& name) {
  const absl::int128 seconds = value.seconds;
  if (name == "years") return value.months / 12;
  if (name == "quarters") return value.months / 3;
  if (name == "months") return value.months;
  if (name == "weeks") return value.days / 7;
  if (name == "days") return value.days;
  if (name == "hours") return seconds / 3600;
  if (name == "minutes") return seconds / 60;
  if (name == "seconds") return seconds;
  if (name == "milliseconds") return seconds * 1000 + value.nanos / 1'000'000;
  if (name == "microseconds") return seconds * 1'000'000 + value.nanos / 1000;
  if (name == "nanoseconds") return seconds * graph::kNanosPerSecond + value.nanos;
  if (name == "quartersofyear") return value.months / 3 % 4;
  if (name == "monthsofquarter") return value.months % 3;
  if (name == "monthsofyear") return value.months % 12;
  if (name == "daysofweek") return value.days % 7;
  if (name == "minutesofhour") return seconds / 60 % 60;
  if (name == "secondsofminute") return seconds % 60;
  if (name == "millisecondsofsecond") return value.nanos / 1'000'000;
  if (name == "microsecondsofsecond") return value.nanos / 1000;
  if (name == "nanosecondsofsecond") return value.nanos;
  return std::nullopt;
}

std::optional<Datum> OfPoint(const graph::Point& point, const std::string& name) {
  const bool geographic = point.is_geographic();
  if (name == "x" || (geographic && name == "longitude")) return Datum::Float(point.x);
  if (name == "y" || (geographic && name == "latitude")) return Datum::Float(point.y);
  if (point.is_3d() && (name == "z" || (geographic && name == "height"))) {
    return Datum::Float(point.z);
  }
  if (name == "srid") return Datum::Integer(point.srid);
  if (name == "crs") return Datum::String(std::string(graph::CrsName(point)));
  return std::nullopt;
}

absl::Status NoComponent(absl::string_view kind, absl::string_view name) {
  return RuntimeError("ArgumentError", "InvalidArgumentValue",
                      absl::StrCat("a ", kind, " has no component '", name, "'"));
}

}  // namespace

absl::StatusOr<Datum> ComponentOf(const Datum& value, absl::string_view name) {
  const std::string key = absl::AsciiStrToLower(name);
  if (value.is_point()) {
    if (std::optional<Datum> component = OfPoint(value.point(), key)) return *component;
    return NoComponent(absl::StrCat(graph::CrsName(value.point()), " point"), name);
  }
  const Temporal& temporal = value.temporal();
  if (HasZone(temporal.kind) && (key == "timezone" || key == "offset")) {
    const bool named = key == "timezone" && !temporal.zone.empty();
    return Datum::String(named ? temporal.zone : graph::OffsetText(temporal.offset));
  }
  Number number;
  if (temporal.is_duration()) number = OfDuration(temporal, key);
  if (HasDate(temporal.kind)) number = OfDate(temporal.date(), key);
  if (HasTime(temporal.kind) && !number.has_value()) number = OfTime(temporal, key);
  if (!number.has_value()) {
    return WithNeo4jCode(NoComponent(TemporalKindName(temporal.kind), name), kNeo4jTypeError);
  }
  if (*number < INT64_MIN || *number > INT64_MAX) {
    return RuntimeError("ArithmeticError", "IntegerOverflow",
                        absl::StrCat("the component '", name, "' needs more than 64 bits"));
  }
  return Datum::Integer(static_cast<int64_t>(*number));
}

}  // namespace graphdb::cypher
