// MemoryQueue: the statements that were refused memory only because others held it. Each has given
// up its work, and waits for a reservation that is several times as large in order to begin again
// (rule W4).
//
// Invariants:
//   1. The oldest statement gets its reservation first.
//   2. No statement waits for longer than kPatience while the queue does not move.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/cluster/statement/statement.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace graphdb::cluster::statement {

class MemoryQueue {
 public:
  // query.memory_wait
  static constexpr Duration kPatience = Duration::Seconds(5);

  explicit MemoryQueue(env::Clock& clock) : clock_(clock) {}

  // Requires statement.memory().crowded_out(). Returns false if it got no reservation.
  Task<bool> AwaitRoom(Statement& statement);
  // Call it when memory may have been freed, and regularly.
  void Advance();
  size_t size() const { return waiting_.size(); }

 private:
  struct Waiter {
    Statement* statement = nullptr;
    Completion<bool> reserved;
  };

  env::Clock& clock_;
  std::map<uint64_t, Waiter> waiting_;  // by the statement's number
  Instant moved_;
};

}  // namespace graphdb::cluster::statement
