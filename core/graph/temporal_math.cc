#include "core/graph/temporal_math.h"

#include <tuple>
#include <utility>

#include "core/base/status_macros.h"
#include "core/graph/calendar.h"
#include "core/graph/duration.h"
#include "core/graph/time_zone.h"

namespace graphdb::graph {
namespace {

// More than lie between any two dates.
constexpr int64_t kMonthsMax = 25 * kYearMax;
constexpr int64_t kDaysMax = 31 * kMonthsMax;

absl::int128 EpochNanos(const Temporal& value) {
  return absl::int128(value.epoch_seconds()) * kNanosPerSecond + value.nanos;
}

Temporal MoveDate(Temporal value, int64_t months, int64_t days) {
  if (months == 0 && days == 0) return value;
  value.days = DaysSinceEpoch(AddMonths(value.date(), months)) + days;
  return AtLocalTime(value, ZoneOf(value));
}

// A kDateTime.
Temporal Complete(Temporal value, const Temporal& other) {
  if (!HasDate(value.kind)) value.days = other.days;
  if (!HasZone(value.kind)) return AtLocalTime(value, ZoneLentBy(other));
  value.kind = TemporalKind::kDateTime;
  return value;
}

// The last date on which the time of day of `from` is not beyond `to`, in the zone of `from`.
Day LastWholeDay(const Temporal& from, const Temporal& to) {
  const Temporal end = AtInstant(to.epoch_seconds(), to.nanos, ZoneOf(from));
  const auto order = std::tie(end.seconds, end.nanos) <=> std::tie(from.seconds, from.nanos);
  if (end.days > from.days && order < 0) return end.date() - 1;
  if (end.days < from.days && order > 0) return end.date() + 1;
  return end.date();
}

int64_t MonthsBetween(Day from, Day to) {
  const auto packed = [](Day day) { return (day.year() * 12 + day.month()) * 32 + day.day(); };
  return (packed(to) - packed(from)) / 32;
}

}  // namespace

Temporal Narrow(Temporal value, TemporalKind kind) {
  value.kind = kind;
  if (!HasDate(kind)) value.days = 0;
  if (!HasTime(kind)) value.seconds = value.nanos = 0;
  if (!HasZone(kind)) value.offset = 0;
  if (kind != TemporalKind::kDateTime) value.zone.clear();
  return value;
}

absl::StatusOr<Temporal> AddDuration(const Temporal& value, const Temporal& duration) {
  absl::int128 elapsed = PartsOf(duration).time;
  if (!HasTime(value.kind)) elapsed -= elapsed % kNanosPerDay;
  if (!HasDate(value.kind)) elapsed %= kNanosPerDay;
  Temporal moved = value;
  if (HasDate(value.kind)) {
    GRAPHDB_RETURN_IF_ERROR(CheckField("months", duration.months, -kMonthsMax, kMonthsMax));
    GRAPHDB_RETURN_IF_ERROR(CheckField("days", duration.days, -kDaysMax, kDaysMax));
    GRAPHDB_RETURN_IF_ERROR(CheckField("seconds", duration.seconds, -kDaysMax * kSecondsPerDay,
                                       kDaysMax * kSecondsPerDay));
    // Each step settles the offset, as in DurationBetween.
    moved = MoveDate(MoveDate(value, duration.months, 0), 0, duration.days);
  }
  const absl::int128 nanos = EpochNanos(moved) + elapsed;
  const absl::int128 seconds = FloorDivide(nanos, kNanosPerSecond);
  Temporal result =
      Narrow(AtInstant(static_cast<int64_t>(seconds),
                       static_cast<int32_t>(nanos - seconds * kNanosPerSecond), ZoneOf(moved)),
             value.kind);
  GRAPHDB_RETURN_IF_ERROR(CheckTemporal(result));
  return result;
}

absl::StatusOr<Temporal> DurationBetween(const Temporal& from, const Temporal& to,
                                         BetweenUnit unit) {
  const bool all = unit == BetweenUnit::kAll;
  // A time takes the other's date, but may be a whole day away from it in another zone.
  const bool dates =
      all ? HasDate(from.kind) && HasDate(to.kind) : HasDate(from.kind) || HasDate(to.kind);
  Temporal start = Complete(from, to);
  const Temporal end = Complete(to, from);
  // A local time moves by itself and borrows the zone again, so a skipped hour does not shift it.
  Temporal moved = from;
  const auto move = [&](int64_t months, int64_t days) {
    moved = Narrow(MoveDate(std::move(moved), months, days), from.kind);
    start = Complete(moved, to);
  };
  DurationSum sum;
  if (dates && (all || unit == BetweenUnit::kMonths)) {
    const int64_t months = MonthsBetween(start.date(), LastWholeDay(start, end));
    move(months, 0);
    sum.months = absl::int128(months) * kNanosPerMonth;
  }
  if (dates && (all || unit == BetweenUnit::kDays)) {
    const int64_t days = LastWholeDay(start, end) - start.date();
    move(0, days);
    sum.days = absl::int128(days) * kNanosPerDay;
  }
  if (all || unit == BetweenUnit::kSeconds) sum.time = EpochNanos(end) - EpochNanos(start);
  return MakeDuration(sum);
}

}  // namespace graphdb::graph
