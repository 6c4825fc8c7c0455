#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "core/graph/duration.h"
#include "core/graph/point.h"
#include "core/graph/temporal_math.h"
#include "core/graph/temporal_text.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using graph::TemporalKind;

// Here and below, "!" stands for a refusal.
struct NotationCase {
  TemporalKind kind;
  const char* text;
  const char* printed;
};

constexpr NotationCase kNotationCases[] = {
    {TemporalKind::kDate, "2015", "2015-01-01"},
    {TemporalKind::kDate, "201507", "2015-07-01"},
    {TemporalKind::kDate, "2015-07", "2015-07-01"},
    {TemporalKind::kDate, "2015-7-1", "2015-07-01"},
    {TemporalKind::kDate, "2015-W30", "2015-07-20"},
    {TemporalKind::kDate, "2015W30", "2015-07-20"},
    {TemporalKind::kDate, "2015-Q2", "2015-04-01"},
    {TemporalKind::kDate, "-0001-02-03", "-0001-02-03"},
    {TemporalKind::kDate, "2015-02-29", "!"},
    {TemporalKind::kDate, "2015-13-01", "!"},
    {TemporalKind::kDate, "2015-00-01", "!"},
    {TemporalKind::kDate, "2015-366", "!"},
    {TemporalKind::kDate, "2016-W53-1", "!"},
    {TemporalKind::kDate, "2015-W30-8", "!"},
    {TemporalKind::kDate, "2015-Q1-91", "!"},
    {TemporalKind::kDate, "2015-Q5", "!"},
    {TemporalKind::kDate, "20157", "!"},
    {TemporalKind::kDate, "15-07-21", "!"},
    {TemporalKind::kDate, "2015-07-21T10", "!"},
    {TemporalKind::kLocalTime, "21", "21:00"},
    {TemporalKind::kLocalTime, "T2140", "21:40"},
    {TemporalKind::kLocalTime, "214032,142", "21:40:32.142"},
    {TemporalKind::kLocalTime, "21:40:32.1424", "21:40:32.142400"},
    {TemporalKind::kLocalTime, "21:40:32.1424001", "21:40:32.142400100"},
    {TemporalKind::kLocalTime, "24:00", "!"},
    {TemporalKind::kLocalTime, "21:60", "!"},
    {TemporalKind::kLocalTime, "21:40:60", "!"},
    {TemporalKind::kLocalTime, "21:40.5", "!"},
    {TemporalKind::kLocalTime, "21:40Z", "!"},
    {TemporalKind::kTime, "21:40", "21:40Z"},
    {TemporalKind::kTime, "2140-0130", "21:40-01:30"},
    {TemporalKind::kTime, "22+18", "22:00+18:00"},
    {TemporalKind::kTime, "22+18:01", "!"},
    {TemporalKind::kTime, "22[Europe/London]", "!"},
    {TemporalKind::kLocalDateTime, "2015-07-21", "2015-07-21T00:00"},
    {TemporalKind::kLocalDateTime, "2015-07-21 21:40", "2015-07-21T21:40"},
    {TemporalKind::kLocalDateTime, "2015202T21", "2015-07-21T21:00"},
    {TemporalKind::kDateTime, "2015-07-21T21:40[Europe/London]",
     "2015-07-21T21:40+01:00[Europe/London]"},
    {TemporalKind::kDateTime, "2015-01-21T21:40[America/Port-au-Prince]",
     "2015-01-21T21:40-05:00[America/Port-au-Prince]"},
    {TemporalKind::kDateTime, "2015-07-21T21:40-05[Etc/GMT+5]",
     "2015-07-21T21:40-05:00[Etc/GMT+5]"},
    {TemporalKind::kDateTime, "2017-10-29T02:30+01[Europe/Berlin]",
     "2017-10-29T02:30+01:00[Europe/Berlin]"},
    {TemporalKind::kDateTime, "2017-10-29T02:30[Europe/Berlin]",
     "2017-10-29T02:30+02:00[Europe/Berlin]"},
    {TemporalKind::kDateTime, "2017-03-26T02:30[Europe/Berlin]",
     "2017-03-26T03:30+02:00[Europe/Berlin]"},
    {TemporalKind::kDateTime, "2015-07-21T21:40+05[Europe/London]", "!"},
    {TemporalKind::kDateTime, "2015-07-21T21:40[Europe/Nowhere]", "!"},
    {TemporalKind::kDateTime, "2015-07-21T21:40[Europe/London", "!"},
    {TemporalKind::kDateTime, "2015-07-21T21:40Z[]", "!"},
    {TemporalKind::kDuration, "P2012-02-02T14:37:21.545", "P2012Y2M2DT14H37M21.545S"},
    {TemporalKind::kDuration, "P20120202", "P2012Y2M2D"},
    {TemporalKind::kDuration, "P2.5W", "P17DT12H"},
    {TemporalKind::kDuration, "P0.75M", "P22DT19H51M49.5S"},
    {TemporalKind::kDuration, "PT0.75M", "PT45S"},
    {TemporalKind::kDuration, "-P1Y-2DT3H", "P-1Y2DT-3H"},
    {TemporalKind::kDuration, "P0D", "PT0S"},
    {TemporalKind::kDuration, "P2012-0202", "!"},
    {TemporalKind::kDuration, "P", "!"},
    {TemporalKind::kDuration, "P1DT", "!"},
    {TemporalKind::kDuration, "1D", "!"},
    {TemporalKind::kDuration, "P1D1Y", "!"},
    {TemporalKind::kDuration, "P9999999999999999999Y", "!"},
    {TemporalKind::kDuration, "P9999999999999999999D", "!"},
    {TemporalKind::kDuration, "PT9999999999999999999S", "!"},
    {TemporalKind::kDuration, "PT-9999999999999999999S", "!"},
    {TemporalKind::kDuration, "P999999999999999D", "!"},
};

