// CsvFiles: the files that LOAD CSV and apoc.load.json may read.
//
// Every call may wait for the disk, so a statement makes it on a worker where it has one. None
// waits for the network. Several statements may call Request at once; what it returns belongs to
// one of them.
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

  // A file that may still be on its way. Destroying it ends its download.
  class Requested {
   public:
    virtual ~Requested() = default;
    // Whether it has arrived or failed. The caller asks repeatedly, and then calls one of the two
    // methods below, once.
    virtual bool IsReady() = 0;
    virtual absl::StatusOr<std::unique_ptr<CsvFile>> Open(Format format) = 0;
    // The whole content. More than `bytes_max` bytes are refused.
    virtual absl::StatusOr<std::string> ReadText(size_t bytes_max) = 0;
  };

  virtual ~CsvFiles() = default;
  // `path` is relative to the import folder, or is a web address. A file outside that folder, an
  // address that the node's config does not allow, and a larger download cannot be opened or read.
  virtual std::unique_ptr<Requested> Request(const std::string& path,
                                             uint64_t download_bytes_max) = 0;
};

}  // namespace graphdb::env
