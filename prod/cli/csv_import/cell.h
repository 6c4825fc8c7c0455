// Cells: the conversion of one cell's text to a property value.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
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
  kPoint
};

struct CellOptions {
  char array_delimiter = ';';
  bool decimal_comma = false;
  std::string null_text = {};  // a cell with this text is taken as empty
};

// The beginning of a value, for a message.
std::string Excerpt(absl::string_view text);
const char* TypeName(Type type);

// The message of an error continues "got 'TEXT', ".
absl::Status ParseCell(absl::string_view text, Type type, const CellOptions& options,
                       v1::Value* value);
absl::Status ParseArrayCell(absl::string_view text, Type type, const CellOptions& options,
                            v1::Value* value);

// Finds the type of a column from all of its values. A column is a string if it holds a number that
// would lose a digit, such as 007 or an integer of 20 digits.
class TypeInference {
 public:
  void Add(absl::string_view text, const CellOptions& options);
  Type type() const;
  // The type's name and, if a column with numbers is a string, the value that made it one.
  std::string ToString() const;

 private:
  std::optional<Type> type_;
  std::string first_text_;  // an excerpt of the first value that is not a number
  bool has_number_ = false;
  bool has_decimal_comma_ = false;  // in a value that was taken as text
  bool has_long_integer_ = false;   // which a float cannot hold
};

}  // namespace graphdb::cli::csv
