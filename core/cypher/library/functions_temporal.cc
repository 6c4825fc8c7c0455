// Functions that make temporal values.
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/functions_format.h"
#include "core/cypher/value/error.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_math.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;
using Kind = graph::TemporalKind;
using graph::BetweenUnit;

absl::Status Expected(absl::string_view what, const Datum& got) {
  return RuntimeError("TypeError", "InvalidArgumentValue",
                      absl::StrCat("expected ", what, ", got ", WithArticle(got.kind())));
}

bool IsInstant(const Datum& value) {
  return value.is_temporal() && !value.temporal().is_duration();
}

Result Parsed(Kind kind, const std::string& text) {
  Result value = TemporalResult(graph::ParseTemporal(kind, text));
  return value.ok() ? value : WithNeo4jCode(value.status(), kNeo4jSyntaxError);
}

int64_t StatementUnixMs(const EvalContext& context) { return context.unix_ms; }
int64_t TransactionUnixMs(const EvalContext& context) { return context.transaction_unix_ms; }

// The optional argument is a zone, alone or as {timezone: zone}. As in Neo4j, the default clock is
// that of the statement.
template <Kind kKind, int64_t (*kReadClock)(const EvalContext&) = StatementUnixMs>
Result Clock(EvalContext& context, const Datum* args, size_t count) {
  const int64_t unix_ms = kReadClock(context);
  if (count == 0) return TemporalResult(Now(kKind, unix_ms, {}));
  const DatumMap fields = args[0].is_map() ? args[0].map() : DatumMap{{"timezone", args[0]}};
  const auto zone = fields.find("timezone");
  if (zone != fields.end() && zone->second.is_string()) {
    const absl::Status known = graph::ParseZone(zone->second.string()).status();
    if (!known.ok()) return WithNeo4jCode(AsArgumentError(known), kNeo4jSyntaxError);
  }
  return TemporalResult(BuildTemporal(kKind, fields, unix_ms));
}

template <Kind kKind>
Result Make(EvalContext& context, const Datum* args, size_t count) {
  if (count == 2) return ParseWithPattern(kKind, args[0], args[1]);
  if (count == 0 || args[0].is_map()) return Clock<kKind>(context, args, count);
  if (args[0].is_string()) return Parsed(kKind, args[0].string());
  if (!IsInstant(args[0])) return Expected("a string, a map, a date or a time", args[0]);
  const bool both = HasDate(kKind) && HasTime(kKind) && HasTime(args[0].temporal().kind);
  const DatumMap fields = {{both ? "datetime" : HasDate(kKind) ? "date" : "time", args[0]}};
  return TemporalResult(BuildTemporal(kKind, fields, context.unix_ms));
}

template <Kind kKind>
Result Truncated(EvalContext& context, const Datum* args, size_t count) {
  if (!args[0].is_string()) return Expected("the name of a unit", args[0]);
  if (count > 1 && !IsInstant(args[1])) return Expected("a date or a time", args[1]);
  if (count > 2 && !args[2].is_map()) return Expected("a map", args[2]);
  return TemporalResult(
      Truncate(kKind, args[0].string(),
               count > 1 ? args[1].temporal() : Now(Kind::kDateTime, context.unix_ms, {}),
               count > 2 ? args[2].map() : DatumMap(), context.unix_ms));
}

Result FromEpoch(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_integer()) return Expected("an integer", args[0]);
  if (!args[1].is_integer()) return Expected("an integer", args[1]);
  const int64_t nanos = args[1].integer();
  const absl::Status valid = graph::CheckField("nanoseconds", nanos, 0, graph::kNanosPerSecond - 1);
  if (!valid.ok()) return AsArgumentError(valid);
  return TemporalResult(graph::AtInstant(args[0].integer(), static_cast<int32_t>(nanos), {}));
}

Result FromEpochMillis(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_integer()) return Expected("an integer", args[0]);
  return TemporalResult(Now(Kind::kDateTime, args[0].integer(), {}));
}

Result Timestamp(EvalContext& context, const Datum*, size_t) {
  return Datum::Integer(context.unix_ms);
}

