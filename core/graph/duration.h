// Arithmetic on durations. A duration has months, days and seconds, which are never converted into
// each other, except that a fraction of a month or a day passes to the next smaller unit. For that,
// a month has the average length of 30.436875 days.
//
// Errors: kInvalidArgument if a result is out of range.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "absl/numeric/int128.h"
#include "absl/status/statusor.h"
#include "core/graph/temporal.h"

namespace graphdb::graph {

// The three parts of a duration that is being computed, each in nanoseconds.
struct DurationSum {
  absl::int128 months = 0;
  absl::int128 days = 0;
  absl::int128 time = 0;
};

// A unit of length: the part that it is added to, and its nanoseconds.
struct DurationUnit {
  absl::int128 DurationSum::* part;
  int64_t nanos;
};

inline constexpr int64_t kNanosPerDay = kSecondsPerDay * kNanosPerSecond;
inline constexpr int64_t kNanosPerMonth = kSecondsPerAverageMonth * kNanosPerSecond;
inline constexpr DurationUnit kYearUnit{&DurationSum::months, 12 * kNanosPerMonth};
inline constexpr DurationUnit kMonthUnit{&DurationSum::months, kNanosPerMonth};
inline constexpr DurationUnit kWeekUnit{&DurationSum::days, 7 * kNanosPerDay};
inline constexpr DurationUnit kDayUnit{&DurationSum::days, kNanosPerDay};
inline constexpr DurationUnit kHourUnit{&DurationSum::time, 3600 * kNanosPerSecond};
inline constexpr DurationUnit kMinuteUnit{&DurationSum::time, 60 * kNanosPerSecond};
inline constexpr DurationUnit kSecondUnit{&DurationSum::time, kNanosPerSecond};

absl::Status AddAmount(long double amount, const DurationUnit& unit, DurationSum* sum);
DurationSum PartsOf(const Temporal& duration);
absl::StatusOr<Temporal> MakeDuration(const DurationSum& sum);

absl::StatusOr<Temporal> AddDurations(const Temporal& a, const Temporal& b);
absl::StatusOr<Temporal> NegateDuration(const Temporal& duration);
absl::StatusOr<Temporal> MultiplyDuration(const Temporal& duration, long double factor);
absl::StatusOr<Temporal> DivideDuration(const Temporal& duration, long double divisor);

}  // namespace graphdb::graph
