// The layout of a file for LOAD CSV.
//
// Invariants:
//   1. Only the shapes of the rows decide, not the text of their cells. The exception is a first
//      line such as `sep=;`.
//   2. Without a header, no other row is skipped and no separator is guessed.
//   3. Whatever is skipped or guessed has a remark.
//
// Thread-safe (no state).
#pragma once

#include <vector>

#include "absl/strings/string_view.h"
#include "core/env/csv_files.h"
#include "prod/files/csv/layout.h"

namespace graphdb::prod {

struct LoadCsvLayout {
  csv::Layout layout;
  std::vector<env::CsvFile::Remark> remarks;
};

// `head` is the beginning of the file that the remarks call `name`.
LoadCsvLayout DetectLoadCsvLayout(absl::string_view name, absl::string_view head,
                                  env::CsvFiles::Format format);

}  // namespace graphdb::prod
