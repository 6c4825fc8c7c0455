#include "core/cypher/library/temporal_scan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/zone_names.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kScannedDigitsMax = 9;
constexpr size_t kNanoOfDayDigitsMax = 14;

// What has been read of a text. A field is kept under the letter that DateTimeFormatter has for it.
class ScannedFields {
 public:
  void Set(char letter, int64_t value) { slots_.at(Index(letter)) = {value, ++count_}; }
  // 0 for a field that is absent, and otherwise the greater the later it was read.
  int Order(char letter) const { return slots_.at(Index(letter)).order; }
  bool Has(char letter) const { return Order(letter) > 0; }
  bool HasAny(absl::string_view letters) const {
    return std::any_of(letters.begin(), letters.end(), [this](char one) { return Has(one); });
  }
  int64_t Get(char letter, int64_t otherwise) const {
    return Has(letter) ? slots_.at(Index(letter)).value : otherwise;
  }

  absl::string_view rest;
  std::optional<int32_t> offset;
  std::optional<NamedZoneSeason> zone;
  bool short_year = false;

 private:
  struct Slot {
    int64_t value = 0;
    int order = 0;
  };
  static size_t Index(char letter) { return static_cast<size_t>(letter - 'A'); }

  std::array<Slot, 'z' - 'A' + 1> slots_ = {};
  int count_ = 0;
};

size_t LeadingDigits(absl::string_view text) {
  constexpr size_t kRunMax = 64;  // longer than any sequence of fields
  text = text.substr(0, kRunMax);
  return std::min(text.find_first_not_of("0123456789"), text.size());
}

int64_t TakeDigits(absl::string_view& text, size_t digits) {
  int64_t number = 0;
  for (const char digit : text.substr(0, digits)) number = number * 10 + (digit - '0');
  text.remove_prefix(digits);
  return number;
}

// +h, +hh, +hhmm or +hhmmss, with or without colons.
std::optional<int32_t> TakeUtcOffset(absl::string_view& text) {
  absl::string_view rest = text;
  const bool negative = absl::ConsumePrefix(&rest, "-");
  if ((!negative && !absl::ConsumePrefix(&rest, "+")) || LeadingDigits(rest) == 0)
    return std::nullopt;
  int64_t seconds = 3600 * TakeDigits(rest, std::min<size_t>(LeadingDigits(rest), 2));
  for (const int64_t unit : {60, 1}) {
    absl::string_view next = absl::StripPrefix(rest, ":");
    if (LeadingDigits(next) < 2) break;
    const int64_t number = TakeDigits(next, 2);
    if (number > 59) return std::nullopt;
    seconds += unit * number;
    rest = next;
  }
  if (seconds > graph::kOffsetSecondsMax) return std::nullopt;
  text = rest;
  return static_cast<int32_t>(negative ? -seconds : seconds);
}

class FieldScanner {
 public:
  FieldScanner(const TemporalPattern& pattern, const graph::Zone& zone)
      : pattern_(pattern), zone_(zone) {}

  std::optional<ScannedFields> Scan(absl::string_view text) {
    fields_.rest = text;
    std::vector<ScannedFields> before_sections;
    const std::vector<PatternPiece>& pieces = pattern_.pieces;
    for (size_t i = 0; i < pieces.size(); ++i) {
      if (pieces[i].is("[")) {
        before_sections.push_back(fields_);
      } else if (pieces[i].is("]")) {
        before_sections.pop_back();
      } else if (!Read(i)) {
        if (before_sections.empty()) return std::nullopt;
        fields_ = std::move(before_sections.back());
        before_sections.pop_back();
        for (int open = 1; open > 0;) {
          ++i;
          open += pieces[i].is("[") ? 1 : pieces[i].is("]") ? -1 : 0;
        }
      }
    }
    return fields_;
  }

