// OutputSpool: passes data to a thread that prints it, so that neither formatting nor a slow
// reader, such as a pager, makes a statement time out.
//
// Invariants:
//   1. The data that waits takes bounded memory. The rest waits in temporary files, and if those
//      cannot be written, Write blocks.
//
// One thread calls the methods. Until Close, it leaves alone whatever `print` uses.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "prod/files/spill_queue.h"

namespace graphdb::cli {

class OutputSpool {
 public:
  // `print` gets the data of one or more whole calls of Write at a time. With `outlives_reader`,
  // SIGPIPE ends the process no earlier than Close.
  OutputSpool(std::function<void(absl::string_view)> print, bool outlives_reader);
  ~OutputSpool() { Close(/*discard=*/true).IgnoreError(); }
  OutputSpool(const OutputSpool&) = delete;
  OutputSpool& operator=(const OutputSpool&) = delete;

  void Write(absl::string_view data);
  // Returns when all data is printed, or with `discard` what `print` already has. Fails if
  // a temporary file could not be read; nothing is printed after the gap.
  absl::Status Close(bool discard);

 private:
  void Enqueue();
  void Print(bool outlives_reader);

  const std::function<void(absl::string_view)> print_;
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
