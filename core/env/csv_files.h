// CsvFiles: the files that LOAD CSV may read.
//
// Every call may block, so a statement makes it on a worker where it has one. Several statements
// may call Open at once; a CsvFile belongs to one of them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::env {

class CsvFile {
 public:
  using Row = std::vector<std::optional<std::string>>;  // an empty cell without quotes is unset

  struct Position {
    uint64_t line = 0;  // on which the row begins
    // The same, except that line breaks within quoted values do not count.
    uint64_t row = 0;
  };

  // Something about the file that the statement's author may not expect.
  struct Remark {
    enum class Kind : uint8_t { kTitleSkipped, kSeparatorDetected, kSeparatorIgnored };

    Kind kind;
    std::string text;  // names the file
  };

  virtual ~CsvFile() = default;
  // Returns false at the end. Skips empty lines. The cells are valid UTF-8. The message of an error
  // names the file and the line.
  virtual absl::StatusOr<bool> Next(Row* row) = 0;
  // Where the last row of Next lies.
  virtual Position position() const = 0;
  // The remarks are known as soon as the file is open.
  virtual std::vector<Remark> remarks() const { return {}; }
};

class CsvFiles {
 public:
  // What the statement says about a file.
  struct Format {
    std::optional<char> delimiter;
    bool has_header = false;
  };

  virtual ~CsvFiles() = default;
  // `path` is relative to the import folder. A file outside that folder is refused.
  virtual absl::StatusOr<std::unique_ptr<CsvFile>> Open(const std::string& path, Format format) = 0;
};

}  // namespace graphdb::env
