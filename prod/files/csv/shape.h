// Shape: where the values of a row lie, regardless of what they say. The layout of a file is chosen
// by comparing the shapes that its first rows have under each separator.
//
// Thread-safe (no state).
#pragma once

#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace graphdb::prod::csv {

inline constexpr size_t kShapesMax = 100;

struct Shape {
  absl::string_view text;  // without its line end
  size_t cells = 1;
  size_t extent = 0;  // the cells up to the last one that is not blank
};

// The shapes of the first kShapesMax rows. An empty line is not a row.
std::vector<Shape> ShapesOf(absl::string_view text, char delimiter);

// Whether most of the rows below the first have at least `cells_min` cells, and no value to the
// right of the first row's cells. Blank rows do not count; without other rows, the result is true.
bool FormTable(absl::Span<const Shape> rows, size_t cells_min);

}  // namespace graphdb::prod::csv
