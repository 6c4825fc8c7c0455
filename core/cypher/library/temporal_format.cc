#include "core/cypher/library/temporal_format.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/cypher/expression/iso_text.h"
#include "core/cypher/library/zone_names.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"
#include "core/graph/time_zone.h"

namespace graphdb::cypher {
namespace {

constexpr absl::string_view kLettersOfDate = "GyuYMdDgwWFQEeJji";
constexpr absl::string_view kLettersOfZone = "XxZzvOVIR";

std::string ZeroPadded(absl::int128 number, size_t digits) {
  return absl::StrFormat("%s%0*d", number < 0 ? "-" : "", static_cast<int>(digits),
                         number < 0 ? -number : number);
}

std::string FractionDigits(int32_t nanos, size_t digits) {
  std::string text = absl::StrFormat("%09d", nanos);
  text.resize(digits, '0');
  return text;
}

// Four letters ask for the full name, and five for its initial.
std::string NameInStyle(absl::string_view name, size_t count) {
  return std::string(count == 5 ? name.substr(0, 1) : count > 3 ? name : name.substr(0, 3));
}

// The first `fields` of hours, minutes and seconds.
std::string OffsetFields(int32_t offset, int fields, absl::string_view separator) {
  const int32_t size = std::abs(offset);
  std::string text = absl::StrFormat("%s%02d", offset < 0 ? "-" : "+", size / 3600);
  if (fields > 1) absl::StrAppendFormat(&text, "%s%02d", separator, size / 60 % 60);
  if (fields > 2) absl::StrAppendFormat(&text, "%s%02d", separator, size % 60);
  return text;
}

class PieceWriter {
 public:
  PieceWriter(const graph::Temporal& value, const TemporalPattern& pattern)
      : value_(value), pattern_(pattern), calendar_(pattern), date_(calendar_.DateOf(value.days)) {}

  std::string TextOf(const PatternPiece& piece) const {
    if (piece.is(kLettersOfZone)) return ZoneText(piece);
    if (piece.letter == 'f') return FractionText(value_.nanos);
    if (piece.letter == 'o') {
      const size_t digits = (FractionText(value_.nanos).size() + 1) / 3 * 3;
      return digits == 0 ? "" : "." + FractionDigits(value_.nanos, digits);
    }
    if (piece.letter == 'S' && !pattern_.is_simple())
      return FractionDigits(value_.nanos, piece.count);
    if (!pattern_.IsNumber(piece)) return NameOf(piece);
    const int64_t number = piece.is(kLettersOfDate) ? DateNumber(piece) : TimeNumber(piece);
    const bool year = piece.is(pattern_.is_simple() ? "yY" : "yuYJ");
    if (year && piece.count == 2) return ZeroPadded(std::abs(number) % 100, 2);
    const std::string text = ZeroPadded(number, piece.count);
    const bool exceeds = piece.count >= 4 && number > 0 && text.size() > piece.count;
    return year && exceeds && !pattern_.is_simple() ? "+" + text : text;
  }

 private:
  int64_t DateNumber(const PatternPiece& piece) const {
    const int64_t sunday = PatternCalendar::SundayOf(value_.days);
    const int64_t week_year = calendar_.DateOf(sunday + 6).year;
    const auto of_era = [](int64_t year) { return year > 0 ? year : 1 - year; };
    switch (piece.letter) {
      case 'y':
        return of_era(date_.year);
      case 'u':
        return pattern_.is_simple() ? graph::DayOfWeek(value_.date()) : date_.year;
      case 'Y':
        return week_year;
      case 'M':
        return date_.month;
      case 'd':
        return date_.day;
      case 'D':
        return value_.days - calendar_.DaysOf({date_.year, 1, 1}) + 1;
      case 'g':
        return value_.days + kModifiedJulianDayOfEpoch;
      case 'w':
        return (sunday - calendar_.FirstSundayOf(week_year)) / 7 + 1;
      case 'W':
        return (sunday - PatternCalendar::SundayOf(value_.days - date_.day + 1)) / 7 + 1;
      case 'F':
        return (pattern_.is_simple() || pattern_.strict ? (date_.day - 1) / 7
                                                        : (date_.day - 1) % 7) +
               1;
      case 'Q':
        return (date_.month + 2) / 3;
      case 'e':
        return value_.days - sunday + 1;
      case 'J':
        return graph::WeekYear(value_.date());
      case 'j':
        return graph::Week(value_.date());
      default:
        return graph::DayOfWeek(value_.date());
    }
  }