constexpr std::pair<const char*, const char*> kPointCases[] = {
    {"{x: 1, y: 2}", "point({x: 1.0, y: 2.0, crs: 'cartesian'})"},
    {" point({X: -0.0, 'y': \"2\", z: 3}) ",
     "point({x: 0.0, y: 2.0, z: 3.0, crs: 'cartesian-3d'})"},
    {"{longitude: 190, latitude: 90}", "point({x: -170.0, y: 90.0, crs: 'wgs-84'})"},
    {"{longitude: 1, latitude: 2, height: 3}", "point({x: 1.0, y: 2.0, z: 3.0, crs: 'wgs-84-3d'})"},
    {"{x: 180, y: 2, crs: 'WGS-84'}", "point({x: 180.0, y: 2.0, crs: 'wgs-84'})"},
    {"{x: 1, y: 2, srid: 4326, crs: wgs-84}", "point({x: 1.0, y: 2.0, crs: 'wgs-84'})"},
    {"{x: 1, y: 2, srid: 4326, crs: cartesian}", "!"},
    {"{x: 1, y: 2, srid: 1}", "!"},
    {"{x: 1, y: 2, crs: 'flat'}", "!"},
    {"{x: 1, y: 2, crs: 'cartesian-3d'}", "!"},
    {"{x: 1, y: 2, z: 3, crs: 'cartesian'}", "!"},
    {"{longitude: 1, latitude: 2, crs: 'cartesian'}", "!"},
    {"{longitude: 1, latitude: 91}", "!"},
    {"{x: 1}", "!"},
    {"{y: 1}", "!"},
    {"{x: 1, y: 2, w: 3}", "!"},
    {"{x: 1, y: 2, x: 3}", "!"},
    {"{x: one, y: 2}", "!"},
    {"{x: inf, y: 2}", "!"},
    {"x: 1, y: 2}", "!"},
    {"{x: 1, y: 2", "!"},
    {"point({x: 1, y: 2}", "!"},
};

std::string PrintedOrRefused(const absl::StatusOr<graph::Temporal>& value) {
  return value.ok() ? graph::TemporalText(*value) : "!";
}

graph::Temporal TemporalOrEpoch(TemporalKind kind, absl::string_view text) {
  return graph::ParseTemporal(kind, text).value_or(graph::Temporal{kind});
}

