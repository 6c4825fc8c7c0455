// MemoryQueue: the statements that were refused memory only because others held it. Each has given
// up its work, and waits for a reservation that is several times as large in order to begin again
// (rule W4).
//
// Invariants:
//   1. The oldest statement gets its reservation first.
//   2. No statement waits for longer than kPatience while the queue does not move.
//   3. Waiting statements hold the memory of their requests, but never wait for each other. The
//      oldest then takes what is left, and if that is too little, the youngest gives up.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/cluster/statement/memory_budget.h"
#include "core/cluster/statement/statement.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace graphdb::cluster::statement {

class MemoryQueue {
 public:
  // query.memory_wait
  static constexpr Duration kPatience = Duration::Seconds(5);

  MemoryQueue(env::Clock& clock, MemoryBudget& budget) : clock_(clock), budget_(budget) {}

  // Requires statement.memory().crowded_out(). Returns false if it got no reservation.
  Task<bool> AwaitRoom(Statement& statement);
  // Call it when memory may have been freed.
  void Advance();
  // Call it regularly. It also releases the statements that are stopped or have waited too long.
  void Sweep();
  size_t size() const { return waiting_.size(); }

 private:
  struct Waiter {
    Statement* statement = nullptr;
    uint64_t bytes = 0;
    Completion<bool> reserved;
  };
  using Waiters = std::map<uint64_t, Waiter>;  // by the statement's number

  void Release(Waiters::iterator waiter, bool has_room);

  env::Clock& clock_;
  MemoryBudget& budget_;
  Waiters waiting_;
  uint64_t held_bytes_ = 0;  // by the waiting statements
  Instant moved_;
};

}  // namespace graphdb::cluster::statement
