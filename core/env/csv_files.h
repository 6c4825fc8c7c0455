// CsvFiles: the files that LOAD CSV may read.
//
// Every call may block, so a statement makes it on a worker where it has one. Several statements
// may call Open at once; a CsvFile belongs to one of them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::env {

class CsvFile {
 public:
  using Row = std::vector<std::optional<std::string>>;  // an empty cell without quotes is unset

  virtual ~CsvFile() = default;
  // Returns false at the end. Skips blank rows. The cells are valid UTF-8. The message of an error
  // names the file and the line.
  virtual absl::StatusOr<bool> Next(Row* row) = 0;
};

class CsvFiles {
 public:
  static constexpr char kDetectDelimiter = 0;

  virtual ~CsvFiles() = default;
  // `path` is relative to the import folder. A file outside that folder is refused.
  virtual absl::StatusOr<std::unique_ptr<CsvFile>> Open(const std::string& path,
                                                        char delimiter) = 0;
};

}  // namespace graphdb::env
