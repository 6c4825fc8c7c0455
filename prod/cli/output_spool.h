// OutputSpool: writes to a stream on its own thread, so that a slow reader, such as a pager, does
// not make a statement time out.
//
// Invariants:
//   1. The text that waits takes bounded memory. The rest waits in temporary files, and if those
//      cannot be written, Write blocks.
//
// One thread calls the methods, and leaves the stream alone while the object exists.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <ostream>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "prod/files/spill_queue.h"

namespace graphdb::cli {

class OutputSpool {
 public:
  // With `outlives_reader`, SIGPIPE ends the process no earlier than Close.
  OutputSpool(std::ostream& out, bool outlives_reader);
  ~OutputSpool() { Close(/*discard=*/true).IgnoreError(); }
  OutputSpool(const OutputSpool&) = delete;
  OutputSpool& operator=(const OutputSpool&) = delete;

  // The text is printed as a whole or not at all.
  void Write(absl::string_view text);
  // Returns when the stream has all text, or with `discard` what it was already taking. Fails if
  // a temporary file could not be read; nothing is printed after the gap.
  absl::Status Close(bool discard);

 private:
  void Enqueue();
  void Print(bool outlives_reader);

  std::ostream& out_;
  std::string piece_;  // the caller's

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> queued_;  // they precede `spilled_`
  prod::SpillQueue spilled_;
  bool closed_ = false;
  absl::Status status_;

  std::thread thread_;
};

}  // namespace graphdb::cli
