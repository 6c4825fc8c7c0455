// ParseTemporal, ParseStoredTemporal and ParseZone.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/graph/calendar.h"
#include "core/graph/duration.h"
#include "core/graph/temporal_math.h"
#include "core/graph/temporal_text.h"

namespace graphdb::graph {
namespace {

// Reads from the front of a text. After a mismatch, ok() is false and the numbers are meaningless.
class Scanner {
 public:
  explicit Scanner(absl::string_view text) : rest_(text) {}

  bool ok() const { return ok_; }
  bool done() const { return rest_.empty(); }
  void Fail() { ok_ = false; }

  bool Take(char c) {
    if (done() || absl::ascii_toupper(static_cast<unsigned char>(rest_[0])) != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  // 1 or -1, or 0 if there is no sign.
  int Sign() { return Take('+') ? 1 : Take('-') ? -1 : 0; }
  size_t Digits() const { return std::min(rest_.find_first_not_of("0123456789"), rest_.size()); }

  absl::int128 Long(size_t fewest, size_t most) {
    const size_t count = std::min(Digits(), most);
    if (count < fewest) Fail();
    absl::int128 value = 0;
    for (size_t i = 0; i < count; ++i) value = value * 10 + (rest_[i] - '0');
    rest_.remove_prefix(count);
    return value;
  }
  int64_t Number(size_t fewest, size_t most) { return static_cast<int64_t>(Long(fewest, most)); }

  // The decimals, if there are any, as a share of `unit`.
  int64_t Fraction(int64_t unit, size_t most) {
    if (!Take('.') && !Take(',')) return 0;
    absl::int128 scale = 1;
    for (size_t i = 0; i < std::min(Digits(), most); ++i) scale *= 10;
    return static_cast<int64_t>(Long(1, most) * unit / scale);
  }

  absl::string_view Until(char end) {
    const absl::string_view taken = rest_.substr(0, rest_.find(end));
    rest_.remove_prefix(taken.size());
    if (!Take(end) || taken.empty()) Fail();
    return taken;
  }

 private:
  absl::string_view rest_;
  bool ok_ = true;
};

absl::StatusOr<Day> ReadDate(Scanner& in) {
  const int sign = in.Sign();
  const int64_t year = sign == 0 ? in.Number(4, 4) : sign * in.Number(1, 9);
  const bool extended = in.Take('-');
  const auto goes_on = [&] { return extended ? in.Take('-') : in.Digits() > 0; };
  const size_t fewest = extended ? 1 : 2;
  if (in.Take('W')) {
    const int64_t week = in.Number(fewest, 2);
    return WeekDay(year, week, goes_on() ? in.Number(1, 1) : 1);
  }
  if (in.Take('Q')) {
    const int64_t quarter = in.Number(1, 1);
    return QuarterDay(year, quarter, goes_on() ? in.Number(fewest, 2) : 1);
  }
  if (in.Digits() == 3) return OrdinalDay(year, in.Number(3, 3));
  if (!extended && in.Digits() == 0) return CalendarDay(year, 1, 1);
  const int64_t month = in.Number(fewest, 2);
  return CalendarDay(year, month, goes_on() ? in.Number(fewest, 2) : 1);
}

// Hours, then optionally minutes and seconds. Returns the seconds of all three.
absl::StatusOr<int64_t> ReadClock(Scanner& in, int32_t* nanos) {
  const int64_t hour = in.Number(1, 2);
  const bool extended = in.Take(':');
  const size_t fewest = extended ? 1 : 2;
  const bool has_minute = extended || in.Digits() > 0;
  const int64_t minute = has_minute ? in.Number(fewest, 2) : 0;
  const bool has_second = has_minute && (extended ? in.Take(':') : in.Digits() > 0);
  const int64_t second = has_second ? in.Number(fewest, 2) : 0;
  if (has_second && nanos != nullptr)
    *nanos = static_cast<int32_t>(in.Fraction(kNanosPerSecond, 9));
  GRAPHDB_RETURN_IF_ERROR(CheckField("hour", hour, 0, 23));
  GRAPHDB_RETURN_IF_ERROR(CheckField("minute", minute, 0, 59));
  GRAPHDB_RETURN_IF_ERROR(CheckField("second", second, 0, 59));
  return hour * 3600 + minute * 60 + second;
}

absl::StatusOr<std::optional<int32_t>> ReadOffset(Scanner& in) {
  if (in.Take('Z')) return std::optional<int32_t>(0);
  const int sign = in.Sign();
  if (sign == 0) return std::optional<int32_t>();
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t seconds, ReadClock(in, nullptr));
  if (seconds > kOffsetSecondsMax) {
    return absl::InvalidArgumentError("an offset must be between -18:00 and +18:00");
  }
  return std::optional<int32_t>(static_cast<int32_t>(sign * seconds));
}

// A null `default_zone` means that the text was stored.
absl::StatusOr<Temporal> ReadZone(Scanner& in, Temporal local, const Zone* default_zone) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<int32_t> offset, ReadOffset(in));
  const bool named = HasDate(local.kind) && in.Take('[');
  if (named) local.zone = std::string(in.Until(']'));
  local.offset = offset.value_or(0);
  if (default_zone == nullptr || !in.ok() || (offset.has_value() && !named)) return local;
  Zone zone = *default_zone;
  if (named) {
    GRAPHDB_ASSIGN_OR_RETURN(zone, NamedZone(local.zone));
  }
  zone.offset = offset.value_or(zone.offset);
  const Temporal zoned = AtLocalTime(local, zone);
  if (offset.has_value() && zoned.offset != *offset) {
    return absl::InvalidArgumentError(
        absl::StrCat(zone.name, " has the offset ", OffsetText(zoned.offset), " at that time"));
  }
  return Narrow(zoned, local.kind);
}

absl::StatusOr<Temporal> ReadInstant(Scanner& in, TemporalKind kind, const Zone* default_zone) {
  Temporal value{.kind = kind};
  if (HasDate(kind)) {
    GRAPHDB_ASSIGN_OR_RETURN(const Day day, ReadDate(in));
    value.days = DaysSinceEpoch(day);
  }
  if (HasTime(kind) && (in.Take('T') || !HasDate(kind) || in.Take(' '))) {
    GRAPHDB_ASSIGN_OR_RETURN(value.seconds, ReadClock(in, &value.nanos));
  }
  if (!HasZone(kind)) return value;
  return ReadZone(in, std::move(value), default_zone);
}

struct Designator {
  char letter;
  DurationUnit unit;
};
constexpr Designator kDateUnits[] = {
    {'Y', kYearUnit}, {'M', kMonthUnit}, {'W', kWeekUnit}, {'D', kDayUnit}};
constexpr Designator kTimeUnits[] = {{'H', kHourUnit}, {'M', kMinuteUnit}, {'S', kSecondUnit}};

// Amounts with their units, each at most once and in order. Returns false if there is none.
bool ReadAmounts(Scanner& in, absl::Span<const Designator> units, DurationSum* sum) {
  bool any = false;
  for (const auto& [letter, unit] : units) {
    Scanner trial = in;
    const int sign = trial.Sign() < 0 ? -1 : 1;
    absl::int128 nanos = trial.Long(1, 19) * unit.nanos;
    nanos += trial.Fraction(unit.nanos, 18);
    if (!trial.ok() || !trial.Take(letter)) continue;
    sum->*unit.part += sign * nanos;
    in = trial;
    any = true;
  }
  return any;
}

// P2012-02-02T14:37:21.545
absl::Status ReadAsDateTime(Scanner& in, DurationSum* sum) {
  const int64_t years = in.Number(4, 4);
  const bool extended = in.Take('-');
  const int64_t months = in.Number(2, 2);
  if (extended && !in.Take('-')) in.Fail();
  sum->months = absl::int128(years * 12 + months) * kNanosPerMonth;
  sum->days = absl::int128(in.Number(2, 2)) * kNanosPerDay;
  if (!in.Take('T')) return absl::OkStatus();
  int32_t nanos = 0;
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t seconds, ReadClock(in, &nanos));
  sum->time = seconds * kNanosPerSecond + nanos;
  return absl::OkStatus();
}

