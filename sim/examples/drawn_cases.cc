#include "sim/examples/drawn_cases.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/examples/value_text.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::sim {
namespace {

using Time = v1::TemporalValue;

constexpr int64_t kBillion = 1'000'000'000;
constexpr int64_t kDay = 86'400;
constexpr const char* kConstructors[] = {
    "", "date", "localtime", "time", "localdatetime", "datetime", "duration"};

template <typename T, size_t kSize>
T OneOf(Random& rng, const T (&choices)[kSize]) {
  return choices[rng.Below(kSize)];
}

// Near the ends of the encodings of integers.
int64_t DrawInteger(Random& rng) {
  const uint64_t power = uint64_t{1} << OneOf(rng, {0, 4, 7, 8, 15, 16, 31, 32, 53, 63});
  const uint64_t near = power + static_cast<uint64_t>(rng.Between(-1, 1));
  return static_cast<int64_t>(rng.Chance(1, 2) ? near : 0 - near);
}

// Near the ends of the encodings of sizes.
size_t DrawSize(Random& rng) {
  return OneOf(rng, {0u, 1u, 2u, 3u, 15u, 16u, 17u, 127u, 128u, 255u, 256u});
}

CivilDate DrawDate(Random& rng) {
  CivilDate date;
  date.year = OneOf(rng, {-999'999'000, -400, 0, 1000, 1900, 1970, 2000, 2024, 9999, 999'999'000});
  date.year += rng.Between(-4, 4);
  date.month = rng.Chance(1, 2) ? OneOf(rng, {1, 2, 12}) : rng.Between(1, 12);
  const int64_t last = DaysInMonth(date.year, date.month);
  date.day = rng.Chance(1, 2) ? OneOf(rng, {int64_t{1}, last}) : rng.Between(1, last);
  return date;
}

v1::Value DrawTemporal(Random& rng, Time::Kind kind) {
  v1::Value value;
  Time& out = *value.mutable_temporal_value();
  out.set_kind(kind);
  if (kind != Time::TIME && kind != Time::LOCAL_TIME) out.set_days(DayNumber(DrawDate(rng)));
  if (kind == Time::DATE) return value;
  out.set_seconds(rng.Chance(1, 3) ? OneOf(rng, {0, 60, 3600, 86'399}) : rng.Between(0, kDay - 1));
  const int64_t unit = OneOf(rng, {1, 1000, 1'000'000, 1'000'000'000});
  out.set_nanos(static_cast<int32_t>(rng.Between(0, kBillion - 1) / unit * unit));
  if (kind == Time::DURATION) {
    out.set_months(rng.Between(-26, 26));
    out.set_days(rng.Between(-2, 2) * 17);
    out.set_seconds(out.seconds() * rng.Between(-2, 2));
  } else if (kind == Time::TIME || kind == Time::DATE_TIME) {
    out.set_offset_seconds(OneOf(rng, {0, 1, -60, 3600, -12'600, 20'715, 64'800, -64'800}));
  }
  if (kind == Time::DATE_TIME && rng.Chance(1, 3)) {
    const bool summer = rng.Chance(1, 2);
    out.set_days(DayNumber({rng.Between(2008, 2020), summer ? 7 : 1, 15}));
    out.set_zone("America/New_York");
    out.set_offset_seconds(summer ? -4 * 3600 : -5 * 3600);
  }
  return value;
}

v1::Value DrawAnyTemporal(Random& rng) {
  return DrawTemporal(rng, static_cast<Time::Kind>(rng.Between(Time::DATE, Time::DURATION)));
}

// Neither null nor NaN, so it equals itself.
v1::Value DrawScalar(Random& rng) {
  v1::Value value;
  const uint64_t kind = rng.Below(10);
  if (kind == 0) value.set_bool_value(rng.Chance(1, 2));
  if (kind == 1 || kind == 2) value.set_int_value(DrawInteger(rng));
  if (kind == 3) {
    const double any = std::bit_cast<double>(rng.Next());
    value.set_float_value(OneOf(rng, {std::isnan(any) ? 0.5 : any, -0.0, HUGE_VAL, 5e-324}));
  }
  if (kind == 4 || kind == 5) {
    std::string& text = kind == 4 ? *value.mutable_string_value() : *value.mutable_bytes_value();
    const size_t size = DrawSize(rng);
    if (size >= 15) text = kind == 4 ? "\xc3\xa9\xf0\x9f\x98\x80" : "\xff\x80";
    while (text.size() < size) text += OneOf(rng, {'a', 'Z', '\0', '\x01', '\''});
  }
  if (kind == 6) {
    v1::PointValue& point = *value.mutable_point_value();
    point.set_srid(OneOf(rng, {4326u, 4979u, 7203u, 9157u}));
    point.set_x(static_cast<double>(rng.Between(-4, 4)) * 45);
    point.set_y(static_cast<double>(rng.Between(-4, 4)) * 22.5);
    if (point.srid() == 4979 || point.srid() == 9157) point.set_z(OneOf(rng, {0.0, -1.25, 1e9}));
  }
  return kind < 7 ? value : DrawAnyTemporal(rng);
}

// A value of depth 1 can be stored in a property.
v1::Value DrawValue(Random& rng, int depth) {
  if (depth == 0 || rng.Chance(1, 2)) return DrawScalar(rng);
  v1::Value value;
  if (depth > 1 && rng.Chance(1, 6)) return value;
  const bool is_map = depth > 1 && rng.Chance(1, 2);
  is_map ? (void)value.mutable_map_value() : (void)value.mutable_list_value();
  const size_t size = rng.Chance(1, 6) ? DrawSize(rng) : rng.Below(4);
  for (size_t i = 0; i < size; ++i) {
    v1::MapEntry* const entry = is_map ? value.mutable_map_value()->add_entries() : nullptr;
    if (is_map) entry->set_key(absl::StrFormat("k%03d", i));
    v1::Value& item = is_map ? *entry->mutable_value() : *value.mutable_list_value()->add_items();
    item.set_int_value(static_cast<int64_t>(i));
    if (i < 4) item = DrawValue(rng, depth - 1);
  }
  return value;
}

// A statement that returns one row.
class RowStep {
 public:
  explicit RowStep(absl::string_view start) { step_.text = absl::StrCat(start, "RETURN "); }

  // Returns the reference to the parameter.
  std::string Parameter(const v1::Value& value) {
    v1::MapEntry& entry = *step_.parameters.add_entries();
    entry.set_key(absl::StrFormat("p%02d", step_.parameters.entries_size()));
    *entry.mutable_value() = value;
    return "$" + entry.key();
  }

  void Column(const std::string& expression, const absl::AlphaNum& expected) {
    const bool first = step_.column_origins.empty();
    step_.column_origins.push_back("drawn case, " + expression);
    const std::string name = absl::StrCat("c", step_.column_origins.size());
    absl::StrAppend(&step_.text, first ? "" : ", ", expression, " AS ", name);
    absl::StrAppend(&columns_, first ? "" : " | ", name);
    absl::StrAppend(&step_.expected, first ? "" : " | ", expected);
  }

  ExampleStep Finish() {
    step_.origin = "drawn case";
    step_.expected = absl::StrCat(columns_, kPartSeparator, step_.expected);
    return std::move(step_);
  }

 private:
  ExampleStep step_;
  std::string columns_;
};

ExampleCase DrawRoundTrip(Random& rng) {
  RowStep step("");
  for (int i = 0; i < 12; ++i) {
    const v1::Value value = DrawValue(rng, i % 4);
    step.Column(step.Parameter(value), ExampleText(value));
  }
  return {{step.Finish()}};
}

// Integers beside floats are stored as floats. Returns whether items of different types remain.
bool ConvertForStorage(v1::Value* value) {
  if (!value->has_list_value()) return false;
  auto& items = *value->mutable_list_value()->mutable_items();
  std::set<v1::Value::KindCase> kinds;
  for (const v1::Value& item : items) kinds.insert(item.kind_case());
  if (kinds != std::set{v1::Value::kIntValue, v1::Value::kFloatValue}) return kinds.size() > 1;
  for (v1::Value& item : items) {
    if (item.has_int_value()) item.set_float_value(static_cast<double>(item.int_value()));
  }
  return false;
}

ExampleCase DrawStorage(Random& rng) {
  RowStep read("MATCH (n:Stored@@)-[r]->() ");
  std::string properties;
  bool mixes_types = false;
  for (int i = 0; i < 8; ++i) {
    v1::Value value = DrawValue(rng, 1);
    const std::string parameter = read.Parameter(value);
    mixes_types |= ConvertForStorage(&value);
    absl::StrAppend(&properties, i == 0 ? "" : ", ", "v", i, ": ", parameter);
    read.Column(absl::StrCat("n.v", i), ExampleText(value));
    read.Column(absl::StrCat("r.v", i), ExampleText(value));
    read.Column(absl::StrCat("n.v", i, " = ", read.Parameter(value)), "true");
  }
  const ExampleStep check = read.Finish();
  ExampleStep write;
  write.origin = check.origin;
  write.writes = true;
  write.parameters = check.parameters;
  write.text = absl::StrCat("CREATE (:Stored@@ {", properties, "})-[:T {", properties, "}]->()");
  write.expected = "stats: nodes+2 rels+1 props+16 labels+1";
  if (mixes_types) absl::StrAppend(&write.expected, kPartSeparator, "RefusedByNeo4j **mixed types");
  return {{write, check}};
}

// toString() always shows the seconds, and no zero at the end of their fraction.
std::string WithWholeClock(const v1::Value& value, std::string text) {
  const Time& time = value.temporal_value();
  if (time.kind() == Time::DATE || time.kind() == Time::DURATION) return text;
  const bool has_date = time.kind() != Time::TIME && time.kind() != Time::LOCAL_TIME;
  const size_t begin = has_date ? text.find('T') + 1 : 0;
  size_t end = std::min(text.find_first_not_of("0123456789:.", begin), text.size());
  if (time.seconds() % 60 == 0 && time.nanos() == 0) return text.insert(end, ":00");
  while (time.nanos() != 0 && text[end - 1] == '0') text.erase(--end, 1);
  return text;
}

ExampleCase DrawTemporalTexts(Random& rng) {
  RowStep step("");
  for (int i = 0; i < 8; ++i) {
    const v1::Value value = DrawAnyTemporal(rng);
    const std::string text = ExampleText(value);
    step.Column(absl::StrCat("toString(", step.Parameter(value), ")"),
                "'" + WithWholeClock(value, text) + "'");
    step.Column(absl::StrCat(kConstructors[value.temporal_value().kind()], "('", text, "')"), text);
  }
  return {{step.Finish()}};
}

std::string DateText(int64_t day_number) {
  v1::Value value;
  value.mutable_temporal_value()->set_kind(Time::DATE);
  value.mutable_temporal_value()->set_days(day_number);
  return ExampleText(value);
}

void AddComponents(const std::string& name, int64_t number, RowStep* step) {
  const CivilDate date = DateOfDay(number);
  const int64_t weekday = ((number + 3) % 7 + 7) % 7 + 1;  // 1970-01-01 was a Thursday
  const int64_t thursday = number + 4 - weekday;
  const int64_t week_year = DateOfDay(thursday).year;
  const int64_t week = (thursday - DayNumber({week_year, 1, 1})) / 7 + 1;
  const int64_t quarter = (date.month - 1) / 3 + 1;
  const int64_t of_quarter = number - DayNumber({date.year, 3 * quarter - 2, 1}) + 1;
  const int64_t ordinal = number - DayNumber({date.year, 1, 1}) + 1;
  const std::pair<const char*, int64_t> components[] = {
      {"year", date.year},  {"month", date.month},        {"day", date.day},
      {"week", week},       {"weekYear", week_year},      {"dayOfWeek", weekday},
      {"quarter", quarter}, {"dayOfQuarter", of_quarter}, {"ordinalDay", ordinal}};
  for (const auto& [key, value] : components) step->Column(absl::StrCat(name, ".", key), value);
  const std::string text = DateText(number);
  step->Column(
      absl::StrFormat("date({year: %d, week: %d, dayOfWeek: %d})", week_year, week, weekday), text);
  step->Column(absl::StrFormat("date({year: %d, quarter: %d, dayOfQuarter: %d})", date.year,
                               quarter, of_quarter),
               text);
  step->Column(absl::StrFormat("date({year: %d, ordinalDay: %d})", date.year, ordinal), text);
  step->Column("date.truncate('week', " + name + ")", DateText(number - weekday + 1));
  step->Column("date.truncate('weekYear', " + name + ")", DateText(thursday - 3 - 7 * (week - 1)));
}

// Months are added first, and the day is cut to the length of the month that results.
v1::Value Add(v1::Value value, const Time& duration) {
  Time& sum = *value.mutable_temporal_value();
  CivilDate date = DateOfDay(sum.days());
  const int64_t months = date.year * 12 + date.month - 1 + duration.months();
  date.month = (months % 12 + 12) % 12 + 1;
  date.year = (months - date.month + 1) / 12;
  date.day = std::min(date.day, DaysInMonth(date.year, date.month));
  const int64_t nanos = int64_t{sum.nanos()} + duration.nanos();
  const int64_t seconds = sum.seconds() + duration.seconds() + nanos / kBillion;
  sum.set_nanos(static_cast<int32_t>(nanos % kBillion));
  sum.set_seconds((seconds % kDay + kDay) % kDay);
  sum.set_days(DayNumber(date) + duration.days() + (seconds - sum.seconds()) / kDay);
  return value;
}

ExampleCase DrawCalendar(Random& rng) {
  RowStep step("");
  const v1::Value start = DrawTemporal(rng, Time::LOCAL_DATE_TIME);
  const std::string from = step.Parameter(start);
  AddComponents(from, start.temporal_value().days(), &step);
  for (int i = 0; i < 3; ++i) {
    const v1::Value duration = DrawTemporal(rng, Time::DURATION);
    const v1::Value end = Add(start, duration.temporal_value());
    const std::string to = step.Parameter(end);
    step.Column(absl::StrCat(from, " + ", step.Parameter(duration)), ExampleText(end));
    step.Column(absl::StrFormat("%s + duration.between(%s, %s)", from, from, to), ExampleText(end));
    step.Column(absl::StrFormat("duration.inDays(date(%s), date(%s)).days", from, to),
                end.temporal_value().days() - start.temporal_value().days());
  }
  return {{step.Finish()}};
}

}  // namespace

ExampleCase DrawExampleCase(Random& rng) {
  return OneOf(rng, {&DrawRoundTrip, &DrawStorage, &DrawTemporalTexts, &DrawCalendar})(rng);
}

}  // namespace graphdb::sim
// NOLINTEND(misc-no-recursion)
