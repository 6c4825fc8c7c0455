// Table: text in aligned columns, two spaces apart, no trailing spaces. Control characters in
// titles and cells are escaped.
//
//   Table table({{"Node", 12}, {"Role", 8}, {"Shards", 0}});
//   table.AddRow({"node1", "Leader", "0,3,6"});
//   std::string text = table.ToString();
//
// Not synchronised.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace graphdb::cli {

struct Column {
  std::string title;
  size_t width_min = 0;
};

class Table {
 public:
  explicit Table(std::vector<Column> columns);
  // One cell per column.
  void AddRow(std::vector<std::string> cells);
  // Header and rows, each line ended with a newline.
  // Unless `width_max` is 0, long cells are wrapped, and if there are too many columns for that,
  // each cell is printed below the previous one.
  std::string ToString(size_t width_max = 0) const;
  // Passes the same text to `write` in pieces, and forgets the rows. A further call continues the
  // table: it repeats no header and narrows no column, except to stay within `width_max`.
  void Flush(size_t width_max, absl::FunctionRef<void(absl::string_view)> write);

 private:
  std::vector<size_t> NaturalWidths() const;
  void Write(size_t width_max, absl::FunctionRef<void(absl::string_view)> write) const;
  void WriteTransposed(size_t width_max, absl::FunctionRef<void(absl::string_view)> write) const;

  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
  bool continued_ = false;
};

// The columns that a text takes on a terminal: two for an East Asian character, none for a mark.
size_t DisplayWidth(absl::string_view text);

}  // namespace graphdb::cli