  int64_t TimeNumber(const PatternPiece& piece) const {
    const int64_t hour = value_.seconds / 3600;
    switch (piece.letter) {
      case 'H':
        return hour;
      case 'h':
        return (hour + 11) % 12 + 1;
      case 'k':
        return (hour + 23) % 24 + 1;
      case 'K':
        return hour % 12;
      case 'm':
        return value_.seconds / 60 % 60;
      case 's':
        return value_.seconds % 60;
      case 'S':
        return value_.nanos / 1'000'000;
      case 'A':
        return value_.seconds * 1000 + value_.nanos / 1'000'000;
      case 'N':
        return value_.seconds * graph::kNanosPerSecond + value_.nanos;
      default:
        return value_.nanos;
    }
  }

  std::string NameOf(const PatternPiece& piece) const {
    const size_t count = pattern_.is_simple() ? std::min<size_t>(piece.count, 4) : piece.count;
    const int64_t quarter = (date_.month - 1) / 3;
    const size_t era = date_.year > 0 ? 1 : 0;
    switch (piece.letter) {
      case 'G':
        if (count < 4 || pattern_.is_simple()) return std::string(kEraNames[era]);
        return NameInStyle(kFullEraNames[era], count);
      case 'M':
        return NameInStyle(kMonthNames[date_.month - 1], count);
      case 'Q':
        return NameInStyle(count == 3 ? kQuarterNames[quarter] : kFullQuarterNames[quarter], count);
      case 'a':
        return std::string(kHalfDayNames[value_.seconds < graph::kSecondsPerDay / 2 ? 0 : 1]);
      case 'B':
        return DayPeriod(count == 5);
      default:
        return NameInStyle(kDayNames[graph::DayOfWeek(value_.date()) - 1], count);
    }
  }

  std::string DayPeriod(bool narrow) const {
    constexpr int64_t kEndMinutes[] = {1, 720, 721, 1080, 1260};  // as kDayPeriodNames
    const int64_t minute = value_.seconds / 60;
    const auto period = std::ranges::upper_bound(kEndMinutes, minute) - std::begin(kEndMinutes);
    if (narrow && (period == 0 || period == 2)) return period == 0 ? "mi" : "n";
    return std::string(kDayPeriodNames[minute > 0 && minute < 360 ? 5 : period]);
  }

  std::string ZoneText(const PatternPiece& piece) const {
    const int32_t offset = value_.offset;
    if (piece.letter == 'I') return value_.zone.empty() ? "" : absl::StrCat("[", value_.zone, "]");
    if (piece.letter == 'R') return offset == 0 ? "GMT" : OffsetFields(offset, 2, "");
    if (piece.is("XxZO")) return OffsetInStyle(piece);
    if (piece.is("zv")) {
      std::optional<std::string> name =
          ZoneDisplayName(value_, piece.count >= 4, piece.letter == 'v');
      if (name.has_value()) return *std::move(name);
      if (pattern_.is_simple() && offset == 0) return "UTC";
      if (pattern_.is_simple() || !value_.zone.empty()) return "GMT" + OffsetFields(offset, 2, ":");
    }
    return value_.zone.empty() ? graph::OffsetText(offset) : value_.zone;
  }

  std::string OffsetInStyle(PatternPiece piece) const {
    const int32_t offset = value_.offset;
    const int needed = offset % 60 != 0 ? 3 : offset % 3600 != 0 ? 2 : 1;
    if (piece.letter == 'Z') {
      if (pattern_.is_simple() || piece.count < 4) return OffsetFields(offset, 2, "");
      piece.letter = piece.count == 4 ? 'O' : 'X';
    }
    if (piece.letter == 'O') {
      if (offset == 0) return "GMT";
      std::string text = OffsetFields(offset, std::max(needed, piece.count < 4 ? 1 : 2), ":");
      if (piece.count < 4 && text[1] == '0') text.erase(1, 1);
      return "GMT" + text;
    }
    if (piece.letter == 'X' && offset == 0) return "Z";
    if (piece.count == 1) {
      const bool hours_only = offset / 60 % 60 == 0 || (pattern_.is_simple() && piece.is("X"));
      return OffsetFields(offset, hours_only ? 1 : 2, "");
    }
    return OffsetFields(offset, piece.count > 3 ? std::max(needed, 2) : 2,
                        piece.count % 2 == 1 ? ":" : "");
  }

