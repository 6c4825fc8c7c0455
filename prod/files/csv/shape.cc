#include "prod/files/csv/shape.h"

#include <algorithm>
#include <string>

namespace graphdb::prod::csv {
namespace {

// A quoted value is recognized after every usual separator, so that the separators within it do
// not count when the wrong one is tried.
bool MayPrecedeValue(char c) { return absl::string_view(",;\t|\"").find(c) != std::string::npos; }

// `text` does not begin with a line end.
Shape FirstShape(absl::string_view text, char delimiter) {
  Shape shape;
  bool quoted = false;
  char previous = delimiter;
  size_t size = 0;
  for (; size < text.size(); ++size) {
    const char c = text[size];
    if (!quoted && (c == '\r' || c == '\n')) break;
    if (c == '"' && (quoted || previous == delimiter || MayPrecedeValue(previous))) {
      quoted = !quoted;
    } else if (!quoted && c == delimiter) {
      ++shape.cells;
    } else if (c != ' ' && c != '\t') {
      shape.extent = shape.cells;
    }
    previous = c;
  }
  shape.text = text.substr(0, size);
  return shape;
}

}  // namespace

std::vector<Shape> ShapesOf(absl::string_view text, char delimiter) {
  std::vector<Shape> shapes;
  while (shapes.size() < kShapesMax) {
    text.remove_prefix(std::min(text.find_first_not_of("\r\n"), text.size()));
    if (text.empty()) break;
    shapes.push_back(FirstShape(text, delimiter));
    text.remove_prefix(shapes.back().text.size());
  }
  return shapes;
}

bool FormTable(absl::Span<const Shape> rows, size_t cells_min) {
  size_t fitting = 0;
  size_t others = 0;
  for (size_t i = 1; i < rows.size(); ++i) {
    if (rows[i].extent == 0) continue;
    ++(rows[i].cells >= cells_min && rows[i].extent <= rows[0].cells ? fitting : others);
  }
  return others == 0 || fitting > others;
}

}  // namespace graphdb::prod::csv