 private:
  bool Read(size_t at) {
    const PatternPiece& piece = pattern_.pieces[at];
    absl::string_view& rest = fields_.rest;
    if (piece.count == 0) return absl::ConsumePrefix(&rest, absl::string_view(&piece.letter, 1));
    if (piece.is("fo")) return !absl::ConsumePrefix(&rest, ".") || ReadFraction(kScannedDigitsMax);
    if (piece.is("I")) {
      return !absl::ConsumePrefix(&rest, "[") || (ReadZoneId() && absl::ConsumePrefix(&rest, "]"));
    }
    if (pattern_.is_simple() || piece.width > 0)
      rest.remove_prefix(std::min(rest.find_first_not_of(" \t"), rest.size()));
    if (pattern_.IsNumber(piece)) return ReadNumber(at);
    switch (piece.letter) {
      case 'G':
        return ReadName('G', kFullEraNames, false) || ReadName('G', kEraNames, false);
      case 'M':
        return ReadCalendarName('M', kMonthNames, piece);
      case 'Q':
        return ReadName('Q', kFullQuarterNames, false) || ReadName('Q', kQuarterNames, false);
      case 'E':
      case 'e':
        return ReadCalendarName('i', kDayNames, piece);
      case 'a':
        return ReadName('a', kHalfDayNames, false);
      case 'B':
        return ReadName('B', kDayPeriodNames, false);
      default:
        return ReadZone(piece);
    }
  }

  // A number before another one has as many digits as its piece has letters. DateTimeFormatter
  // lets a single letter take what the following numbers leave.
  size_t DigitsOf(size_t at) const {
    const std::vector<PatternPiece>& pieces = pattern_.pieces;
    const size_t run = LeadingDigits(fields_.rest);
    size_t reserved = 0;
    for (size_t i = at + 1; i < pieces.size() && pattern_.IsNumber(pieces[i]); ++i)
      reserved += pieces[i].count;
    const bool before_section = at + 1 < pieces.size() && pieces[at + 1].is("[");
    size_t digits = run;
    if (reserved > 0 || (before_section && pieces[at].count > 1 && !pieces[at].is("yuYJ"))) {
      const bool variable = !pattern_.is_simple() && pieces[at].count == 1 && run > reserved;
      digits = variable ? run - reserved : std::min(run, pieces[at].count);
    }
    return std::min(digits, pieces[at].is("N") ? kNanoOfDayDigitsMax : kScannedDigitsMax);
  }

  // One letter takes any number of digits, and several take as many as they are. A year of three or
  // more letters, the day of the year and the like may also have more.
  bool HasExactDigits(size_t at) const {
    const PatternPiece& piece = pattern_.pieces[at];
    const size_t digits = DigitsOf(at);
    if (digits == 0) return true;  // a sign, or no number at all
    const bool may_be_longer =
        piece.is("yuY") ? piece.count != 2 : piece.count == 1 || piece.is("DAnNg");
    return may_be_longer && !piece.is("S") ? digits >= piece.count : digits == piece.count;
  }

  bool ReadFraction(size_t digits) {
    digits = std::min(digits, LeadingDigits(fields_.rest));
    int64_t nanos = TakeDigits(fields_.rest, digits);
    for (size_t i = digits; i < kScannedDigitsMax; ++i) nanos *= 10;
    fields_.Set('n', nanos);
    return digits > 0;
  }

  bool ReadNumber(size_t at) {
    const PatternPiece& piece = pattern_.pieces[at];
    const bool simple = pattern_.is_simple();
    if (pattern_.strict && !HasExactDigits(at)) return false;
    if (piece.is("S") && !simple) return ReadFraction(DigitsOf(at));
    const bool year = piece.is(simple ? "yY" : "yuYJ");
    const bool negative =
        (year || simple || piece.is("g")) && absl::ConsumePrefix(&fields_.rest, "-");
    if (year) absl::ConsumePrefix(&fields_.rest, "+");
    const size_t digits = DigitsOf(at);
    int64_t number = TakeDigits(fields_.rest, digits) * (negative ? -1 : 1);
    if (year && digits == 2 && !negative && (piece.count == 2 || (simple && piece.count == 1))) {
      fields_.short_year = simple;
      if (!simple) number += 2000;
    }
    if (piece.is("S")) {
      fields_.Set('n', number * 1'000'000);
    } else if (piece.is("hK")) {
      if (pattern_.strict && number > (piece.is("h") ? 12 : 11)) return false;
      fields_.Set('K', simple ? (piece.is("h") && number == 12 ? 0 : number) : number % 12);
    } else if (piece.is("k")) {
      fields_.Set('H', number == 24 ? 0 : number);
    } else if (piece.is("e")) {
      fields_.Set('i', (number + 5) % 7 + 1);
    } else {
      fields_.Set(piece.is("u") ? (simple ? 'i' : 'y') : piece.letter, number);
    }
    return digits > 0;
  }

  bool ReadCalendarName(char letter, absl::Span<const absl::string_view> names,
                        const PatternPiece& piece) {
    if (!pattern_.strict) return ReadName(letter, names, true);
    std::vector<absl::string_view> styled(names.begin(), names.end());
    for (absl::string_view& name : styled) name = piece.count < 4 ? name.substr(0, 3) : name;
    return ReadName(letter, styled, false);
  }