Result MakeDuration(EvalContext&, const Datum* args, size_t count) {
  if (count == 2) return ParseWithPattern(Kind::kDuration, args[0], args[1]);
  if (args[0].is_map()) return TemporalResult(BuildDuration(args[0].map()));
  if (args[0].is_duration()) return args[0];
  if (!args[0].is_string()) return Expected("a string or a map", args[0]);
  return Parsed(Kind::kDuration, args[0].string());
}

template <BetweenUnit kUnit>
Result Between(EvalContext&, const Datum* args, size_t) {
  if (!IsInstant(args[0])) return Expected("a date or a time", args[0]);
  if (!IsInstant(args[1])) return Expected("a date or a time", args[1]);
  return TemporalResult(graph::DurationBetween(args[0].temporal(), args[1].temporal(), kUnit));
}

constexpr FunctionSpec kTemporalFunctions[] = {
    {"Temporal", "date([input :: STRING | MAP | DATE], [pattern :: STRING]) :: DATE",
     "A date, from text, from fields or from another temporal value. By default, the present one.",
     Make<Kind::kDate>, kClockByDefault},
    {"Temporal", "date.transaction([timezone :: STRING | MAP]) :: DATE",
     "The time at which the transaction began.", Clock<Kind::kDate, TransactionUnixMs>,
     kReadsClock},
    {"Temporal", "date.statement([timezone :: STRING | MAP]) :: DATE",
     "The time at which the statement began.", Clock<Kind::kDate>, kReadsClock},
    {"Temporal", "date.realtime([timezone :: STRING | MAP]) :: DATE", "The time of this call.",
     Clock<Kind::kDate, RealUnixMs>, kReadsClock},
    {"Temporal", "date.truncate(unit :: STRING, [input :: ANY], [fields :: MAP]) :: DATE",
     "Truncates a temporal value to a unit.", Truncated<Kind::kDate>, kClockByDefault},
    {"Temporal",
     "localtime([input :: STRING | MAP | LOCAL TIME], [pattern :: STRING]) :: LOCAL TIME",
     "A time of day without a time zone, from text, from fields or from another temporal value. By "
     "default, the present one.",
     Make<Kind::kLocalTime>, kClockByDefault},
    {"Temporal", "localtime.transaction([timezone :: STRING | MAP]) :: LOCAL TIME",
     "The time at which the transaction began.", Clock<Kind::kLocalTime, TransactionUnixMs>,
     kReadsClock},
    {"Temporal", "localtime.statement([timezone :: STRING | MAP]) :: LOCAL TIME",
     "The time at which the statement began.", Clock<Kind::kLocalTime>, kReadsClock},
    {"Temporal", "localtime.realtime([timezone :: STRING | MAP]) :: LOCAL TIME",
     "The time of this call.", Clock<Kind::kLocalTime, RealUnixMs>, kReadsClock},
    {"Temporal",
     "localtime.truncate(unit :: STRING, [input :: ANY], [fields :: MAP]) :: LOCAL TIME",
     "Truncates a temporal value to a unit.", Truncated<Kind::kLocalTime>, kClockByDefault},
    {"Temporal", "time([input :: STRING | MAP | ZONED TIME], [pattern :: STRING]) :: ZONED TIME",
     "A time of day with an offset from UTC, from text, from fields or from another temporal "
     "value. By default, the present one.",
     Make<Kind::kTime>, kClockByDefault},
    {"Temporal", "time.transaction([timezone :: STRING | MAP]) :: ZONED TIME",
     "The time at which the transaction began.", Clock<Kind::kTime, TransactionUnixMs>,
     kReadsClock},
    {"Temporal", "time.statement([timezone :: STRING | MAP]) :: ZONED TIME",
     "The time at which the statement began.", Clock<Kind::kTime>, kReadsClock},
    {"Temporal", "time.realtime([timezone :: STRING | MAP]) :: ZONED TIME",
     "The time of this call.", Clock<Kind::kTime, RealUnixMs>, kReadsClock},
    {"Temporal", "time.truncate(unit :: STRING, [input :: ANY], [fields :: MAP]) :: ZONED TIME",
     "Truncates a temporal value to a unit.", Truncated<Kind::kTime>, kClockByDefault},
    {"Temporal",
     "localdatetime([input :: STRING | MAP | LOCAL DATETIME], [pattern :: STRING]) :: LOCAL "
     "DATETIME",
     "A date and time without a time zone, from text, from fields or from another temporal value. "
     "By default, the present one.",
     Make<Kind::kLocalDateTime>, kClockByDefault},
    {"Temporal", "localdatetime.transaction([timezone :: STRING | MAP]) :: LOCAL DATETIME",
     "The time at which the transaction began.", Clock<Kind::kLocalDateTime, TransactionUnixMs>,
     kReadsClock},
    {"Temporal", "localdatetime.statement([timezone :: STRING | MAP]) :: LOCAL DATETIME",
     "The time at which the statement began.", Clock<Kind::kLocalDateTime>, kReadsClock},
    {"Temporal", "localdatetime.realtime([timezone :: STRING | MAP]) :: LOCAL DATETIME",
     "The time of this call.", Clock<Kind::kLocalDateTime, RealUnixMs>, kReadsClock},
    {"Temporal",
     "localdatetime.truncate(unit :: STRING, [input :: ANY], [fields :: MAP]) :: LOCAL DATETIME",
     "Truncates a temporal value to a unit.", Truncated<Kind::kLocalDateTime>, kClockByDefault},
    {"Temporal",
     "datetime([input :: STRING | MAP | ZONED DATETIME], [pattern :: STRING]) :: ZONED DATETIME",
     "A date and time with a time zone, from text, from fields or from another temporal value. By "
     "default, the present one.",
     Make<Kind::kDateTime>, kClockByDefault},
    {"Temporal", "datetime.transaction([timezone :: STRING | MAP]) :: ZONED DATETIME",
     "The time at which the transaction began.", Clock<Kind::kDateTime, TransactionUnixMs>,
     kReadsClock},
    {"Temporal", "datetime.statement([timezone :: STRING | MAP]) :: ZONED DATETIME",
     "The time at which the statement began.", Clock<Kind::kDateTime>, kReadsClock},
    {"Temporal", "datetime.realtime([timezone :: STRING | MAP]) :: ZONED DATETIME",
     "The time of this call.", Clock<Kind::kDateTime, RealUnixMs>, kReadsClock},
    {"Temporal",
     "datetime.truncate(unit :: STRING, [input :: ANY], [fields :: MAP]) :: ZONED DATETIME",
     "Truncates a temporal value to a unit.", Truncated<Kind::kDateTime>, kClockByDefault},
    {"Temporal", "datetime.fromepoch(seconds :: INTEGER, nanoseconds :: INTEGER) :: ZONED DATETIME",
     "The instant at a time since 1970.", FromEpoch},
    {"Temporal", "datetime.fromepochmillis(milliseconds :: INTEGER) :: ZONED DATETIME",
     "The instant at a time since 1970.", FromEpochMillis},
    {"Scalar", "timestamp() :: INTEGER",
     "The milliseconds from 1970 to the start of the statement.", Timestamp, kReadsClock},
    {"Temporal", "duration(input :: STRING | MAP | DURATION, [pattern :: STRING]) :: DURATION",
     "A duration, from text or from fields.", MakeDuration},
    {"Temporal",
     "duration.between(from :: DATE | ZONED TIME | LOCAL TIME | ZONED DATETIME | LOCAL DATETIME, "
     "to :: ANY) :: DURATION",
     "The duration between two instants.", Between<BetweenUnit::kAll>},
    {"Temporal",
     "duration.inMonths(from :: DATE | ZONED TIME | LOCAL TIME | ZONED DATETIME | LOCAL DATETIME, "
     "to :: ANY) :: DURATION",
     "The whole months between two instants.", Between<BetweenUnit::kMonths>},
    {"Temporal",
     "duration.inDays(from :: DATE | ZONED TIME | LOCAL TIME | ZONED DATETIME | LOCAL DATETIME, to "
     ":: ANY) :: DURATION",
     "The whole days between two instants.", Between<BetweenUnit::kDays>},
    {"Temporal",
     "duration.inSeconds(from :: DATE | ZONED TIME | LOCAL TIME | ZONED DATETIME | LOCAL DATETIME, "
     "to :: ANY) :: DURATION",
     "The seconds between two instants.", Between<BetweenUnit::kSeconds>},
};

}  // namespace

absl::Span<const FunctionSpec> TemporalFunctions() { return kTemporalFunctions; }

}  // namespace graphdb::cypher
