// Layout: how a CSV file is written, as far as its first lines show it.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>

#include "absl/strings/string_view.h"

namespace graphdb::prod::csv {

inline constexpr size_t kTitleLinesMax = 10;  // csv.title_lines_max

struct Layout {
  char delimiter = ',';
  // The header has spaces beside its delimiters, so spaces around unquoted values are not data.
  bool padded = false;
  // What precedes the first row: blank lines, a `sep=` line and titles.
  size_t preamble_bytes = 0;
  uint64_t title_lines = 0;
  bool single_column = false;
  // Another delimiter was chosen although the header also has a comma.
  bool comma_overruled = false;
};

// The layout of a file for `import`. `head` is the beginning of the file. `delimiter` is the user's
// choice, or 0. `header` is the layout of the file that holds the header, or null if this one does.
Layout DetectLayout(absl::string_view head, char delimiter, const Layout* header);

// The delimiter that a line such as `sep=;` declares, or 0.
char DeclaredDelimiter(absl::string_view line);

}  // namespace graphdb::prod::csv
