// The entries of Neo4j's query.log, in its standard and its JSON format.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::cli {

struct LogEntry {
  enum class Kind : uint8_t { kEnded, kStarted, kFailed, kUnreadable };

  Kind kind = Kind::kUnreadable;
  std::string statement = {};
};

// An entry consists of such a line and the other lines that follow it.
bool BeginsLogEntry(absl::string_view line);

LogEntry ParseLogEntry(absl::string_view entry);

}  // namespace graphdb::cli