// A day in each notation of ISO 8601.
void CheckNotationsOfDay(Random& rng, TrialReport& report) {
  const absl::CivilDay day = absl::CivilDay(1990, 1, 1) + rng.Between(0, 20'000);
  const int weekday = static_cast<int>(absl::GetWeekday(day)) + 1;
  const absl::CivilDay thursday = day + (4 - weekday);
  const int quarter = (day.month() + 2) / 3;
  const std::string calendar = absl::FormatCivilTime(day);
  for (const char* const dash : {"-", ""}) {
    const std::string texts[] = {
        absl::StrFormat("%d%s%02d%s%02d", day.year(), dash, day.month(), dash, day.day()),
        absl::StrFormat("%d%s%03d", day.year(), dash, absl::GetYearDay(day)),
        absl::StrFormat("%d%sW%02d%s%d", thursday.year(), dash,
                        (absl::GetYearDay(thursday) + 6) / 7, dash, weekday),
        absl::StrFormat("%d%sQ%d%s%02d", day.year(), dash, quarter, dash,
                        day - absl::CivilDay(day.year(), 3 * quarter - 2, 1) + 1)};
    for (const std::string& text : texts) {
      report.ExpectEqual(text, calendar,
                         PrintedOrRefused(graph::ParseTemporal(TemporalKind::kDate, text)));
    }
  }
}

void CheckZoneNotations(TrialReport& report) {
  constexpr std::pair<const char*, int> kZones[] = {
      {"GMT+2", 7200}, {"UTC-01:30", -5400}, {"UT+01", 3600}, {"Z", 0},
      {"+19", -1},     {"+1x", -1},          {"+", -1},       {"CET+1", -1}};
  for (const auto& [text, offset] : kZones) {
    const absl::StatusOr<graph::Zone> zone = graph::ParseZone(text);
    report.ExpectEqual(text, offset, zone.ok() ? zone->offset : -1);
  }
}

void CheckDurations(TrialReport& report) {
  const graph::Temporal time = TemporalOrEpoch(TemporalKind::kLocalTime, "10:00");
  const graph::Temporal moment = TemporalOrEpoch(TemporalKind::kLocalDateTime, "2015-07-21T12:30");
  const auto between = [](const graph::Temporal& from, const graph::Temporal& to) {
    return PrintedOrRefused(graph::DurationBetween(from, to, graph::BetweenUnit::kAll));
  };
  report.ExpectEqual("from a time to a moment", "PT2H30M", between(time, moment));
  report.ExpectEqual("from a moment to a time", "PT-2H-30M", between(moment, time));
  const graph::Temporal length = TemporalOrEpoch(TemporalKind::kDuration, "P2M4DT6H");
  constexpr std::pair<double, const char*> kProducts[] = {
      {0.5, "P1M2DT3H"}, {-2, "P-4M-8DT-12H"}, {1e18, "!"}, {1e300, "!"}, {NAN, "!"}};
  for (const auto& [factor, product] : kProducts) {
    report.ExpectEqual(absl::StrCat("a duration times ", factor), product,
                       PrintedOrRefused(graph::MultiplyDuration(length, factor)));
  }
  report.ExpectEqual("a division by 0", "!", PrintedOrRefused(graph::DivideDuration(length, 0)));
}

void CheckPointNotations(TrialReport& report) {
  for (const auto& [text, printed] : kPointCases) {
    const absl::StatusOr<graph::Point> point = graph::ParsePoint(text);
    report.ExpectEqual(text, printed, point.ok() ? graph::PointText(*point) : "!");
  }
  constexpr std::pair<const char*, uint32_t> kSystems[] = {{"{x: 1, y: 2}", 4326},
                                                           {"{x: 1, y: 2, srid: 7203}", 7203},
                                                           {"{x: 1, y: 2, crs: cartesian}", 7203}};
  for (const auto& [text, srid] : kSystems) {
    const absl::StatusOr<graph::Point> point = graph::ParsePoint(text, "wgs-84");
    report.ExpectEqual(absl::StrCat(text, " with a default"), srid, point.ok() ? point->srid : 0);
  }
  report.Expect(!graph::Distance({graph::kWgs84}, {graph::kCartesian}).has_value(),
                "points of two systems have a distance");
}

}  // namespace

void TryNotations(Random& rng, TrialReport& report) {
  report.BeginCase("the notation of a value");
  for (const NotationCase& one : kNotationCases) {
    report.ExpectEqual(one.text, one.printed,
                       PrintedOrRefused(graph::ParseTemporal(one.kind, one.text)));
  }
  for (int i = 0; i < 8; ++i) CheckNotationsOfDay(rng, report);
  CheckZoneNotations(report);
  CheckDurations(report);
  CheckPointNotations(report);
}

}  // namespace graphdb::sim
