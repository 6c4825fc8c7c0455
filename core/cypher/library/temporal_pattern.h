// The patterns of Java for dates and times, such as "yyyy-MM-dd HH:mm", and the named formats of
// APOC, such as "iso_date". temporal_format.h and temporal_scan.h apply them, in the US locale.
//
// Errors: kInvalidArgument without a Cypher error; AsArgumentError adds one.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/temporal.h"

namespace graphdb::cypher {

// The same letter means different things in these.
enum class PatternDialect : uint8_t {
  kSimpleDate,  // java.text.SimpleDateFormat, which also takes the letters that only the next has
  kJavaTime,    // java.time.format.DateTimeFormatter
  kDuration,    // APOC's letters for the parts of a duration; any other is literal
};

// A run of one letter, a bracket of an optional section, or with the count 0 a literal character.
//
// Two letters are our own: `f` is FractionText, and `I` is the name of a zone in brackets if there
// is one. Named formats also use `J`, `j` and `i` for the year, week and day of an ISO week date,
// `o` for a fraction of 3, 6 or 9 digits, and `R` for the offset of RFC 1123.
struct PatternPiece {
  char letter = 0;
  size_t count = 0;
  size_t width = 0;  // to which spaces pad it on the left

  bool is(absl::string_view letters) const {
    return count > 0 && letters.find(letter) != absl::string_view::npos;
  }
};

struct TemporalPattern {
  PatternDialect dialect = PatternDialect::kJavaTime;
  std::vector<PatternPiece> pieces = {};  // the brackets are balanced
  std::string text = {};                  // as the user wrote it
  bool in_utc = false;
  // As in Cypher's own functions: there are no named formats, and a text must match exactly.
  bool strict = false;

  bool is_simple() const { return dialect == PatternDialect::kSimpleDate; }
  bool IsNumber(const PatternPiece& piece) const;
};

// A named format is never of the dialect kSimpleDate.
absl::StatusOr<TemporalPattern> CompilePattern(absl::string_view format, PatternDialect dialect,
                                               bool strict = false);

inline constexpr absl::string_view kMonthNames[] = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
inline constexpr absl::string_view kDayNames[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                  "Friday", "Saturday", "Sunday"};
inline constexpr absl::string_view kHalfDayNames[] = {"AM", "PM"};
inline constexpr absl::string_view kEraNames[] = {"BC", "AD"};
inline constexpr absl::string_view kFullEraNames[] = {"Before Christ", "Anno Domini"};
inline constexpr absl::string_view kQuarterNames[] = {"Q1", "Q2", "Q3", "Q4"};
inline constexpr absl::string_view kFullQuarterNames[] = {"1st quarter", "2nd quarter",
                                                          "3rd quarter", "4th quarter"};
inline constexpr absl::string_view kDayPeriodNames[] = {
    "midnight", "in the morning", "noon", "in the afternoon", "in the evening", "at night"};
inline constexpr int64_t kModifiedJulianDayOfEpoch = 40'587;

// Days count from 1970-01-01. SimpleDateFormat uses the Julian calendar before 15 October 1582.
class PatternCalendar {
 public:
  struct Date {
    int64_t year = 0;  // 0 is 1 BC
    int64_t month = 0;
    int64_t day = 0;
  };

  explicit PatternCalendar(const TemporalPattern& pattern) : julian_(pattern.is_simple()) {}

  Date DateOf(int64_t days) const;
  // A month or a day that is out of range carries over.
  int64_t DaysOf(const Date& date) const;
  // In the US, a week begins on Sunday, and the first week of a year is that of 1 January.
  static int64_t SundayOf(int64_t days);
  int64_t FirstSundayOf(int64_t week_year) const { return SundayOf(DaysOf({week_year, 1, 1})); }

 private:
  bool julian_;
};

// java.util.TimeZone knows no rules before 1900, and applies today's standard offset there.
inline constexpr int64_t kFirstSecondOfZoneRules = -2'208'988'800;
inline constexpr int64_t kSecondOfPresentZoneRules = 1'735'689'600;

}  // namespace graphdb::cypher
