// CsvFiles: the files that LOAD CSV and apoc.load.json may read.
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
#include "absl/strings/match.h"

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

inline bool IsWebAddress(absl::string_view path) {
  return absl::StartsWithIgnoreCase(path, "https://") ||
         absl::StartsWithIgnoreCase(path, "http://");
}

class CsvFiles {
 public:
  // What the statement says about a file.
  struct Format {
    std::optional<char> delimiter;
    bool has_header = false;
  };

  virtual ~CsvFiles() = default;
  // `path` is relative to the import folder, or is a web address. A file outside that folder, and
  // an address that the node's config does not allow, is refused.
  virtual absl::StatusOr<std::unique_ptr<CsvFile>> Open(const std::string& path, Format format) = 0;
  // The whole content of such a file. One that has more than `bytes_max` bytes is refused.
  virtual absl::StatusOr<std::string> ReadText(const std::string& path, size_t bytes_max) = 0;
};

}  // namespace graphdb::env
