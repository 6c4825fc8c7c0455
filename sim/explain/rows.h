// Compares two answers row by row, so that a report can leave out the rows that they share.
//
// Pure function; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

struct RowDifference {
  size_t expected_count = 0;
  size_t observed_count = 0;
  std::vector<std::string> missing;
  std::vector<std::string> extra;
  // If neither list has anything: the first row that is out of place.
  std::string order;
};

// An answer is "{(1, 2), (3, 4)}", "[1, 2]", "[1 2]" or "1 | 2 ;; 3 | 4". A text that follows the
// closing bracket is compared like a row. Returns nothing unless both texts are answers.
std::optional<RowDifference> CompareRows(absl::string_view expected, absl::string_view observed);

}  // namespace graphdb::sim
