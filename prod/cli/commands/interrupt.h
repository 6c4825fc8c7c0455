// InterruptGuard: while it exists, SIGINT, SIGTERM and SIGHUP settle a running write before they
// end the process.
//
// The server stops the statement when the process has ended. A second signal ends the process at
// once.
//
// One guard exists at a time. Meanwhile the command's thread must not call `call.Connect`.
#pragma once

#include <array>
#include <string>
#include <thread>

#include "core/client/request_id.h"
#include "prod/cli/invocation.h"

namespace graphdb::cli {

class InterruptGuard {
 public:
  struct Write {
    client::RequestId id;
    std::string text;
    std::string advice;  // printed if the outcome stays unknown
    std::string place;   // printed if it is known; may be empty
  };

  InterruptGuard(Invocation& call, Write write);
  // Does not return if a signal has arrived.
  ~InterruptGuard();
  InterruptGuard(const InterruptGuard&) = delete;
  InterruptGuard& operator=(const InterruptGuard&) = delete;

 private:
  void AwaitSignal();
  void SettleIfSignalled();
  // Returns what to tell the user.
  std::string Settle();

  Invocation& call_;
  const Write write_;
  std::array<void (*)(int), 3> previous_{};
  std::thread thread_;
};

}  // namespace graphdb::cli
