// UnitsRow: recognizes a row of units, such as "kg" or "$", directly below the header of a table.
// Such a row has no number, and has text in a column where the next row has a number.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"

namespace graphdb {

class UnitsRow {
 public:
  // Takes the rows below the header in order. Returns true for the second one if the first seems
  // to hold units.
  bool Precedes(size_t cells, absl::FunctionRef<absl::string_view(size_t)> cell) {
    if (rows_ == 2) return false;
    const bool is_first = ++rows_ == 1;
    for (size_t i = 0; i < cells; ++i) {
      const absl::string_view text = absl::StripAsciiWhitespace(cell(i));
      if (is_first) has_text_.push_back(!text.empty());
      if (!IsNumber(text)) continue;
      if (is_first) rows_ = 2;
      if (!is_first && i < has_text_.size() && has_text_[i]) return true;
    }
    return false;
  }

 private:
  static bool IsNumber(absl::string_view text) {
    return !text.empty() && absl::ascii_isdigit(static_cast<unsigned char>(text.back())) &&
           text.find_first_not_of("0123456789+-.,") == absl::string_view::npos;
  }

  int rows_ = 0;
  std::vector<bool> has_text_;  // of the first row
};

}  // namespace graphdb
