// Baton: lets several transactions of one statement overlap, as CALL { } IN CONCURRENT TRANSACTIONS
// asks. Only the one that holds the baton uses the Statement and runs operators. The others wait
// for shards meanwhile.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "core/env/task.h"

namespace graphdb::cluster::statement {

class Baton {
 public:
  Task<void> Take() {
    if (!std::exchange(taken_, true)) co_return;
    Completion<void> passed;
    waiting_.push_back(passed);
    co_await passed;
  }

  // The next holder runs inside this call, until it waits.
  void Pass() {
    taken_ = !waiting_.empty();
    if (!taken_) return;
    Completion<void> next = std::move(waiting_.front());
    waiting_.pop_front();
    next.Resolve();
  }

  // The memory of all the transactions together. Only the holder uses it.
  uint64_t& transaction_bytes() { return transaction_bytes_; }

 private:
  bool taken_ = false;
  std::deque<Completion<void>> waiting_;
  uint64_t transaction_bytes_ = 0;
};

}  // namespace graphdb::cluster::statement
