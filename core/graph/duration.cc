#include "core/graph/duration.h"

#include <algorithm>
#include <cmath>

#include "core/base/status_macros.h"
#include "core/graph/calendar.h"

namespace graphdb::graph {
namespace {

// Above any part of a valid duration, and far below the range of absl::int128.
constexpr long double kNanosMax = 1e35L;

// Below this, a double has a precision far finer than one unit.
constexpr double kExactUnitsMax = 0x1p20;

absl::Status TooLong() {
  return absl::InvalidArgumentError("the length of a duration is out of range");
}

// Toward zero, but 0.95 days, which is slightly less as a float, are 22 hours and 48 minutes.
// `total` is the amount of which `nanos` is a part, and determines the error of that float.
absl::int128 WholeNanos(long double nanos, long double total) {
  const long double error = std::clamp(std::fabs(total) * 0x1p-52L, 1e-3L, 0.5L);
  return absl::int128(std::trunc(nanos + std::copysign(error, nanos)));
}

bool Fits(absl::int128 value) { return value >= INT64_MIN && value <= INT64_MAX; }

absl::StatusOr<Temporal> Scale(const Temporal& duration, long double factor, bool divides) {
  const bool whole = std::trunc(factor) == factor && std::fabs(factor) < kNanosMax;
  DurationSum sum = PartsOf(duration);
  for (const DurationUnit& unit : {kMonthUnit, kDayUnit, kSecondUnit}) {
    absl::int128* const part = &(sum.*unit.part);
    const auto nanos = static_cast<long double>(unit.nanos);
    const long double before = static_cast<long double>(*part) / nanos;
    // Rounded to a double, one month divided by 0.1 is ten months, and not slightly less.
    const long double units = divides ? before / factor : before * factor;
    const auto rounded = static_cast<double>(units);
    const bool is_whole = std::trunc(rounded) == rounded && std::fabs(rounded) < kExactUnitsMax;
    const long double after = (is_whole ? rounded : units) * nanos;
    if (!(std::fabs(after) < kNanosMax)) return TooLong();
    if (whole) {
      *part = divides ? *part / absl::int128(factor) : *part * absl::int128(factor);
    } else {
      *part = WholeNanos(after, after);
    }
  }
  return MakeDuration(sum);
}

}  // namespace

absl::Status AddAmount(long double amount, const DurationUnit& unit, DurationSum* sum) {
  const auto nanos = static_cast<long double>(unit.nanos);
  if (!(std::fabs(amount * nanos) < kNanosMax)) return TooLong();
  const long double whole = std::trunc(amount);
  sum->*unit.part +=
      absl::int128(whole) * unit.nanos + WholeNanos((amount - whole) * nanos, amount * nanos);
  return absl::OkStatus();
}

DurationSum PartsOf(const Temporal& duration) {
  return {absl::int128(duration.months) * kNanosPerMonth,
          absl::int128(duration.days) * kNanosPerDay,
          absl::int128(duration.seconds) * kNanosPerSecond + duration.nanos};
}

absl::StatusOr<Temporal> MakeDuration(const DurationSum& sum) {
  const absl::int128 months = sum.months / kNanosPerMonth;
  const absl::int128 day_nanos = sum.days + sum.months % kNanosPerMonth;
  const absl::int128 days = day_nanos / kNanosPerDay;
  const absl::int128 time = sum.time + day_nanos % kNanosPerDay;
  const absl::int128 seconds = FloorDivide(time, kNanosPerSecond);
  if (!Fits(months) || !Fits(days) || !Fits(seconds)) return TooLong();
  Temporal duration{.kind = TemporalKind::kDuration,
                    .months = static_cast<int64_t>(months),
                    .days = static_cast<int64_t>(days),
                    .seconds = static_cast<int64_t>(seconds),
                    .nanos = static_cast<int32_t>(time - seconds * kNanosPerSecond)};
  GRAPHDB_RETURN_IF_ERROR(CheckTemporal(duration));
  return duration;
}

absl::StatusOr<Temporal> AddDurations(const Temporal& a, const Temporal& b) {
  const DurationSum first = PartsOf(a);
  const DurationSum second = PartsOf(b);
  return MakeDuration(
      {first.months + second.months, first.days + second.days, first.time + second.time});
}

absl::StatusOr<Temporal> NegateDuration(const Temporal& duration) {
  return Scale(duration, -1, false);
}

absl::StatusOr<Temporal> MultiplyDuration(const Temporal& duration, long double factor) {
  return Scale(duration, factor, false);
}

absl::StatusOr<Temporal> DivideDuration(const Temporal& duration, long double divisor) {
  if (divisor == 0) return absl::InvalidArgumentError("a duration cannot be divided by zero");
  return Scale(duration, divisor, true);
}

}  // namespace graphdb::graph
