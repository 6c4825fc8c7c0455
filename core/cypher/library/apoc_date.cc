// apoc.date and apoc.temporal: instants as numbers since 1970, and as formatted text.
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/temporal_format.h"
#include "core/cypher/library/temporal_pattern.h"
#include "core/cypher/library/temporal_scan.h"
#include "core/cypher/library/values.h"
#include "core/cypher/library/zone_names.h"
#include "core/cypher/value/error.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace library {
namespace {

using graph::Temporal;

constexpr int64_t kNanosPerMilli = 1'000'000;

struct Unit {
  absl::string_view names;
  int64_t milliseconds;
  absl::string_view field;
};

constexpr Unit kUnits[] = {{" ms milli millis milliseconds ", 1, "millisecond"},
                           {" s second seconds ", 1'000, "second"},
                           {" m minute minutes ", 60'000, "minute"},
                           {" h hour hours ", 3'600'000, "hour"},
                           {" d day days ", 86'400'000, "day"},
                           {" w weekday weekdays ", 0, "dayOfWeek"},
                           {" month months ", 0, "month"},
                           {" year years ", 0, "year"}};

absl::StatusOr<Unit> UnitOf(const Datum& name, bool of_field = false) {
  if (name.is_null()) return kUnits[0];
  for (const Unit& unit : kUnits) {
    const bool named =
        absl::StrContains(unit.names, absl::StrCat(" ", absl::AsciiStrToLower(name.string()), " "));
    if (named && (of_field || unit.milliseconds > 0)) return unit;
  }
  return AsArgumentError(absl::InvalidArgumentError("the unit of a time is ms, s, m, h or d"));
}

absl::Status Overflow() {
  return RuntimeError("ArithmeticError", "IntegerOverflow", "the time is out of range");
}

// A float is cut to a whole number, as drivers for JavaScript send those as floats.
absl::StatusOr<int64_t> Converted(const Datum& time, const Datum& from, const Datum& to) {
  constexpr double kFloatMax = 9e18;
  GRAPHDB_ASSIGN_OR_RETURN(const Unit source, UnitOf(from));
  GRAPHDB_ASSIGN_OR_RETURN(const Unit target, UnitOf(to));
  if (time.is_float() && !(std::abs(time.number()) < kFloatMax)) return Overflow();
  int64_t milliseconds = time.is_float() ? static_cast<int64_t>(time.number()) : time.integer();
  if (__builtin_mul_overflow(milliseconds, source.milliseconds, &milliseconds)) return Overflow();
  return milliseconds / target.milliseconds;
}

absl::StatusOr<graph::Zone> ZoneNamed(const Datum& name) {
  absl::StatusOr<graph::Zone> zone = ParseJavaZone(name.string());
  if (!zone.ok()) return AsArgumentError(zone.status());
  return zone;
}

Result InstantOf(const Datum& time, const Datum& unit, const Datum& zone_name) {
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t milliseconds, Converted(time, unit, Text("ms")));
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Zone zone, ZoneNamed(zone_name));
  const Temporal instant = Now(graph::TemporalKind::kDateTime, milliseconds, zone);
  return TemporalResult(instant);
}

absl::StatusOr<TemporalPattern> PatternOf(const Datum& format, PatternDialect dialect) {
  const bool by_default = dialect == PatternDialect::kSimpleDate && format.string().empty();
  absl::StatusOr<TemporalPattern> pattern =
      CompilePattern(by_default ? "yyyy-MM-dd HH:mm:ss" : format.string(), dialect);
  if (!pattern.ok()) return AsArgumentError(pattern.status());
  return pattern;
}

Result Formatted(const Temporal& value, const Datum& format, PatternDialect dialect,
                 TemporalParts given = {}) {
  GRAPHDB_ASSIGN_OR_RETURN(const TemporalPattern pattern, PatternOf(format, dialect));
  if (value.is_duration()) return Datum::String(FormatDuration(value, pattern));
  absl::StatusOr<std::string> text = FormatTemporal(value, pattern, given);
  if (!text.ok()) return AsArgumentError(text.status());
  return Datum::String(*std::move(text));
}

absl::StatusOr<ScannedTemporal> Scanned(EvalContext& context, const Datum& text,
                                        const Datum& format, PatternDialect dialect,
                                        const graph::Zone& zone) {
  GRAPHDB_ASSIGN_OR_RETURN(const TemporalPattern pattern, PatternOf(format, dialect));
  absl::StatusOr<ScannedTemporal> scanned =
      ScanTemporal(text.string(), pattern, zone, context.unix_ms);
  if (!scanned.ok()) return AsArgumentError(scanned.status());
  GRAPHDB_RETURN_IF_ERROR(TemporalResult(scanned->value).status());
  return scanned;
}

// The result is in the named zone, even if the text has another.
Result ParsedInstant(EvalContext& context, const Datum& text, const Datum& format,
                     const Datum& zone_name) {
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Zone zone, ZoneNamed(zone_name));
  GRAPHDB_ASSIGN_OR_RETURN(const ScannedTemporal scanned,
                           Scanned(context, text, format, PatternDialect::kSimpleDate, zone));
  return TemporalResult(graph::AtInstant(scanned.value.epoch_seconds(), scanned.value.nanos, zone));
}

