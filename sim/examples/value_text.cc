#include "sim/examples/value_text.h"

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::sim {
namespace {

using Time = v1::TemporalValue;

constexpr int64_t kDaysPerCycle = 146'097;  // of 400 years
constexpr int64_t kDaysBefore1970 = 719'528;

// The days from the start of a cycle to the start of one of its years.
int64_t DaysBeforeYear(int64_t year) {
  return year * 365 + (year + 3) / 4 - (year + 99) / 100 + (year + 399) / 400;
}

std::string FloatText(double number) {
  if (std::isnan(number)) return "NaN";
  char buffer[32];
  const std::string text(buffer, std::to_chars(buffer, std::end(buffer), number).ptr);
  return text.find_first_of(".en") == std::string::npos ? text + ".0" : text;
}

std::string Part(int64_t amount, const char* unit) {
  return amount == 0 ? "" : absl::StrCat(amount, unit);
}

std::string IsoDurationText(const Time& value) {
  const bool negative = value.seconds() < 0;
  const bool borrows = negative && value.nanos() > 0;
  const int64_t seconds = value.seconds() + (borrows ? 1 : 0);
  std::string last = absl::StrFormat("%s%d.%09d", negative ? "-" : "", std::abs(seconds % 60),
                                     borrows ? 1'000'000'000 - value.nanos() : value.nanos());
  last.erase(last.find_last_not_of('0') + 1);
  const std::string time = Part(seconds / 3600, "H") + Part(seconds % 3600 / 60, "M") +
                           (value.nanos() == 0 ? Part(seconds % 60, "S") : last + "S");
  const std::string date =
      Part(value.months() / 12, "Y") + Part(value.months() % 12, "M") + Part(value.days(), "D");
  if (!time.empty()) return absl::StrCat("P", date, "T", time);
  return date.empty() ? "PT0S" : "P" + date;
}

std::string ClockText(int64_t seconds, int32_t nanos) {
  std::string text = absl::StrFormat("%02d:%02d:%02d.%09d", seconds / 3600, seconds % 3600 / 60,
                                     seconds % 60, nanos);
  while (absl::EndsWith(text, "000")) text.resize(text.size() - 3);
  return std::string(absl::StripSuffix(absl::StripSuffix(text, ":00."), "."));
}

// A field that the kind does not use is shown if it is set, so that no expected text matches.
std::string TemporalText(const Time& value) {
  const Time::Kind kind = value.kind();
  if (kind == Time::DURATION) return IsoDurationText(value);
  const bool has_date = (kind != Time::TIME && kind != Time::LOCAL_TIME) || value.days() != 0;
  std::string text = Part(value.months(), " months ");
  if (has_date) {
    const CivilDate date = DateOfDay(value.days());
    if (date.year < 0 || date.year > 9999) text += date.year < 0 ? "-" : "+";
    absl::StrAppendFormat(&text, "%04d-%02d-%02d", std::abs(date.year), date.month, date.day);
  }
  if (kind != Time::DATE || value.seconds() != 0 || value.nanos() != 0) {
    absl::StrAppend(&text, has_date ? "T" : "", ClockText(value.seconds(), value.nanos()));
  }
  const int32_t offset = value.offset_seconds();
  if (offset != 0) absl::StrAppend(&text, offset < 0 ? "-" : "+", ClockText(std::abs(offset), 0));
  if (offset == 0 && (kind == Time::TIME || kind == Time::DATE_TIME)) text += "Z";
  return value.zone().empty() ? text : absl::StrCat(text, "[", value.zone(), "]");
}

std::string MapText(const v1::MapValue& map, const std::map<std::string, uint64_t>& ids = {}) {
  std::vector<std::string> entries;
  for (const v1::MapEntry& entry : map.entries()) {
    const auto id = ids.find(entry.key());
    const bool same =
        id != ids.end() && static_cast<int64_t>(id->second) == entry.value().int_value();
    entries.push_back(absl::StrCat(entry.key(), ": ", same ? "=" : ExampleText(entry.value())));
  }
  return absl::StrCat("{", absl::StrJoin(entries, ", "), "}");
}

std::string NodeText(const v1::NodeValue& node) {
  std::string text;
  for (const std::string& label : node.labels()) absl::StrAppend(&text, ":", label);
  if (node.properties().entries_size() > 0) {
    absl::StrAppend(&text, text.empty() ? "" : " ",
                    MapText(node.properties(), {{"id", node.id()}}));
  }
  return absl::StrCat("(", text, ")");
}

std::string EdgeText(const v1::RelationshipValue& edge) {
  const std::string properties =
      MapText(edge.properties(), {{"id", edge.id()}, {"start", edge.start()}, {"end", edge.end()}});
  return absl::StrCat("[:", edge.type(), properties == "{}" ? "" : " " + properties, "]");
}

std::string PathText(const v1::PathValue& path) {
  if (path.nodes_size() != path.relationships_size() + 1) return "<a broken path>";
  std::string text = "<" + NodeText(path.nodes(0));
  for (int i = 0; i < path.relationships_size(); ++i) {
    const v1::RelationshipValue& edge = path.relationships(i);
    const bool forward = edge.start() == path.nodes(i).id() && edge.end() == path.nodes(i + 1).id();
    absl::StrAppend(&text, forward ? "-" : "<-", EdgeText(edge), forward ? "->" : "-",
                    NodeText(path.nodes(i + 1)));
  }
  return text + ">";
}

bool TakeSymbol(absl::string_view* text, absl::string_view symbol) {
  *text = absl::StripLeadingAsciiWhitespace(*text);
  return absl::ConsumePrefix(text, symbol);
}

// Leaves the first of the `ends` in `text`.
std::string TakeUntil(absl::string_view* text, absl::string_view ends) {
  std::string taken(text->substr(0, text->find_first_of(ends)));
  text->remove_prefix(taken.size());
  return taken;
}

// The items of a list or the entries of a map, after the opening bracket.
bool TakeItems(absl::string_view* text, bool is_map, v1::Value* out) {
  for (bool first = true; !TakeSymbol(text, is_map ? "}" : "]"); first = false) {
    if (!first && !TakeSymbol(text, ", ")) return false;
    const std::string key = is_map ? TakeUntil(text, ":") : "";
    if (is_map && !TakeSymbol(text, ":")) return false;
    std::optional<v1::Value> item = TakeExampleValue(text);
    if (!item.has_value()) return false;
    v1::MapEntry* const entry = is_map ? out->mutable_map_value()->add_entries() : nullptr;
    if (is_map) entry->set_key(key);
    *(is_map ? entry->mutable_value() : out->mutable_list_value()->add_items()) = *std::move(item);
  }
  return true;
}

}  // namespace

int64_t DaysInMonth(int64_t year, int64_t month) {
  if (month != 2) return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
  return year % 400 == 0 || (year % 4 == 0 && year % 100 != 0) ? 29 : 28;
}

int64_t DayNumber(CivilDate date) {
  const int64_t year = (date.year % 400 + 400) % 400;
  int64_t days = (date.year - year) / 400 * kDaysPerCycle + DaysBeforeYear(year) + date.day - 1;
  for (int64_t month = 1; month < date.month; ++month) days += DaysInMonth(year, month);
  return days - kDaysBefore1970;
}

CivilDate DateOfDay(int64_t day_number) {
  const int64_t days = day_number + kDaysBefore1970;
  const int64_t of_cycle = (days % kDaysPerCycle + kDaysPerCycle) % kDaysPerCycle;
  int64_t year = of_cycle / 366;
  while (DaysBeforeYear(year + 1) <= of_cycle) ++year;
  CivilDate date{(days - of_cycle) / kDaysPerCycle * 400 + year, 1,
                 of_cycle - DaysBeforeYear(year) + 1};
  while (date.day > DaysInMonth(year, date.month)) date.day -= DaysInMonth(year, date.month++);
  return date;
}

std::string ExampleText(const v1::Value& value) {
  if (value.has_bool_value()) return value.bool_value() ? "true" : "false";
  if (value.has_int_value()) return absl::StrCat(value.int_value());
  if (value.has_float_value()) return FloatText(value.float_value());
  if (value.has_bytes_value()) return "#" + absl::BytesToHexString(value.bytes_value());
  if (value.has_map_value()) return MapText(value.map_value());
  if (value.has_node_value()) return NodeText(value.node_value());
  if (value.has_relationship_value()) return EdgeText(value.relationship_value());
  if (value.has_path_value()) return PathText(value.path_value());
  if (value.has_temporal_value()) return TemporalText(value.temporal_value());
  if (value.has_string_value()) {
    const std::string escaped = absl::Utf8SafeCHexEscape(value.string_value());
    return absl::StrCat("'", absl::StrReplaceAll(escaped, {{"\\\"", "\""}}), "'");
  }
  if (value.has_point_value()) {
    const v1::PointValue& point = value.point_value();
    return absl::StrCat("point(", point.srid(), " ", FloatText(point.x()), " ",
                        FloatText(point.y()), point.z() == 0 ? "" : " " + FloatText(point.z()),
                        ")");
  }
  if (!value.has_list_value()) return "null";
  std::vector<std::string> items;
  for (const v1::Value& item : value.list_value().items()) items.push_back(ExampleText(item));
  return absl::StrCat("[", absl::StrJoin(items, ", "), "]");
}

std::optional<v1::Value> TakeExampleValue(absl::string_view* text) {
  v1::Value value;
  if (TakeSymbol(text, "[")) {
    value.mutable_list_value();
    return TakeItems(text, false, &value) ? std::optional(value) : std::nullopt;
  }
  if (TakeSymbol(text, "{")) {
    value.mutable_map_value();
    return TakeItems(text, true, &value) ? std::optional(value) : std::nullopt;
  }
  if (TakeSymbol(text, "'")) {
    value.set_string_value(TakeUntil(text, "'"));
    return TakeSymbol(text, "'") ? std::optional(value) : std::nullopt;
  }
  const std::string word = TakeUntil(text, " ,]}");
  int64_t integer = 0;
  double number = 0;
  if (word == "true" || word == "false") {
    value.set_bool_value(word == "true");
  } else if (absl::StartsWith(word, "#")) {
    value.set_bytes_value(absl::HexStringToBytes(word.substr(1)));
  } else if (absl::SimpleAtoi(word, &integer)) {
    value.set_int_value(integer);
  } else if (absl::SimpleAtod(word, &number)) {
    value.set_float_value(number);
  } else if (word != "null") {
    return std::nullopt;
  }
  return value;
}

bool MatchesPattern(absl::string_view text, absl::string_view pattern) {
  const std::vector<absl::string_view> pieces = absl::StrSplit(pattern, "**");
  if (pieces.size() == 1) return text == pattern;
  if (!absl::ConsumePrefix(&text, pieces.front()) || !absl::ConsumeSuffix(&text, pieces.back())) {
    return false;
  }
  for (size_t i = 1; i + 1 < pieces.size(); ++i) {
    const size_t at = text.find(pieces[i]);
    if (at == absl::string_view::npos) return false;
    text.remove_prefix(at + pieces[i].size());
  }
  return true;
}

}  // namespace graphdb::sim
// NOLINTEND(misc-no-recursion)
