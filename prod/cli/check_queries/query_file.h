// QueryFile: the distinct statements of a Cypher script or of Neo4j's query log.
//
// Calls block. Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::cli {

struct QueryFile {
  struct Query {
    std::string text;
    uint64_t line = 0;  // of its first occurrence
    uint64_t count = 0;
  };

  std::vector<Query> queries;  // in the order of their lines
  uint64_t unreadable_entries = 0;
  uint64_t first_unreadable_line = 0;
};

// A file is a log if an entry begins in its first mebibyte. Errors name the file.
absl::StatusOr<QueryFile> ReadQueryFile(const std::string& path, const std::string& encoding);

}  // namespace graphdb::cli
