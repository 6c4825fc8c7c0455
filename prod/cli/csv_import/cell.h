// Cells: the conversion of one cell's text to a property value.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/graph/time_zone.h"
#include "proto/client.pb.h"

namespace graphdb::cli::csv {

enum class Type : uint8_t {
  kString,
  kInteger,
  kFloat,
  kBoolean,
  // In the order of graph::TemporalKind.
  kDate,
  kLocalTime,
  kTime,
  kLocalDateTime,
  kDateTime,
  kDuration,
  kPoint,
  kList  // in JSON
};

// What a column's header supplies for the values that leave it out.
struct ValueDefaults {
  graph::Zone zone = {};
  std::string crs = {};
};

struct CellOptions {
  char array_delimiter = ';';
  bool decimal_comma = false;
  std::string null_text = {};  // a cell with this text is taken as empty
  ValueDefaults defaults = {};
};

// The beginning of a value, for a message.
std::string Excerpt(absl::string_view text);
const char* TypeName(Type type);

// An integer as data frames and spreadsheets write it: 12, 12.0, 12.00 or 1.2E+01.
struct WholeNumber {
  static constexpr size_t kWithExponent = SIZE_MAX;

  std::string digits;  // with the sign
  size_t zeros = 0;    // after the decimal mark, or kWithExponent
};
// Unset for other text, for 12.000, whose mark may separate thousands, and for a number with an
// exponent that is long enough for a spreadsheet to have rounded it.
std::optional<WholeNumber> SplitWholeNumber(absl::string_view text, char mark = '.');

// The message of an error continues "got 'TEXT', ".
absl::Status ParseCell(absl::string_view text, Type type, const CellOptions& options,
                       v1::Value* value);
absl::Status ParseArrayCell(absl::string_view text, Type type, const CellOptions& options,
                            v1::Value* value);

// Notices a float column in which 1.234 stands beside 1,5, and so probably means 1234.
class DecimalMarks {
 public:
  // The message of an error continues "got 'TEXT', ".
  absl::Status Add(absl::string_view text);

 private:
  std::string with_comma_;  // an excerpt of the first such value
  std::string grouped_;     // of the first one whose point may separate thousands
};

// Finds the type of a column from all of its values. A column is a string if it holds a number that
// would lose a digit, such as 007 or an integer of 20 digits.
class TypeInference {
 public:
  // What a column may be, besides a string and a boolean.
  struct Candidates {
    bool numbers;
    bool lists;
  };

  explicit TypeInference(Candidates candidates) : candidates_(candidates) {}

  void Add(absl::string_view text, const CellOptions& options);
  bool empty() const { return !type_.has_value(); }
  Type type() const;
  // The type's name and, if a column with numbers or lists is a string, the value that made it one.
  std::string ToString() const;

 private:
  Type TypeOf(absl::string_view text, const CellOptions& options) const;

  Candidates candidates_;
  std::optional<Type> type_;
  std::string first_text_;  // an excerpt of the first value that is not a number
  bool has_number_or_list_ = false;
  bool has_decimal_comma_ = false;  // in a value that was taken as text
  bool has_long_integer_ = false;   // which a float cannot hold
};

}  // namespace graphdb::cli::csv
