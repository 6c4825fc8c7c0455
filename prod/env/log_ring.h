// LogRing: the most recent log lines of a process, kept in memory for `graphdb-cli logs`.
//
// Invariants:
//   1. At most kLinesMax lines and kBytesMax bytes are kept; the oldest lines are dropped first.
//   2. Lines are numbered from 0 in the order in which they were added.
//
// Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/env/event_log.h"

namespace graphdb::prod {

class LogRing {
 public:
  static constexpr size_t kLinesMax = 10'000;
  static constexpr size_t kBytesMax = size_t{2} << 20;
  static constexpr size_t kLineBytesMax = 4096;  // a longer text is cut

  struct Line {
    int64_t unix_us = 0;
    env::LogLevel level = env::LogLevel::kInfo;
    std::string component;
    std::string text;
  };
  struct Filter {
    uint64_t from = 0;  // the number of the first line
    env::LogLevel least = env::LogLevel::kDebug;
    int64_t since_unix_us = 0;
  };
  struct Page {
    std::vector<Line> lines;
    uint64_t next = 0;        // Filter::from for the following page
    bool incomplete = false;  // a line that matches the filter has been dropped
  };

  // The ring to which every StderrEventLog adds its lines.
  static LogRing& OfProcess();

  // Stores the text with control characters escaped.
  void Add(int64_t unix_us, env::LogLevel level, absl::string_view component,
           absl::string_view text);
  Page Read(const Filter& filter) const;

 private:
  struct Dropped {
    uint64_t number = 0;
    int64_t unix_us = 0;
  };

  mutable std::mutex mutex_;
  std::deque<Line> lines_;
  uint64_t first_ = 0;  // the number of lines_.front()
  size_t bytes_ = 0;
  std::array<std::optional<Dropped>, 4> last_dropped_;  // by level
};

}  // namespace graphdb::prod