  bool ReadName(char letter, absl::Span<const absl::string_view> names, bool abbreviated) {
    for (size_t i = 0; i < names.size(); ++i) {
      for (const absl::string_view name : {names[i], names[i].substr(0, abbreviated ? 3 : 99)}) {
        if (!absl::StartsWithIgnoreCase(fields_.rest, name)) continue;
        if (pattern_.strict && !absl::StartsWith(fields_.rest, name)) continue;
        fields_.rest.remove_prefix(name.size());
        fields_.Set(letter, static_cast<int64_t>(i) + 1);
        return true;
      }
    }
    return false;
  }

  // Each letter takes every form of an offset or a zone.
  bool ReadZone(const PatternPiece& piece) {
    absl::string_view& rest = fields_.rest;
    absl::string_view after = rest;
    if (!absl::ConsumePrefix(&after, "GMT")) absl::ConsumePrefix(&after, "UTC");
    if (const std::optional<int32_t> offset = TakeUtcOffset(after)) {
      fields_.offset = offset;
      rest = after;
      return true;
    }
    const bool has_region = absl::StrContains(rest.substr(0, rest.find_first_of(" ,")), '/');
    if ((has_region || piece.is("V")) && ReadZoneId()) return true;
    if (piece.is("OR") && absl::ConsumePrefix(&rest, "GMT")) {
      fields_.offset = 0;
      return true;
    }
    if (!absl::StartsWith(rest, "Z")) {
      fields_.zone = TakeZoneDisplayName(rest, zone_);
      if (fields_.zone.has_value()) return true;
    }
    if (ReadZoneId()) return true;
    fields_.offset = 0;
    return absl::ConsumePrefix(&rest, "Z");
  }

  bool ReadZoneId() {
    const absl::string_view id = fields_.rest.substr(0, fields_.rest.find_first_of(" [],)"));
    const absl::StatusOr<graph::Zone> zone = ParseJavaZone(id);
    if (id.empty() || !zone.ok()) return false;
    fields_.rest.remove_prefix(id.size());
    if (zone->name.empty()) {
      fields_.offset = zone->offset;
    } else {
      fields_.zone = NamedZoneSeason{*zone};
    }
    return true;
  }

  const TemporalPattern& pattern_;
  const graph::Zone& zone_;
  ScannedFields fields_;
};

// The days from Sunday to the day of the week that was read.
int64_t DaysAfterSunday(const ScannedFields& fields) { return (fields.Get('i', 7) % 7 + 7) % 7; }

int64_t DayInWeekOfMonth(const ScannedFields& fields, int64_t first_of_month) {
  return PatternCalendar::SundayOf(first_of_month) + 7 * (fields.Get('W', 1) - 1) +
         DaysAfterSunday(fields);
}

// As java.util.Calendar, which takes the complete set of fields that was read last.
int64_t LenientDays(const ScannedFields& fields, const PatternCalendar& calendar, int64_t century) {
  const auto in_week = [&](int64_t year) {
    return calendar.FirstSundayOf(year) + 7 * (fields.Get('w', 1) - 1) + DaysAfterSunday(fields);
  };
  if (fields.Order('Y') > fields.Order('y')) return in_week(fields.Get('Y', 0) + century);
  int64_t year = fields.Get('y', 1970) + century;
  if (fields.Get('G', 2) == 1) year = 1 - year;
  const auto with_day = [&fields](char letter) {
    return fields.Has(letter) && fields.Has('i') ? std::max(fields.Order(letter), fields.Order('i'))
                                                 : 0;
  };
  const int best =
      std::max({fields.Order('d'), fields.Order('D'), with_day('w'), with_day('W'), with_day('F')});
  if (best > 0 && best == fields.Order('D'))
    return calendar.DaysOf({year, 1, 1}) + fields.Get('D', 1) - 1;
  if (best > 0 ? best == fields.Order('d') : !fields.HasAny("wWFi"))
    return calendar.DaysOf({year, fields.Get('M', 1), fields.Get('d', 1)});
  if (fields.Order('w') > std::max(fields.Order('W'), fields.Order('F'))) return in_week(year);
  const int64_t first = calendar.DaysOf({year, fields.Get('M', 1), 1});
  if (fields.Order('W') > fields.Order('F')) return DayInWeekOfMonth(fields, first);
  const int64_t after_sunday = DaysAfterSunday(fields);
  return PatternCalendar::SundayOf(first + 6 - after_sunday) + after_sunday +
         7 * (fields.Get('F', 1) - 1);
}