absl::StatusOr<Temporal> ReadDuration(Scanner& in) {
  const bool negative = in.Sign() < 0;
  if (!in.Take('P')) in.Fail();
  DurationSum sum;
  const bool has_date = ReadAmounts(in, kDateUnits, &sum);
  if (in.Take('T')) {
    if (!ReadAmounts(in, kTimeUnits, &sum)) in.Fail();
  } else if (!has_date) {
    GRAPHDB_RETURN_IF_ERROR(ReadAsDateTime(in, &sum));
  }
  return MakeDuration(negative ? DurationSum{-sum.months, -sum.days, -sum.time} : sum);
}

absl::StatusOr<Temporal> Parse(TemporalKind kind, absl::string_view text, const Zone* zone) {
  static constexpr absl::string_view kExamples[] = {"2015-07-21",
                                                    "21:40:32.142",
                                                    "21:40:32+01:00",
                                                    "2015-07-21T21:40:32",
                                                    "2015-07-21T21:40:32+01:00",
                                                    "P14DT16H12M"};
  constexpr size_t kShownBytes = 80;
  Scanner in(text);
  absl::StatusOr<Temporal> value =
      kind == TemporalKind::kDuration ? ReadDuration(in) : ReadInstant(in, kind, zone);
  const absl::Status status = value.ok() ? CheckTemporal(*value) : value.status();
  const bool matches = in.ok() && (in.done() || !value.ok());
  if (matches && status.ok()) return value;
  return absl::InvalidArgumentError(absl::StrCat(
      "'", absl::CHexEscape(text.substr(0, kShownBytes)), "' is not a valid ",
      TemporalKindName(kind), ": ",
      matches
          ? std::string(status.message())
          : absl::StrCat("expected a form such as ", kExamples[static_cast<size_t>(kind) - 1])));
}

}  // namespace

absl::StatusOr<Temporal> ParseTemporal(TemporalKind kind, absl::string_view text,
                                       const Zone& default_zone) {
  return Parse(kind, text, &default_zone);
}

absl::StatusOr<Temporal> ParseStoredTemporal(TemporalKind kind, absl::string_view text) {
  return Parse(kind, text, nullptr);
}

absl::StatusOr<Zone> ParseZone(absl::string_view text) {
  const absl::string_view head = text.substr(0, text.find_first_of("+-"));
  Scanner in(head == "GMT" || head == "UTC" || head == "UT" ? text.substr(head.size()) : text);
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<int32_t> offset, ReadOffset(in));
  if (offset.has_value() && in.ok() && in.done()) return Zone{*offset};
  return NamedZone(text);
}

}  // namespace graphdb::graph
