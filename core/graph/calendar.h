// The three other ways in which ISO 8601 names a day: by week, by quarter and by its number in the
// year. Each function that makes a day refuses a field that is out of range (kInvalidArgument).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"

namespace graphdb::graph {

using Day = absl::CivilDay;

absl::Status CheckField(absl::string_view name, int64_t value, int64_t first, int64_t last);

absl::StatusOr<Day> CalendarDay(int64_t year, int64_t month, int64_t day);
absl::StatusOr<Day> WeekDay(int64_t week_year, int64_t week, int64_t day_of_week);
absl::StatusOr<Day> QuarterDay(int64_t year, int64_t quarter, int64_t day_of_quarter);
absl::StatusOr<Day> OrdinalDay(int64_t year, int64_t ordinal);

int64_t DaysSinceEpoch(Day day);
int DayOfWeek(Day day);  // Monday is 1
int64_t WeekYear(Day day);
int Week(Day day);
int Quarter(Day day);
Day FirstOfQuarter(Day day);
// The same day of another month, or that month's last day.
Day AddMonths(Day day, int64_t months);

// Rounds toward negative infinity; `divisor` is positive.
template <typename T>
T FloorDivide(T value, int64_t divisor) {
  return value / divisor - (value % divisor < 0 ? 1 : 0);
}

}  // namespace graphdb::graph