// As DateTimeFormatter, which takes the last day of a month for a later one up to the 31st.
absl::StatusOr<int64_t> CheckedDays(const ScannedFields& fields, const PatternCalendar& calendar) {
  if (fields.Has('g')) return fields.Get('g', 0) - kModifiedJulianDayOfEpoch;
  if (fields.Has('Y') && fields.Has('w') && !fields.HasAny("dD")) {
    GRAPHDB_RETURN_IF_ERROR(graph::CheckField("week", fields.Get('w', 1), 1, 53));
    return calendar.FirstSundayOf(fields.Get('Y', 0)) + 7 * (fields.Get('w', 1) - 1) +
           DaysAfterSunday(fields);
  }
  int64_t year = fields.Get('y', fields.Get('Y', 1970));
  if (fields.Get('G', 2) == 1) year = 1 - year;
  const int64_t month = fields.Get('M', 3 * fields.Get('Q', 1) - 2);
  absl::StatusOr<graph::Day> day = graph::CalendarDay(year, month, 1);
  if (fields.Has('J')) {
    day = graph::WeekDay(fields.Get('J', 0), fields.Get('j', 1), fields.Get('i', 1));
  } else if (fields.Has('D')) {
    day = graph::OrdinalDay(year, fields.Get('D', 1));
  }
  GRAPHDB_RETURN_IF_ERROR(day.status());
  const int64_t days = graph::DaysSinceEpoch(*day);
  if (fields.HasAny("JD")) return days;
  if (fields.Has('W') && !fields.Has('d')) return DayInWeekOfMonth(fields, days);
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("day", fields.Get('d', 1), 1, 31));
  return std::min(days + fields.Get('d', 1), calendar.DaysOf({year, month + 1, 1})) - 1;
}

int64_t ScannedHour(const ScannedFields& fields, bool simple) {
  const bool half_day_is_later = simple && fields.Has('K') && fields.Has('a') &&
                                 std::max(fields.Order('K'), fields.Order('a')) > fields.Order('H');
  if (fields.Has('H') && !half_day_is_later) return fields.Get('H', 0);
  const int64_t hour = fields.Get('K', 0);
  const int64_t period = fields.Get('B', 1) - 1;  // in kDayPeriodNames
  const bool afternoon = fields.Get('a', 1) == 2 || (period == 5 ? hour >= 6 : period >= 2);
  return hour + (afternoon ? 12 : 0);
}

graph::Temporal LocalTimeOf(const ScannedFields& fields, int64_t days, bool simple) {
  const int64_t nanos = fields.Get('N', fields.Get('A', 0) * 1'000'000 + fields.Get('n', 0));
  const int64_t carried = graph::FloorDivide(nanos, graph::kNanosPerSecond);
  int64_t seconds = days * graph::kSecondsPerDay + carried;
  if (!fields.HasAny("AN"))
    seconds += ScannedHour(fields, simple) * 3600 + fields.Get('m', 0) * 60 + fields.Get('s', 0);
  graph::Temporal local =
      graph::AtInstant(seconds, static_cast<int32_t>(nanos - carried * graph::kNanosPerSecond), {});
  local.kind = graph::TemporalKind::kLocalDateTime;
  return local;
}

// The name of a zone says whether daylight saving time applies. Without one, a time that occurs
// twice is the later one.
graph::Temporal LenientInstant(const ScannedFields& fields, const graph::Temporal& local,
                               graph::Zone zone) {
  constexpr int32_t kSavedSeconds = 3600;
  if (fields.zone.has_value()) zone = fields.zone->zone;
  const ZoneSeason season = fields.zone.has_value() ? fields.zone->season : ZoneSeason::kGeneric;
  const int64_t about = local.local_seconds();
  std::optional<int32_t> offset = fields.offset;
  if (!offset.has_value() && (season != ZoneSeason::kGeneric || about < kFirstSecondOfZoneRules)) {
    offset =
        StandardOffset(zone, about < kFirstSecondOfZoneRules ? kSecondOfPresentZoneRules : about);
    if (season == ZoneSeason::kDaylight) {
      const int32_t actual = graph::AtLocalTime(local, zone).offset;
      offset = actual > *offset ? actual : *offset + kSavedSeconds;
    }
  }
  if (offset.has_value()) return graph::AtInstant(about - *offset, local.nanos, zone);
  zone.offset = graph::AtInstant(about + graph::kSecondsPerDay, 0, zone).offset;
  return graph::AtLocalTime(local, zone);
}

