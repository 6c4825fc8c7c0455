#include "core/cypher/library/temporal_pattern.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "core/graph/calendar.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kPatternBytesMax = 1024;  // date_pattern_bytes_max

constexpr absl::string_view kPatternLetters = "GuyDMLdgQqYwWEecFaBhKkHmsSAnNVvzOXxZpfI";
constexpr absl::string_view kDurationLetters = "yYudDMLqQwWhHkKmsnSANI";

constexpr int64_t kFirstGregorianDay = -141'427;  // 1582-10-15
constexpr int64_t kJulianMarchOfYearZero = -719'470;
constexpr int64_t kDaysPerFourYears = 1461;

struct NamedFormat {
  absl::string_view name;
  absl::string_view pattern;
};

constexpr NamedFormat kNamedFormats[] = {
    {"basic_date", "yyyyMMdd"},
    {"basic_date_time", "yyyyMMdd'T'HHmmss.SSSZ"},
    {"basic_date_time_no_millis", "yyyyMMdd'T'HHmmssZ"},
    {"basic_iso_date", "uuuuMMdd[XXXX]"},
    {"basic_ordinal_date", "yyyyDDD"},
    {"basic_ordinal_date_time", "yyyyDDD'T'HHmmss.SSSZ"},
    {"basic_ordinal_date_time_no_millis", "yyyyDDD'T'HHmmssZ"},
    {"basic_t_time", "'T'HHmmss.SSSZ"},
    {"basic_t_time_no_millis", "'T'HHmmssZ"},
    {"basic_time", "HHmmss.SSSZ"},
    {"basic_time_no_millis", "HHmmssZ"},
    {"basic_week_date", "JJJJ'W'jji"},
    {"basic_week_date_time", "JJJJ'W'jji'T'HHmmss.SSSZ"},
    {"basic_week_date_time_no_millis", "JJJJ'W'jji'T'HHmmssZ"},
    {"date", "yyyy-MM-dd"},
    {"date_hour", "yyyy-MM-dd'T'HH"},
    {"date_hour_minute", "yyyy-MM-dd'T'HH:mm"},
    {"date_hour_minute_second", "yyyy-MM-dd'T'HH:mm:ss"},
    {"date_hour_minute_second_fraction", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_hour_minute_second_millis", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_time", "yyyy-MM-dd'T'HH:mm:ss.SSSZ"},
    {"date_time_no_millis", "yyyy-MM-dd'T'HH:mm:ssZ"},
    {"hour", "HH"},
    {"hour_minute", "HH:mm"},
    {"hour_minute_second", "HH:mm:ss"},
    {"hour_minute_second_fraction", "HH:mm:ss.SSS"},
    {"hour_minute_second_millis", "HH:mm:ss.SSS"},
    {"iso_date", "uuuu-MM-dd[XXXXX]"},
    {"iso_date_time", "uuuu-MM-dd'T'HH:mm[:ssf][XXXXXI]"},
    {"iso_instant", "uuuu-MM-dd'T'HH:mm:ssoXXXXX"},
    {"iso_local_date", "uuuu-MM-dd"},
    {"iso_local_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]"},
    {"iso_local_time", "HH:mm[:ssf]"},
    {"iso_offset_date", "uuuu-MM-ddXXXXX"},
    {"iso_offset_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]XXXXX"},
    {"iso_offset_time", "HH:mm[:ssf]XXXXX"},
    {"iso_ordinal_date", "uuuu-DDD[XXXXX]"},
    {"iso_time", "HH:mm[:ssf][XXXXX]"},
    {"iso_week_date", "JJJJ-'W'jj-i[XXXXX]"},
    {"iso_zoned_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]XXXXXI"},
    {"ordinal_date", "yyyy-DDD"},
    {"ordinal_date_time", "yyyy-DDD'T'HH:mm:ss.SSSZ"},
    {"ordinal_date_time_no_millis", "yyyy-DDD'T'HH:mm:ssZ"},
    {"rfc_1123_date_time", "[EEE, ]d MMM uuuu HH:mm[:ss] R"},
    {"t_time", "'T'HH:mm:ss.SSSZ"},
    {"t_time_no_millis", "'T'HH:mm:ssZ"},
    {"time", "HH:mm:ss.SSSZ"},
    {"time_no_millis", "HH:mm:ssZ"},
    {"week_date", "JJJJ-'W'jj-i"},
    {"week_date_time", "JJJJ-'W'jj-i'T'HH:mm:ss.SSSZ"},
    {"week_date_time_no_millis", "JJJJ-'W'jj-i'T'HH:mm:ssZ"},
    {"weekyear", "JJJJ"},
    {"weekyear_week", "JJJJ-'W'jj"},
    {"weekyear_week_day", "JJJJ-'W'jj-i"},
    {"year", "yyyy"},
    {"year_month", "yyyy-MM"},
    {"year_month_day", "yyyy-MM-dd"}};

// Turns the text of a pattern into pieces.
class PatternSplitter {
 public:
  PatternSplitter(PatternDialect dialect, bool named, bool strict)
      : dialect_(dialect), named_(named), strict_(strict) {}

