#include "core/cypher/library/temporal_pattern.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

using graph::Temporal;

constexpr size_t kPatternBytesMax = 1024;
constexpr size_t kFractionDigits = 9;

constexpr absl::string_view kMonths[] = {"January",   "February", "March",    "April",
                                         "May",       "June",     "July",     "August",
                                         "September", "October",  "November", "December"};
constexpr absl::string_view kDays[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                       "Friday", "Saturday", "Sunday"};
constexpr absl::string_view kHalves[] = {"AM", "PM"};

// Two letters of our own may be absent from a text: `f` is a point and a fraction without trailing
// zeros, and `I` is the name of a zone in brackets.
struct NamedFormat {
  absl::string_view name;
  absl::string_view pattern;
};

constexpr NamedFormat kNamedFormats[] = {
    {"basic_date", "yyyyMMdd"},
    {"basic_iso_date", "yyyyMMdd"},
    {"basic_date_time", "yyyyMMdd'T'HHmmss.SSSX"},
    {"basic_date_time_no_millis", "yyyyMMdd'T'HHmmssX"},
    {"date", "yyyy-MM-dd"},
    {"date_hour_minute", "yyyy-MM-dd'T'HH:mm"},
    {"date_hour_minute_second", "yyyy-MM-dd'T'HH:mm:ss"},
    {"date_hour_minute_second_fraction", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_hour_minute_second_millis", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_time", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX"},
    {"date_time_no_millis", "yyyy-MM-dd'T'HH:mm:ssXXX"},
    {"hour_minute", "HH:mm"},
    {"hour_minute_second", "HH:mm:ss"},
    {"iso_date", "yyyy-MM-dd"},
    {"iso_local_date", "yyyy-MM-dd"},
    {"iso_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXI"},
    {"iso_zoned_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXI"},
    {"iso_instant", "yyyy-MM-dd'T'HH:mm:ssfXXX"},
    {"iso_offset_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXX"},
    {"iso_local_date_time", "yyyy-MM-dd'T'HH:mm:ssf"},
    {"iso_local_time", "HH:mm:ssf"},
    {"iso_offset_time", "HH:mm:ssfXXX"},
    {"iso_time", "HH:mm:ssfXXX"},
    {"iso_ordinal_date", "yyyy-DDD"},
    {"rfc_1123_date_time", "EEE, d MMM yyyy HH:mm:ss z"},
    {"year", "yyyy"},
    {"year_month", "yyyy-MM"},
    {"year_month_day", "yyyy-MM-dd"}};

// A run of one letter, or with the count 0 a literal character.
struct Piece {
  char letter;
  size_t count;

  bool is_number() const {
    return count > 0 &&
           (absl::StrContains("yuYdDHhkKmsSnwQ", letter) || (letter == 'M' && count < 3));
  }
};

absl::StatusOr<std::vector<Piece>> PiecesOf(absl::string_view format) {
  for (const NamedFormat& named : kNamedFormats) {
    if (absl::EqualsIgnoreCase(format, named.name)) format = named.pattern;
  }
  if (format.size() > kPatternBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a date format has at most ", kPatternBytesMax, " bytes"));
  }
  std::vector<Piece> pieces;
  bool quoted = false;
  for (size_t at = 0; at < format.size(); ++at) {
    const char c = format[at];
    if (c == '\'' && format.substr(at, 2) != "''") {
      quoted = !quoted;
    } else if (quoted || !absl::ascii_isalpha(static_cast<unsigned char>(c))) {
      pieces.push_back({c, 0});
      if (c == '\'') ++at;
    } else if (!absl::StrContains("yuYMLdDHhkKmsSnwQEaXxZzVfI", c)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the letter '", format.substr(at, 1),
                       "' is not supported in a date format; put literal text in single quotes"));
    } else if (at > 0 && format[at - 1] == c && pieces.back().count > 0) {
      ++pieces.back().count;
    } else {
      pieces.push_back({c == 'L' ? 'M' : c, 1});
    }
  }
  return pieces;
}

std::string FractionText(int32_t nanos) {
  if (nanos == 0) return "";
  std::string text = absl::StrFormat(".%09d", nanos);
  return text.substr(0, text.find_last_not_of('0') + 1);
}

