// Layout: how a CSV file is written, as far as its first lines show it.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>

#include "absl/strings/string_view.h"

namespace graphdb::cli::csv {

struct Layout {
  char delimiter = ',';
  // The header has spaces beside its delimiters, so spaces around unquoted values are not data.
  bool padded = false;
  // What precedes the first row: blank lines, a `sep=` line and titles.
  size_t preamble_bytes = 0;
  uint64_t title_lines = 0;
};

// `head` is the beginning of a file. `delimiter` is the user's choice, or 0. `header` is the layout
// of the file that holds the header, or null if this one does.
Layout DetectLayout(absl::string_view head, char delimiter, const Layout* header);

}  // namespace graphdb::cli::csv