  const graph::Temporal& value_;
  const TemporalPattern& pattern_;
  const PatternCalendar calendar_;
  const PatternCalendar::Date date_;
};

graph::Temporal ShownValue(const graph::Temporal& value, const TemporalPattern& pattern) {
  if (value.kind != graph::TemporalKind::kDateTime) return value;
  if (pattern.in_utc) return graph::AtInstant(value.epoch_seconds(), value.nanos, {});
  if (!pattern.is_simple() || value.epoch_seconds() >= kFirstSecondOfZoneRules) return value;
  const int32_t offset = StandardOffset(graph::ZoneOf(value), kSecondOfPresentZoneRules);
  graph::Temporal shown = graph::AtInstant(value.epoch_seconds(), value.nanos, {offset});
  shown.zone = value.zone;
  return shown;
}

bool HasFieldFor(const PatternPiece& piece, TemporalParts parts) {
  if (piece.is(kLettersOfDate)) return parts.date;
  if (piece.is(kLettersOfZone)) return parts.zone && (parts.zone_name || !piece.is("Vvz"));
  return parts.time;
}

std::optional<absl::int128> DurationNumber(const graph::Temporal& duration, PatternPiece piece) {
  const absl::int128 seconds = duration.seconds;
  if (piece.is("yYuJ")) return duration.months / 12;
  if (piece.is("Q")) return duration.months / 3 % 4;
  if (piece.is("M")) return duration.months % 12;
  if (piece.is("wWj")) return duration.days / 7;
  if (piece.is("i")) return duration.days % 7;
  if (piece.is("dD")) return duration.days;
  if (piece.is("hHkK")) return seconds / 3600;
  if (piece.is("m")) return seconds / 60 % 60;
  if (piece.is("s")) return seconds % 60;
  if (piece.is("A")) return seconds * 1000 + duration.nanos / 1'000'000;
  if (piece.is("N")) return seconds * graph::kNanosPerSecond + duration.nanos;
  return std::nullopt;
}

}  // namespace

absl::StatusOr<std::string> FormatTemporal(const graph::Temporal& value,
                                           const TemporalPattern& pattern, TemporalParts given) {
  struct Section {
    size_t begin;
    bool complete;
  };
  const graph::Temporal shown = ShownValue(value, pattern);
  const PieceWriter writer(shown, pattern);
  const TemporalParts held = {HasDate(value.kind), HasTime(value.kind), HasZone(value.kind)};
  std::vector<Section> sections;
  std::string text;
  for (const PatternPiece& piece : pattern.pieces) {
    if (piece.count == 0) {
      text += piece.letter;
    } else if (piece.letter == '[') {
      sections.push_back({text.size(), true});
    } else if (piece.letter == ']') {
      if (!sections.back().complete) text.resize(sections.back().begin);
      sections.pop_back();
    } else if (!sections.empty() && !(HasFieldFor(piece, held) && HasFieldFor(piece, given))) {
      sections.back().complete = false;
    } else if (HasFieldFor(piece, held)) {
      const std::string part = writer.TextOf(piece);
      text.append(piece.width - std::min(piece.width, part.size()), ' ').append(part);
    } else if (!piece.is(kLettersOfZone) || !held.time || pattern.strict) {
      return absl::InvalidArgumentError(
          absl::StrCat("a value of ", graph::TemporalKindName(value.kind), "() has no field '",
                       std::string(1, piece.letter), "'"));
    }
  }
  return text;
}

std::string FormatDuration(const graph::Temporal& duration, const TemporalPattern& pattern) {
  std::string text;
  for (const PatternPiece& piece : pattern.pieces) {
    if (piece.count == 0) text += piece.letter;
    if (piece.is("fo")) text += FractionText(duration.nanos);
    if (piece.is("nS")) text += FractionDigits(duration.nanos, piece.count);
    if (const std::optional<absl::int128> number = DurationNumber(duration, piece))
      text += ZeroPadded(*number, piece.count - (*number < 0 ? 1 : 0));
  }
  return text;
}

}  // namespace graphdb::cypher