int64_t NumberOf(const Temporal& value, char letter) {
  const graph::Day day = value.date();
  const int64_t hour = value.seconds / 3600;
  switch (letter) {
    case 'Y':
      return graph::WeekYear(day);
    case 'M':
      return day.month();
    case 'd':
      return day.day();
    case 'D':
      return absl::GetYearDay(day);
    case 'w':
      return graph::Week(day);
    case 'Q':
      return graph::Quarter(day);
    case 'H':
      return hour;
    case 'h':
      return (hour + 11) % 12 + 1;
    case 'k':
      return (hour + 23) % 24 + 1;
    case 'K':
      return hour % 12;
    case 'm':
      return value.seconds / 60 % 60;
    case 's':
      return value.seconds % 60;
    case 'n':
      return value.nanos;
    default:
      return day.year();
  }
}

std::string ZoneText(const Temporal& value, const Piece& piece) {
  if (piece.letter == 'I') return value.zone.empty() ? "" : absl::StrCat("[", value.zone, "]");
  std::string text = graph::OffsetText(value.offset);
  if (piece.letter == 'V') return value.zone.empty() ? text : value.zone;
  if (piece.letter == 'z') return value.offset == 0 ? "UTC" : "GMT" + text;
  if (value.offset == 0 && piece.letter == 'X') return text;
  if (value.offset == 0) text = "+00:00";
  if (piece.count >= (piece.letter == 'Z' ? 5 : 3)) return text;
  const bool hours_only = piece.count == 1 && piece.letter != 'Z' && value.offset % 3600 == 0;
  return hours_only ? text.substr(0, 3) : absl::StrReplaceAll(text, {{":", ""}});
}

absl::StatusOr<std::string> PieceText(const Temporal& value, const Piece& piece) {
  const char letter = piece.letter;
  if (piece.count == 0) return std::string(1, letter);
  const bool of_date = absl::StrContains("yuYMdDwQE", letter);
  const bool of_zone = absl::StrContains("XxZzVI", letter);
  if (!(of_date ? HasDate(value.kind) : of_zone ? HasZone(value.kind) : HasTime(value.kind))) {
    if (of_zone && HasTime(value.kind)) return "";
    return absl::InvalidArgumentError(
        absl::StrCat("a value of ", graph::TemporalKindName(value.kind), "() has no field '",
                     std::string(1, letter), "'"));
  }
  if (of_zone) return ZoneText(value, piece);
  if (letter == 'f') return FractionText(value.nanos);
  if (letter == 'S') return absl::StrFormat("%09d", value.nanos).substr(0, piece.count);
  if (letter == 'a') return std::string(kHalves[value.seconds < graph::kSecondsPerDay / 2 ? 0 : 1]);
  if (!piece.is_number()) {
    const absl::string_view name = letter == 'E' ? kDays[graph::DayOfWeek(value.date()) - 1]
                                                 : kMonths[value.date().month() - 1];
    return std::string(piece.count > 3 ? name : name.substr(0, 3));
  }
  const int64_t number = NumberOf(value, letter);
  const bool short_year = piece.count == 2 && absl::StrContains("yuY", letter);
  return absl::StrFormat("%s%0*d", number < 0 && !short_year ? "-" : "",
                         static_cast<int>(piece.count),
                         short_year ? std::abs(number) % 100 : std::abs(number));
}

class FieldReader {
 public:
  FieldReader(absl::string_view text, const graph::Zone& zone) : rest_(text), zone_(zone) {}

  // A number before another one has exactly as many digits as its piece has letters.
  bool Read(const Piece& piece, bool before_number) {
    if (piece.count == 0) return absl::ConsumePrefix(&rest_, absl::string_view(&piece.letter, 1));
    if (piece.letter == 'f')
      return !absl::ConsumePrefix(&rest_, ".") || ReadNumber({'S', 1}, false);
    if (piece.is_number()) return ReadNumber(piece, before_number);
    if (piece.letter == 'M') return ReadName(kMonths, 'M');
    if (piece.letter == 'E') return ReadName(kDays, 'E');
    return piece.letter == 'a' ? ReadName(kHalves, 'a') : ReadZone(piece.letter);
  }

