// Functions that make temporal values.
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/functions.h"
#include "core/cypher/temporal_fields.h"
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

// The optional argument is a zone, alone or as {timezone: zone}.
template <Kind kKind>
Result Clock(EvalContext& context, const Datum* args, size_t count) {
  if (count == 0) return TemporalResult(Now(kKind, context.unix_ms, {}));
  const DatumMap fields = args[0].is_map() ? args[0].map() : DatumMap{{"timezone", args[0]}};
  return TemporalResult(BuildTemporal(kKind, fields, context.unix_ms));
}

template <Kind kKind>
Result Make(EvalContext& context, const Datum* args, size_t count) {
  if (count == 0 || args[0].is_map()) return Clock<kKind>(context, args, count);
  if (args[0].is_string()) return TemporalResult(graph::ParseTemporal(kKind, args[0].string()));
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

Result MakeDuration(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_map()) return TemporalResult(BuildDuration(args[0].map()));
  if (args[0].is_duration()) return args[0];
  if (!args[0].is_string()) return Expected("a string or a map", args[0]);
  return TemporalResult(graph::ParseTemporal(Kind::kDuration, args[0].string()));
}

template <BetweenUnit kUnit>
Result Between(EvalContext&, const Datum* args, size_t) {
  if (!IsInstant(args[0])) return Expected("a date or a time", args[0]);
  if (!IsInstant(args[1])) return Expected("a date or a time", args[1]);
  return TemporalResult(graph::DurationBetween(args[0].temporal(), args[1].temporal(), kUnit));
}

constexpr FunctionSpec Spec(absl::string_view name, int args_min, int args_max, KindMask first,
                            FunctionBody body, KindMask result = kTemporalBit) {
  return {.name = name,
          .args_min = args_min,
          .args_max = args_max,
          .first = first,
          .result = TypeOf(result),
          .body = body,
          .on_shards = false};
}

constexpr FunctionSpec UsesClock(ClockUse use, FunctionSpec spec) {
  spec.clock = use;
  return spec;
}

constexpr ClockUse kAlways = ClockUse::kAlways;
constexpr ClockUse kByDefault = ClockUse::kByDefault;
constexpr KindMask kZoneBits = kStringBit | kMapBit;
constexpr KindMask kSourceBits = kZoneBits | kTemporalBit;

constexpr FunctionSpec kSpecs[] = {
    UsesClock(kByDefault, Spec("date", 0, 1, kSourceBits, Make<Kind::kDate>)),
    UsesClock(kAlways, Spec("date.transaction", 0, 1, kZoneBits, Clock<Kind::kDate>)),
    UsesClock(kAlways, Spec("date.statement", 0, 1, kZoneBits, Clock<Kind::kDate>)),
    UsesClock(kAlways, Spec("date.realtime", 0, 1, kZoneBits, Clock<Kind::kDate>)),
    UsesClock(kByDefault, Spec("date.truncate", 1, 3, kStringBit, Truncated<Kind::kDate>)),
    UsesClock(kByDefault, Spec("localtime", 0, 1, kSourceBits, Make<Kind::kLocalTime>)),
    UsesClock(kAlways, Spec("localtime.transaction", 0, 1, kZoneBits, Clock<Kind::kLocalTime>)),
    UsesClock(kAlways, Spec("localtime.statement", 0, 1, kZoneBits, Clock<Kind::kLocalTime>)),
    UsesClock(kAlways, Spec("localtime.realtime", 0, 1, kZoneBits, Clock<Kind::kLocalTime>)),
    UsesClock(kByDefault,
              Spec("localtime.truncate", 1, 3, kStringBit, Truncated<Kind::kLocalTime>)),
    UsesClock(kByDefault, Spec("time", 0, 1, kSourceBits, Make<Kind::kTime>)),
    UsesClock(kAlways, Spec("time.transaction", 0, 1, kZoneBits, Clock<Kind::kTime>)),
    UsesClock(kAlways, Spec("time.statement", 0, 1, kZoneBits, Clock<Kind::kTime>)),
    UsesClock(kAlways, Spec("time.realtime", 0, 1, kZoneBits, Clock<Kind::kTime>)),
    UsesClock(kByDefault, Spec("time.truncate", 1, 3, kStringBit, Truncated<Kind::kTime>)),
    UsesClock(kByDefault, Spec("localdatetime", 0, 1, kSourceBits, Make<Kind::kLocalDateTime>)),
    UsesClock(kAlways,
              Spec("localdatetime.transaction", 0, 1, kZoneBits, Clock<Kind::kLocalDateTime>)),
    UsesClock(kAlways,
              Spec("localdatetime.statement", 0, 1, kZoneBits, Clock<Kind::kLocalDateTime>)),
    UsesClock(kAlways,
              Spec("localdatetime.realtime", 0, 1, kZoneBits, Clock<Kind::kLocalDateTime>)),
    UsesClock(kByDefault,
              Spec("localdatetime.truncate", 1, 3, kStringBit, Truncated<Kind::kLocalDateTime>)),
    UsesClock(kByDefault, Spec("datetime", 0, 1, kSourceBits, Make<Kind::kDateTime>)),
    UsesClock(kAlways, Spec("datetime.transaction", 0, 1, kZoneBits, Clock<Kind::kDateTime>)),
    UsesClock(kAlways, Spec("datetime.statement", 0, 1, kZoneBits, Clock<Kind::kDateTime>)),
    UsesClock(kAlways, Spec("datetime.realtime", 0, 1, kZoneBits, Clock<Kind::kDateTime>)),
    UsesClock(kByDefault, Spec("datetime.truncate", 1, 3, kStringBit, Truncated<Kind::kDateTime>)),
    Spec("datetime.fromepoch", 2, 2, kIntegerBit, FromEpoch),
    Spec("datetime.fromepochmillis", 1, 1, kIntegerBit, FromEpochMillis),
    UsesClock(kAlways, Spec("timestamp", 0, 0, kAnyBits, Timestamp, kIntegerBit)),
    Spec("duration", 1, 1, kSourceBits, MakeDuration),
    Spec("duration.between", 2, 2, kTemporalBit, Between<BetweenUnit::kAll>),
    Spec("duration.inmonths", 2, 2, kTemporalBit, Between<BetweenUnit::kMonths>),
    Spec("duration.indays", 2, 2, kTemporalBit, Between<BetweenUnit::kDays>),
    Spec("duration.inseconds", 2, 2, kTemporalBit, Between<BetweenUnit::kSeconds>),
};

}  // namespace

absl::Span<const FunctionSpec> TemporalFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
