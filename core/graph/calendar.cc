#include "core/graph/calendar.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/temporal.h"

namespace graphdb::graph {
namespace {

int64_t Length(absl::CivilMonth month) { return Day(month + 1) - Day(month); }

// A week belongs to the year of its Thursday.
Day Thursday(Day day) { return day + (4 - DayOfWeek(day)); }

absl::Status CheckYear(int64_t year) { return CheckField("year", year, -kYearMax, kYearMax); }

}  // namespace

absl::Status CheckField(absl::string_view name, int64_t value, int64_t first, int64_t last) {
  if (value >= first && value <= last) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(name, " must be between ", first, " and ", last, ", not ", value));
}

absl::StatusOr<Day> CalendarDay(int64_t year, int64_t month, int64_t day) {
  GRAPHDB_RETURN_IF_ERROR(CheckYear(year));
  GRAPHDB_RETURN_IF_ERROR(CheckField("month", month, 1, 12));
  GRAPHDB_RETURN_IF_ERROR(CheckField("day", day, 1, Length(absl::CivilMonth(year, month))));
  return Day(year, month, day);
}

absl::StatusOr<Day> WeekDay(int64_t week_year, int64_t week, int64_t day_of_week) {
  GRAPHDB_RETURN_IF_ERROR(CheckYear(week_year));
  GRAPHDB_RETURN_IF_ERROR(CheckField("week", week, 1, Week(Day(week_year, 12, 28))));
  GRAPHDB_RETURN_IF_ERROR(CheckField("dayOfWeek", day_of_week, 1, 7));
  return Thursday(Day(week_year, 1, 4)) + ((week - 1) * 7 + day_of_week - 4);
}

absl::StatusOr<Day> QuarterDay(int64_t year, int64_t quarter, int64_t day_of_quarter) {
  GRAPHDB_RETURN_IF_ERROR(CheckYear(year));
  GRAPHDB_RETURN_IF_ERROR(CheckField("quarter", quarter, 1, 4));
  const Day first(year, quarter * 3 - 2, 1);
  GRAPHDB_RETURN_IF_ERROR(
      CheckField("dayOfQuarter", day_of_quarter, 1, AddMonths(first, 3) - first));
  return first + (day_of_quarter - 1);
}

absl::StatusOr<Day> OrdinalDay(int64_t year, int64_t ordinal) {
  GRAPHDB_RETURN_IF_ERROR(CheckYear(year));
  GRAPHDB_RETURN_IF_ERROR(CheckField("ordinalDay", ordinal, 1, Day(year + 1) - Day(year)));
  return Day(year) + (ordinal - 1);
}

int64_t DaysSinceEpoch(Day day) { return day - Day(1970, 1, 1); }

int DayOfWeek(Day day) { return static_cast<int>(absl::GetWeekday(day)) + 1; }

int64_t WeekYear(Day day) { return Thursday(day).year(); }

int Week(Day day) { return (absl::GetYearDay(Thursday(day)) - 1) / 7 + 1; }

int Quarter(Day day) { return (day.month() + 2) / 3; }

Day FirstOfQuarter(Day day) { return Day(day.year(), Quarter(day) * 3 - 2, 1); }

Day AddMonths(Day day, int64_t months) {
  const absl::CivilMonth month = absl::CivilMonth(day) + months;
  return Day(month) + (std::min<int64_t>(day.day(), Length(month)) - 1);
}

}  // namespace graphdb::graph