  absl::StatusOr<Temporal> Value() const {
    const int64_t year = Get('y', 1970);
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Day day,
                             fields_.contains('D')
                                 ? graph::OrdinalDay(year, Get('D', 1))
                                 : graph::CalendarDay(year, Get('M', 1), Get('d', 1)));
    const int64_t hour =
        Get('H', Get('k', (Get('h', Get('K', 0)) % 12) + 12 * (Get('a', 1) - 1)) % 24);
    GRAPHDB_RETURN_IF_ERROR(graph::CheckField("hour", hour, 0, 23));
    GRAPHDB_RETURN_IF_ERROR(graph::CheckField("minute", Get('m', 0), 0, 59));
    GRAPHDB_RETURN_IF_ERROR(graph::CheckField("second", Get('s', 0), 0, 59));
    Temporal local{graph::TemporalKind::kLocalDateTime};
    local.days = graph::DaysSinceEpoch(day);
    local.seconds = hour * 3600 + Get('m', 0) * 60 + Get('s', 0);
    local.nanos = static_cast<int32_t>(Get('n', 0));
    return graph::AtLocalTime(local, zone_);
  }

 private:
  int64_t Get(char letter, int64_t otherwise) const {
    const auto found = fields_.find(letter);
    return found == fields_.end() ? otherwise : found->second;
  }

  bool ReadNumber(const Piece& piece, bool fixed) {
    const bool year = absl::StrContains("yuY", piece.letter);
    const bool negative = year && absl::ConsumePrefix(&rest_, "-");
    if (year) absl::ConsumePrefix(&rest_, "+");
    const size_t most =
        std::min({fixed ? piece.count : kFractionDigits, kFractionDigits, rest_.size()});
    size_t digits = 0;
    int64_t number = 0;
    for (; digits < most && absl::ascii_isdigit(static_cast<unsigned char>(rest_[digits]));
         ++digits) {
      number = number * 10 + (rest_[digits] - '0');
    }
    rest_.remove_prefix(digits);
    for (size_t i = digits; piece.letter == 'S' && i < kFractionDigits; ++i) number *= 10;
    if (year && piece.count == 2 && digits == 2) number += number < 50 ? 2000 : 1900;
    fields_[year ? 'y' : piece.letter == 'S' ? 'n' : piece.letter] = negative ? -number : number;
    return digits > 0;
  }

  bool ReadName(absl::Span<const absl::string_view> names, char letter) {
    for (size_t i = 0; i < names.size(); ++i) {
      for (const absl::string_view name : {names[i], names[i].substr(0, 3)}) {
        if (!absl::StartsWithIgnoreCase(rest_, name)) continue;
        rest_.remove_prefix(name.size());
        fields_[letter] = static_cast<int64_t>(i) + 1;
        return true;
      }
    }
    return false;
  }

  bool ReadZone(char letter) {
    if (letter == 'I' && !absl::ConsumePrefix(&rest_, "[")) return true;
    const absl::string_view name = rest_.substr(0, rest_.find_first_of(" [],)"));
    const absl::StatusOr<graph::Zone> zone = ParseJavaZone(name);
    if (name.empty() || !zone.ok()) return false;
    rest_.remove_prefix(name.size());
    zone_ = {zone->name.empty() ? zone->offset : zone_.offset, zone->name};
    return letter != 'I' || absl::ConsumePrefix(&rest_, "]");
  }

  absl::string_view rest_;
  graph::Zone zone_;
  std::map<char, int64_t> fields_;
};

}  // namespace

absl::StatusOr<std::string> FormatTemporal(const Temporal& value, absl::string_view format) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Piece> pieces, PiecesOf(format));
  const bool in_utc =
      absl::EqualsIgnoreCase(format, "iso_instant") && value.kind == graph::TemporalKind::kDateTime;
  const Temporal shown = in_utc ? graph::AtInstant(value.epoch_seconds(), value.nanos, {}) : value;
  std::string text;
  for (const Piece& piece : pieces) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string part, PieceText(shown, piece));
    text += part;
  }
  return text;
}

absl::StatusOr<Temporal> ParseFormatted(absl::string_view text, absl::string_view format,
                                        const graph::Zone& zone) {
  if (absl::StartsWithIgnoreCase(format, "iso_") && absl::StrContains(text, 'T')) {
    return graph::ParseTemporal(graph::TemporalKind::kDateTime, text, zone);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Piece> pieces, PiecesOf(format));
  FieldReader reader(text, zone);
  for (size_t i = 0; i < pieces.size(); ++i) {
    if (reader.Read(pieces[i], i + 1 < pieces.size() && pieces[i + 1].is_number())) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the text does not have the date format '", format, "'"));
  }
  return reader.Value();
}

absl::StatusOr<graph::Zone> ParseJavaZone(absl::string_view name) {
  const bool universal = absl::ConsumePrefix(&name, "GMT") || absl::ConsumePrefix(&name, "UTC");
  if (name.empty()) return graph::Zone();
  const bool one_digit = universal && (name.size() == 2 || name.find(':') == 2);
  return graph::ParseZone(one_digit ? absl::StrCat(name.substr(0, 1), "0", name.substr(1))
                                    : std::string(name));
}

}  // namespace graphdb::cypher