Result NumberOf(const Datum& instant, const Datum& unit) {
  int64_t milliseconds = 0;
  if (__builtin_mul_overflow(instant.temporal().epoch_seconds(), 1000, &milliseconds) ||
      __builtin_add_overflow(milliseconds, instant.temporal().nanos / kNanosPerMilli,
                             &milliseconds)) {
    return Overflow();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t number,
                           Converted(Datum::Integer(milliseconds), Text("ms"), unit));
  return Datum::Integer(number);
}

Result FormatTime(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum instant, InstantOf(args[0], args[1], args[3]));
  return Formatted(instant.temporal(), args[2], PatternDialect::kSimpleDate);
}

Result ToIso(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum instant, InstantOf(args[0], args[1], Text("")));
  return Formatted(instant.temporal(), Text("yyyy-MM-dd'T'HH:mm:ss.SSSX"),
                   PatternDialect::kSimpleDate);
}

Result Parse(EvalContext& context, const Datum* args, size_t) {
  if (absl::StripAsciiWhitespace(args[0].string()).empty()) return Datum();
  GRAPHDB_ASSIGN_OR_RETURN(const Datum instant, ParsedInstant(context, args[0], args[2], args[3]));
  return NumberOf(instant, args[1]);
}

Result FromIso(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(
      const Datum instant,
      TemporalResult(graph::ParseTemporal(graph::TemporalKind::kDateTime, args[0].string())));
  return NumberOf(instant, Text("ms"));
}

Result ConvertFormat(EvalContext& context, const Datum* args, size_t) {
  if (args[0].string().empty()) return Datum();
  GRAPHDB_ASSIGN_OR_RETURN(const ScannedTemporal scanned,
                           Scanned(context, args[0], args[1], PatternDialect::kJavaTime, {}));
  return Formatted(scanned.value, args[2], PatternDialect::kJavaTime, scanned.given);
}

Result Convert(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t number, Converted(args[0], args[1], args[2]));
  return Datum::Integer(number);
}

Result Add(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(int64_t sum, Converted(args[0], args[1], args[1]));
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t added, Converted(args[2], args[3], args[1]));
  if (__builtin_add_overflow(sum, added, &sum)) return Overflow();
  return Datum::Integer(sum);
}

Result FieldOf(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Unit unit, UnitOf(args[1], /*of_field=*/true));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum instant, InstantOf(args[0], Text("ms"), args[2]));
  return ComponentOf(instant, unit.field);
}

Result CurrentTimestamp(EvalContext& context, const Datum*, size_t) {
  return Datum::Integer(RealUnixMs(context));
}

