// Interrupts: while it exists, SIGINT cancels the client's call instead of ending the process.
//
// One exists at a time.
#pragma once

#include <atomic>
#include <thread>

#include "prod/client/cancellation.h"

namespace graphdb::cli {

class Interrupts {
 public:
  explicit Interrupts(client::Cancellation* cancellation);
  ~Interrupts();
  Interrupts(const Interrupts&) = delete;
  Interrupts& operator=(const Interrupts&) = delete;

 private:
  std::atomic<bool> ending_{false};
  void (*previous_)(int) = nullptr;
  std::thread thread_;
};

}  // namespace graphdb::cli