  absl::StatusOr<std::vector<PatternPiece>> Split(absl::string_view format) && {
    bool quoted = false;
    for (size_t at = 0; at < format.size(); ++at) {
      const char c = format[at];
      if (c == '\'' && format.substr(at, 2) != "''") {
        quoted = !quoted;
      } else if (quoted || !absl::ascii_isalpha(static_cast<unsigned char>(c))) {
        AddOther(c, quoted);
        if (c == '\'') ++at;
      } else {
        const size_t end = std::min(format.find_first_not_of(c, at), format.size());
        GRAPHDB_RETURN_IF_ERROR(AddLetters(c, end - at));
        at = end - 1;
      }
    }
    if (quoted && strict_) return absl::InvalidArgumentError("a quote in the format is not closed");
    pieces_.insert(pieces_.end(), open_, {']', 1});
    return std::move(pieces_);
  }

 private:
  void AddOther(char c, bool quoted) {
    const bool has_sections = !quoted && (named_ || dialect_ == PatternDialect::kJavaTime);
    const bool bracket = has_sections && (c == '[' || (c == ']' && open_ > 0));
    if (bracket) open_ = c == '[' ? open_ + 1 : open_ - 1;
    pieces_.push_back({c, bracket ? 1u : 0u});
  }

  absl::Status AddLetters(char letter, size_t count) {
    const bool of_duration = dialect_ == PatternDialect::kDuration && !named_;
    const bool refused = strict_ && (letter == 'f' || letter == 'I');
    if (of_duration && (refused || !absl::StrContains(kDurationLetters, letter))) {
      pieces_.insert(pieces_.end(), count, {letter, 0});
    } else if (refused || (!named_ && !absl::StrContains(kPatternLetters, letter))) {
      return absl::InvalidArgumentError(
          absl::StrCat("the letter '", std::string(1, letter),
                       "' is not supported in a date format; put literal text in single quotes"));
    } else if (letter == 'p') {
      width_ = count;
    } else {
      const char same = letter == 'L' ? 'M' : letter == 'q' ? 'Q' : letter == 'c' ? 'e' : letter;
      pieces_.push_back({of_duration && same == 'I' ? 'f' : same, count, std::exchange(width_, 0)});
    }
    return absl::OkStatus();
  }

  const PatternDialect dialect_;
  const bool named_;
  const bool strict_;
  std::vector<PatternPiece> pieces_;
  size_t open_ = 0;
  size_t width_ = 0;
};

}  // namespace

bool TemporalPattern::IsNumber(const PatternPiece& piece) const {
  return piece.is("yuYdDgFwWHhkKmsSAnNJji") || (piece.is("MQe") && piece.count < 3);
}

absl::StatusOr<TemporalPattern> CompilePattern(absl::string_view format, PatternDialect dialect,
                                               bool strict) {
  if (format.size() > kPatternBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a date format has at most ", kPatternBytesMax, " bytes"));
  }
  TemporalPattern pattern{.dialect = dialect, .text = std::string(format), .strict = strict};
  pattern.in_utc = absl::EqualsIgnoreCase(format, "iso_instant");
  bool named = false;
  for (const NamedFormat& one : kNamedFormats) {
    if (strict || !absl::EqualsIgnoreCase(pattern.text, one.name)) continue;
    format = one.pattern;
    named = true;
  }
  if (named && pattern.is_simple()) pattern.dialect = PatternDialect::kJavaTime;
  GRAPHDB_ASSIGN_OR_RETURN(pattern.pieces, PatternSplitter(dialect, named, strict).Split(format));
  return pattern;
}

// The Julian years here begin in March, so that a leap day is the last one.
PatternCalendar::Date PatternCalendar::DateOf(int64_t days) const {
  if (!julian_ || days >= kFirstGregorianDay) {
    const graph::Day day = graph::Day(1970, 1, 1) + days;
    return {day.year(), day.month(), day.day()};
  }
  days -= kJulianMarchOfYearZero;
  const int64_t year = graph::FloorDivide(4 * days + 3, kDaysPerFourYears);
  days -= graph::FloorDivide(year * kDaysPerFourYears, 4);
  const int64_t month = (5 * days + 2) / 153;
  return {year + month / 10, (month + 2) % 12 + 1, days - (153 * month + 2) / 5 + 1};
}

int64_t PatternCalendar::DaysOf(const Date& date) const {
  const int64_t days = graph::DaysSinceEpoch(graph::Day(date.year, date.month, date.day));
  if (!julian_ || days >= kFirstGregorianDay) return days;
  const int64_t months = date.year * 12 + date.month - 3;
  const int64_t year = graph::FloorDivide(months, 12);
  return kJulianMarchOfYearZero + graph::FloorDivide(year * kDaysPerFourYears, 4) +
         (153 * (months - year * 12) + 2) / 5 + date.day - 1;
}

int64_t PatternCalendar::SundayOf(int64_t days) {
  constexpr int64_t kFirstSunday = 3;
  return graph::FloorDivide(days - kFirstSunday, 7) * 7 + kFirstSunday;
}

}  // namespace graphdb::cypher