Result FormatValue(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_temporal()) return args[0].is_null() ? Datum() : Text(JavaText(args[0]));
  return Formatted(args[0].temporal(), args[1],
                   args[0].is_duration() ? PatternDialect::kDuration : PatternDialect::kJavaTime);
}

Result FormatDurationValue(EvalContext& context, const Datum* args, size_t count) {
  if (args[0].is_duration()) return FormatValue(context, args, count);
  return InvalidArgument("apoc.temporal.formatDuration",
                         "the value is not a duration; use apoc.temporal.format()");
}

Result ToZoned(EvalContext& context, const Datum* args, size_t) {
  return ParsedInstant(context, args[0], args[1], args[2]);
}

constexpr FunctionSpec kApocDateFunctions[] = {
    Apoc("apoc.date.add(time :: INTEGER | FLOAT, unit :: STRING | NULL, addValue :: INTEGER | "
         "FLOAT, addUnit :: STRING | NULL) :: INTEGER",
         "Adds a time in one unit to a time in another.", Add),
    Apoc("apoc.date.convert(time :: INTEGER | FLOAT, unit :: STRING | NULL, toUnit :: STRING | "
         "NULL) :: INTEGER",
         "Converts between the units ms, s, m, h and d.", Convert),
    Apoc("apoc.date.convertFormat(temporal :: STRING, currentFormat :: STRING, convertTo = "
         "\"yyyy-MM-dd\" :: STRING) :: STRING",
         "Reads a date in one format and writes it in another, with the letters of "
         "DateTimeFormatter.",
         ConvertFormat),
    Apoc("apoc.date.currentTimestamp() :: INTEGER", "The milliseconds from 1970 to this call.",
         CurrentTimestamp, kReadsClock),
    Apoc("apoc.date.field(time :: INTEGER | FLOAT, unit = \"d\" :: STRING, timezone = \"UTC\" :: "
         "STRING) :: INTEGER",
         "A field, from ms to year or weekday, of the instant at so many milliseconds since 1970.",
         FieldOf),
    Apoc("apoc.date.format(time :: INTEGER | FLOAT, unit = \"ms\" :: STRING, format = \"yyyy-MM-dd "
         "HH:mm:ss\" :: STRING, timezone = \"\" :: STRING) :: STRING",
         "Formats a time since 1970, with the letters of Java's SimpleDateFormat.", FormatTime),
    Apoc("apoc.date.fromISO8601(time :: STRING) :: INTEGER",
         "The milliseconds from 1970 to an instant in ISO 8601.", FromIso),
    Apoc("apoc.date.parse(time :: STRING, unit = \"ms\" :: STRING, format = \"yyyy-MM-dd "
         "HH:mm:ss\" :: STRING, timezone = \"\" :: STRING) :: INTEGER",
         "The time from 1970 to a date that SimpleDateFormat reads.", Parse),
    Apoc("apoc.date.toISO8601(time :: INTEGER | FLOAT, unit = \"ms\" :: STRING) :: STRING",
         "A time since 1970 in ISO 8601.", ToIso),
    Apoc("apoc.temporal.format(temporal :: ANY, format = \"yyyy-MM-dd\" :: STRING) :: STRING",
         "Formats a date, a time or a duration, with the letters of Java's DateTimeFormatter.",
         FormatValue),
    Apoc("apoc.temporal.formatDuration(input :: DURATION, format :: STRING) :: STRING",
         "Formats a duration.", FormatDurationValue),
    Apoc("apoc.temporal.toZonedTemporal(time :: STRING, format = \"yyyy-MM-dd HH:mm:ss\" :: "
         "STRING, timezone = \"UTC\" :: STRING) :: ZONED DATETIME",
         "Reads a date as apoc.date.parse() does, and returns it in the time zone.", ToZoned),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocDateFunctions() { return library::kApocDateFunctions; }

}  // namespace graphdb::cypher
