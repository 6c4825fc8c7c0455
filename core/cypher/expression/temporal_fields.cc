#include "core/cypher/expression/temporal_fields.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/error.h"
#include "core/graph/calendar.h"
#include "core/graph/duration.h"
#include "core/graph/temporal_math.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

using graph::CheckField;
using graph::Day;
using graph::Temporal;
using graph::Zone;
using Kind = graph::TemporalKind;
using Field = std::optional<int64_t>;

template <typename... Parts>
absl::Status Invalid(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

// A temporal value of another type is needed, which Neo4j reports as a TypeError.
absl::Status LacksUnit(const std::string& message) {
  return WithNeo4jCode(AsArgumentError(Invalid(message)), kNeo4jTypeError);
}

struct Fields {
  Field year, month, day, week, day_of_week, quarter, day_of_quarter, ordinal_day;
  Field hour, minute, second, millisecond, microsecond, nanosecond;
  Field epoch_seconds, epoch_millis;
  std::optional<Zone> zone;
  std::optional<Temporal> date;  // the values that the other fields modify
  std::optional<Temporal> time;
};

struct NumberField {
  absl::string_view name;
  Field Fields::* member;
  bool (*applies)(Kind);
};
constexpr bool IsDateTime(Kind kind) { return kind == Kind::kDateTime; }
constexpr NumberField kNumberFields[] = {
    {"year", &Fields::year, graph::HasDate},
    {"month", &Fields::month, graph::HasDate},
    {"day", &Fields::day, graph::HasDate},
    {"week", &Fields::week, graph::HasDate},
    {"dayofweek", &Fields::day_of_week, graph::HasDate},
    {"quarter", &Fields::quarter, graph::HasDate},
    {"dayofquarter", &Fields::day_of_quarter, graph::HasDate},
    {"ordinalday", &Fields::ordinal_day, graph::HasDate},
    {"hour", &Fields::hour, graph::HasTime},
    {"minute", &Fields::minute, graph::HasTime},
    {"second", &Fields::second, graph::HasTime},
    {"millisecond", &Fields::millisecond, graph::HasTime},
    {"microsecond", &Fields::microsecond, graph::HasTime},
    {"nanosecond", &Fields::nanosecond, graph::HasTime},
    {"epochseconds", &Fields::epoch_seconds, IsDateTime},
    {"epochmillis", &Fields::epoch_millis, IsDateTime},
};

absl::Status Select(const Datum& value, bool (*has)(Kind), absl::string_view part,
                    std::optional<Temporal>* selected) {
  if (!value.is_temporal() || !has(value.temporal().kind)) {
    const std::string message =
        absl::StrCat("expected a value with a ", part, ", got ", value.ToString().substr(0, 80));
    return value.is_temporal() && !value.is_duration() ? LacksUnit(message) : Invalid(message);
  }
  if (selected->has_value()) return Invalid("datetime cannot be combined with ", part);
  *selected = value.temporal();
  return absl::OkStatus();
}

absl::Status ReadField(Kind kind, const std::string& key, const Datum& value, Fields* fields) {
  const std::string name = absl::AsciiStrToLower(key);
  for (const NumberField& field : kNumberFields) {
    if (field.name != name || !field.applies(kind)) continue;
    if (value.is_null() && field.member != &Fields::year && field.applies != IsDateTime) {
      fields->*field.member = field.applies == graph::HasDate ? 1 : 0;
      return absl::OkStatus();
    }
    if (!value.is_integer()) {
      return Invalid(key, " must be an integer, not ", WithArticle(value.kind()));
    }
    fields->*field.member = value.integer();
    return absl::OkStatus();
  }
  if (name == "timezone") {
    if (!value.is_string()) return Invalid("timezone must be a string");
    GRAPHDB_ASSIGN_OR_RETURN(fields->zone, graph::ParseZone(value.string()));
    return absl::OkStatus();
  }
  const bool date = (name == "date" || name == "datetime") && HasDate(kind);
  const bool time = (name == "time" || name == "datetime") && HasTime(kind);
  if (!date && !time) return Invalid(TemporalKindName(kind), "() has no field '", key, "'");
  if (date) GRAPHDB_RETURN_IF_ERROR(Select(value, graph::HasDate, "date", &fields->date));
  return time ? Select(value, graph::HasTime, "time", &fields->time) : absl::OkStatus();
}

absl::StatusOr<Fields> ReadFields(Kind kind, const DatumMap& map) {
  Fields fields;
  for (const auto& [key, value] : map)
    GRAPHDB_RETURN_IF_ERROR(ReadField(kind, key, value, &fields));
  return fields;
}

// From the largest unit to the smallest, no field may follow a missing one.
absl::Status CheckNoGap(std::initializer_list<std::pair<absl::string_view, bool>> given) {
  absl::string_view missing;
  for (const auto& [name, present] : given) {
    if (present && !missing.empty()) return Invalid(name, " cannot be given without ", missing);
    if (!present && missing.empty()) missing = name;
  }
  return absl::OkStatus();
}

bool HasFraction(const Fields& f) { return f.millisecond || f.microsecond || f.nanosecond; }

absl::Status CheckComplete(Kind kind, const Fields& f) {
  if (HasDate(kind) && !f.date) {
    if (!f.year) return Invalid("year must be given");
    const bool has_day = f.day || f.day_of_week || f.day_of_quarter || f.ordinal_day;
    GRAPHDB_RETURN_IF_ERROR(CheckNoGap({{"month", !!f.month}, {"day", !!f.day}}));
    GRAPHDB_RETURN_IF_ERROR(CheckNoGap({{"week", !!f.week}, {"dayOfWeek", !!f.day_of_week}}));
    GRAPHDB_RETURN_IF_ERROR(
        CheckNoGap({{"quarter", !!f.quarter}, {"dayOfQuarter", !!f.day_of_quarter}}));
    GRAPHDB_RETURN_IF_ERROR(CheckNoGap({{"day", has_day}, {"a time", f.hour || f.time}}));
  }
  if (!HasTime(kind) || f.time) return absl::OkStatus();
  if (!HasDate(kind) && !f.hour) return Invalid("hour must be given");
  return CheckNoGap({{"hour", !!f.hour},
                     {"minute", !!f.minute},
                     {"second", !!f.second},
                     {"a fraction of a second", HasFraction(f)}});
}

absl::StatusOr<Day> DayOf(const Fields& f) {
  const bool by_week = f.week || f.day_of_week;
  const bool by_quarter = f.quarter || f.day_of_quarter;
  const std::initializer_list<bool> ways = {by_week, by_quarter, f.month || f.day, !!f.ordinal_day};
  if (std::count(ways.begin(), ways.end(), true) > 1) {
    return Invalid("a date is given by only one of month, week, quarter and ordinalDay");
  }
  const Day base = f.date ? f.date->date() : Day(2001, 1, 1);  // a Monday
  if (by_week) {
    return graph::WeekDay(f.year.value_or(graph::WeekYear(base)),
                          f.week.value_or(graph::Week(base)),
                          f.day_of_week.value_or(graph::DayOfWeek(base)));
  }
  const int64_t year = f.year.value_or(base.year());
  if (f.ordinal_day) return graph::OrdinalDay(year, *f.ordinal_day);
  const int64_t quarter = f.quarter.value_or(graph::Quarter(base));
  if (f.day_of_quarter) return graph::QuarterDay(year, quarter, *f.day_of_quarter);
  GRAPHDB_RETURN_IF_ERROR(CheckField("quarter", quarter, 1, 4));
  const int64_t month = f.month.value_or(base.month() + 3 * (quarter - graph::Quarter(base)));
  GRAPHDB_ASSIGN_OR_RETURN(const Day day, graph::CalendarDay(year, month, f.day.value_or(1)));
  if (f.day) return day;
  return graph::AddMonths(base, absl::CivilMonth(day) - absl::CivilMonth(base));
}

// A smaller unit counts within the next larger one that is given.
absl::StatusOr<int32_t> NanosOf(const Fields& f) {
  const int64_t millis = f.millisecond.value_or(0);
  const int64_t micros = f.microsecond.value_or(0);
  const int64_t nanos = f.nanosecond.value_or(0);
  GRAPHDB_RETURN_IF_ERROR(CheckField("millisecond", millis, 0, 999));
  GRAPHDB_RETURN_IF_ERROR(CheckField("microsecond", micros, 0, f.millisecond ? 999 : 999'999));
  const int64_t last = f.microsecond ? 999 : f.millisecond ? 999'999 : 999'999'999;
  GRAPHDB_RETURN_IF_ERROR(CheckField("nanosecond", nanos, 0, last));
  return static_cast<int32_t>((millis * 1000 + micros) * 1000 + nanos);
}

absl::Status SetTime(const Fields& f, Temporal* value) {
  const Temporal base = f.time.value_or(Temporal());
  const int64_t hour = f.hour.value_or(base.seconds / 3600);
  const int64_t minute = f.minute.value_or(base.seconds / 60 % 60);
  const int64_t second = f.second.value_or(base.seconds % 60);
  GRAPHDB_RETURN_IF_ERROR(CheckField("hour", hour, 0, 23));
  GRAPHDB_RETURN_IF_ERROR(CheckField("minute", minute, 0, 59));
  GRAPHDB_RETURN_IF_ERROR(CheckField("second", second, 0, 59));
  value->seconds = hour * 3600 + minute * 60 + second;
  value->nanos = base.nanos;
  if (HasFraction(f)) {
    GRAPHDB_ASSIGN_OR_RETURN(value->nanos, NanosOf(f));
  }
  return absl::OkStatus();
}

// The zone of f.time, with its offset at that time of day on the new date. That offset decides a
// repeated hour. The former offset counts only if the date is derived from the same value.
Zone ZoneOnDay(const Fields& f, Kind kind, int64_t days) {
  Temporal moved = Narrow(*f.time, kind);
  if (moved.zone.empty()) return graph::ZoneOf(moved);
  const Zone zone = f.date == f.time ? graph::ZoneOf(moved) : graph::ZoneLentBy(moved);
  moved.days = days;
  return graph::ZoneOf(graph::AtLocalTime(moved, zone));
}

// `converts`: a time that has a zone keeps its instant in the given zone, not its clock reading.
absl::StatusOr<Temporal> Compose(Kind kind, const Fields& f, int64_t unix_ms, bool converts) {
  Temporal value{.kind = kind};
  if (HasDate(kind)) {
    GRAPHDB_ASSIGN_OR_RETURN(const Day day, DayOf(f));
    value.days = graph::DaysSinceEpoch(day);
  }
  if (HasTime(kind)) GRAPHDB_RETURN_IF_ERROR(SetTime(f, &value));
  if (f.zone && !HasZone(kind)) return Invalid("a ", TemporalKindName(kind), " has no timezone");
  if (HasZone(kind)) {
    std::optional<Zone> own;
    if (f.time && HasZone(f.time->kind)) own = ZoneOnDay(f, kind, value.days);
    Zone zone = f.zone.value_or(own.value_or(Zone()));
    if (kind == Kind::kTime) zone = {Now(kind, unix_ms, zone).offset};
    value = graph::AtLocalTime(value, converts ? own.value_or(zone) : zone);
    value = Narrow(graph::AtInstant(value.epoch_seconds(), value.nanos, zone), kind);
  }
  GRAPHDB_RETURN_IF_ERROR(graph::CheckTemporal(value));
  return value;
}

// Unset if `unit` is no unit of dates.
std::optional<Day> TruncateDay(const std::string& unit, Day day) {
  const auto multiple = [day](int64_t years) {
    return Day(graph::FloorDivide(day.year(), years) * years);
  };
  if (unit == "millennium") return multiple(1000);
  if (unit == "century") return multiple(100);
  if (unit == "decade") return multiple(10);
  if (unit == "year") return multiple(1);
  if (unit == "weekyear") return day - ((graph::Week(day) - 1) * 7 + graph::DayOfWeek(day) - 1);
  if (unit == "quarter") return graph::FirstOfQuarter(day);
  if (unit == "month") return Day(absl::CivilMonth(day));
  if (unit == "week") return day - (graph::DayOfWeek(day) - 1);
  return unit == "day" ? std::optional(day) : std::nullopt;
}

struct NamedUnit {
  absl::string_view name;  // in the plural
  graph::DurationUnit unit;
};
constexpr NamedUnit kUnits[] = {
    {"years", graph::kYearUnit},
    {"quarters", {&graph::DurationSum::months, 3 * graph::kNanosPerMonth}},
    {"months", graph::kMonthUnit},
    {"weeks", graph::kWeekUnit},
    {"days", graph::kDayUnit},
    {"hours", graph::kHourUnit},
    {"minutes", graph::kMinuteUnit},
    {"seconds", graph::kSecondUnit},
    {"milliseconds", {&graph::DurationSum::time, 1'000'000}},
    {"microseconds", {&graph::DurationSum::time, 1000}},
    {"nanoseconds", {&graph::DurationSum::time, 1}},
};

const graph::DurationUnit* UnitNamed(absl::string_view plural) {
  for (const NamedUnit& unit : kUnits) {
    if (absl::EqualsIgnoreCase(unit.name, plural)) return &unit.unit;
  }
  return nullptr;
}

}  // namespace

absl::Status AsArgumentError(const absl::Status& status) {
  if (ErrorOf(status).has_value()) return status;
  return RuntimeError("ArgumentError", "InvalidArgumentValue", std::string(status.message()));
}

absl::StatusOr<Datum> TemporalResult(absl::StatusOr<Temporal> value) {
  const absl::Status valid = value.ok() ? graph::CheckTemporal(*value) : value.status();
  if (!valid.ok()) return AsArgumentError(valid);
  return Datum::OfTemporal(*std::move(value));
}

Temporal Now(Kind kind, int64_t unix_ms, const Zone& zone) {
  const auto nanos = static_cast<int32_t>((unix_ms % 1000 + 1000) % 1000 * 1'000'000);
  return Narrow(graph::AtInstant(graph::FloorDivide(unix_ms, 1000), nanos, zone), kind);
}

absl::StatusOr<Temporal> BuildTemporal(Kind kind, const DatumMap& fields, int64_t unix_ms) {
  GRAPHDB_ASSIGN_OR_RETURN(Fields f, ReadFields(kind, fields));
  if (f.zone && fields.size() == 1) return Now(kind, unix_ms, *f.zone);
  if (f.epoch_seconds || f.epoch_millis) {
    if (f.date || f.time || f.year || (f.epoch_seconds && f.epoch_millis)) {
      return Invalid("epochSeconds and epochMillis cannot be combined with another date");
    }
    const Zone zone = f.zone.value_or(Zone());
    f.time = f.epoch_millis ? Now(kind, *f.epoch_millis, zone)
                            : graph::AtInstant(*f.epoch_seconds, 0, zone);
    f.date = f.time;
    GRAPHDB_RETURN_IF_ERROR(graph::CheckTemporal(*f.time));
  }
  GRAPHDB_RETURN_IF_ERROR(CheckComplete(kind, f));
  return Compose(kind, f, unix_ms, /*converts=*/true);
}

absl::StatusOr<Temporal> BuildDuration(const DatumMap& fields) {
  graph::DurationSum sum;
  for (const auto& [key, value] : fields) {
    const graph::DurationUnit* const unit = UnitNamed(key);
    if (unit == nullptr) return Invalid("duration() has no field '", key, "'");
    if (!value.is_number()) {
      return Invalid(key, " must be a number, not ", WithArticle(value.kind()));
    }
    GRAPHDB_RETURN_IF_ERROR(graph::AddAmount(value.exact_number(), *unit, &sum));
  }
  return graph::MakeDuration(sum);
}

absl::StatusOr<Temporal> Truncate(Kind kind, absl::string_view unit, const Temporal& value,
                                  const DatumMap& fields, int64_t unix_ms) {
  GRAPHDB_ASSIGN_OR_RETURN(Fields f, ReadFields(kind, fields));
  const std::string name = absl::AsciiStrToLower(unit);
  const std::optional<Day> day = TruncateDay(name, value.date());
  const graph::DurationUnit* const step = day ? &graph::kDayUnit : UnitNamed(name + "s");
  if (step == nullptr || (day ? !HasDate(kind) && name != "day" : !HasTime(kind))) {
    return LacksUnit(
        absl::StrCat("a ", TemporalKindName(kind), " cannot be truncated to '", unit, "'"));
  }
  const bool needs_time = !HasDate(kind) || !day;
  if ((HasDate(kind) && !HasDate(value.kind)) || (needs_time && !HasTime(value.kind))) {
    return LacksUnit(absl::StrCat("a ", TemporalKindName(value.kind),
                                  " cannot be truncated to the ", unit, " of a ",
                                  TemporalKindName(kind)));
  }
  Temporal base = value;
  if (day) base.days = graph::DaysSinceEpoch(*day);
  const int64_t nanos =
      (base.seconds * graph::kNanosPerSecond + base.nanos) / step->nanos * step->nanos;
  base.seconds = nanos / graph::kNanosPerSecond;
  base.nanos = static_cast<int32_t>(nanos % graph::kNanosPerSecond);
  // A smaller unit that is given adds to the fraction that is kept.
  if (name == "millisecond" && HasFraction(f) && !f.millisecond) {
    f.millisecond = base.nanos / 1'000'000;
  } else if (name == "microsecond" && f.nanosecond && !f.millisecond && !f.microsecond) {
    f.microsecond = base.nanos / 1000;
  }
  f.date = f.time = base;
  return Compose(kind, f, unix_ms, /*converts=*/false);
}

}  // namespace graphdb::cypher
