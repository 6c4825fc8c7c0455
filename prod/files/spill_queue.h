// SpillQueue: a queue of strings in compressed temporary files.
//
// Invariants:
//   1. A failed Push loses nothing that was pushed before it.
//   2. The queue consists of several files, so that its space is freed while it is being read.
//
// Errors are those of TempScratchFile, or kDataLoss for a damaged file. Not synchronised.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/files/temp_scratch_file.h"

namespace graphdb::prod {

class SpillQueue {
 public:
  absl::Status Push(absl::string_view piece);
  // Requires !empty().
  absl::StatusOr<std::string> Pop();
  bool empty() const { return segments_.empty(); }

 private:
  struct Segment {
    std::unique_ptr<TempScratchFile> file;
    uint64_t read = 0;
    uint64_t end = 0;
    uint64_t capacity = 0;  // it takes no further piece at this size
  };

  std::deque<Segment> segments_;  // each has an unread piece
};

}  // namespace graphdb::prod