graph::Temporal LenientValue(const ScannedFields& fields, const TemporalPattern& pattern,
                             const graph::Zone& zone, int64_t unix_ms) {
  constexpr int64_t kPastYears = 80;
  const PatternCalendar calendar(pattern);
  const auto in_century = [&](int64_t century) {
    const int64_t days = LenientDays(fields, calendar, century);
    return LenientInstant(fields, LocalTimeOf(fields, days, /*simple=*/true), zone);
  };
  if (!fields.short_year) return in_century(0);
  graph::Temporal first = graph::AtInstant(graph::FloorDivide(unix_ms, 1000), 0, {});
  first.days = graph::DaysSinceEpoch(graph::AddMonths(first.date(), -12 * kPastYears));
  const int64_t century = first.date().year() / 100 * 100;
  const graph::Temporal value = in_century(century);
  return value.epoch_seconds() < first.epoch_seconds() ? in_century(century + 100) : value;
}

absl::StatusOr<graph::Temporal> CheckedValue(const ScannedFields& fields,
                                             const TemporalPattern& pattern, graph::Zone zone) {
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t days, CheckedDays(fields, PatternCalendar(pattern)));
  const bool whole_hour = fields.Get('m', 0) + fields.Get('s', 0) + fields.Get('n', 0) == 0;
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("hour", fields.Get('H', 0), 0, whole_hour ? 24 : 23));
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("minute", fields.Get('m', 0), 0, 59));
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("second", fields.Get('s', 0), 0, 59));
  const graph::Temporal local = LocalTimeOf(fields, days, /*simple=*/false);
  if (fields.zone.has_value()) zone = fields.zone->zone;
  if (!fields.offset.has_value()) return graph::AtLocalTime(local, zone);
  graph::Temporal value = graph::AtLocalTime(local, {*fields.offset});
  if (fields.zone.has_value()) value.zone = zone.name;
  return value;
}

// A date or a time counts as given only if the fields determine it, and they must agree.
absl::Status KeepWholeParts(const ScannedFields& fields, const TemporalPattern& pattern,
                            TemporalParts& given) {
  const bool has_day = fields.Has('D') || (fields.Has('M') && fields.Has('d'));
  const bool in_week = fields.Has('Y') && fields.Has('w') && fields.Has('i');
  given.date = fields.Has('g') || (fields.Has('y') && has_day) || in_week;
  given.time = fields.HasAny("HAN") || (fields.Has('K') && fields.HasAny("aB"));
  if (!given.date || !fields.Has('i')) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t days, CheckedDays(fields, PatternCalendar(pattern)));
  if (days - PatternCalendar::SundayOf(days) == DaysAfterSunday(fields)) return absl::OkStatus();
  return absl::InvalidArgumentError("the date is on another day of the week");
}

}  // namespace

absl::StatusOr<ScannedTemporal> ScanTemporal(absl::string_view text, const TemporalPattern& pattern,
                                             const graph::Zone& zone, int64_t unix_ms) {
  const std::optional<ScannedFields> fields = FieldScanner(pattern, zone).Scan(text);
  const bool whole = fields.has_value() && fields->rest.empty();
  if (!whole && !pattern.strict && absl::StartsWithIgnoreCase(pattern.text, "iso_") &&
      absl::StrContains(text, 'T')) {
    GRAPHDB_ASSIGN_OR_RETURN(graph::Temporal value,
                             graph::ParseTemporal(graph::TemporalKind::kDateTime, text, zone));
    return ScannedTemporal{std::move(value), {}};
  }
  if (!fields.has_value() || (pattern.strict && !whole)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the text does not have the date format '", pattern.text, "'"));
  }
  if (pattern.is_simple())
    return ScannedTemporal{LenientValue(*fields, pattern, zone, unix_ms), {}};
  GRAPHDB_ASSIGN_OR_RETURN(graph::Temporal value, CheckedValue(*fields, pattern, zone));
  TemporalParts given = {.date = fields->HasAny("yYJMdDg"),
                         .time = fields->HasAny("HKAN"),
                         .zone = fields->offset.has_value() || fields->zone.has_value(),
                         .zone_name = fields->zone.has_value()};
  if (pattern.strict) GRAPHDB_RETURN_IF_ERROR(KeepWholeParts(*fields, pattern, given));
  return ScannedTemporal{std::move(value), given};
}

}  // namespace graphdb::cypher
