// MemoryQueue: the statements of all loops that were refused memory only because others held it.
// Each has given up its work, and waits for a reservation that is several times as large in order
// to begin again (rule W4).
//
// Statements that kept their memory while they wait for more could deadlock. A transient error
// alone is not enough: auto-commit statements are not retried, and drivers that retry at the same
// time collide again.
//
// Invariants:
//   1. The oldest statement gets its reservation first.
//   2. No statement waits for longer than kPatience while the queue does not move.
//   3. Waiting statements hold the memory of their requests, but never wait for each other. The
//      oldest then takes what is left, and if that is too little, the youngest gives up.
//
// It belongs to the node's loop. Statements reach it through MemoryWaits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/cluster/statement/memory_budget.h"
#include "core/env/env.h"
#include "core/env/task.h"

namespace graphdb::cluster::statement {

class MemoryQueue {
 public:
  // query.memory_wait
  static constexpr Duration kPatience = Duration::Seconds(5);
  // When a statement was started, and its number.
  using Place = std::pair<Instant, uint64_t>;

  explicit MemoryQueue(env::Env& env) : env_(env) {}

  // Takes a copy of a reservation that was crowded out. Returns it enlarged, or nothing.
  Task<std::optional<Reservation>> AwaitRoom(Place place, Reservation memory);
  // Has no effect if the statement no longer waits.
  void Cancel(Place place);
  // Call it when memory may have been freed.
  void Advance();
  size_t size() const { return waiting_.size(); }

 private:
  struct Waiter {
    Reservation memory;
    uint64_t bytes = 0;
    Completion<std::optional<Reservation>> reserved;
  };
  using Waiters = std::map<Place, Waiter>;

  void ArmSweep();
  void Sweep();
  void Release(Waiters::iterator waiter, bool has_room);

  env::Env& env_;
  Waiters waiting_;
  uint64_t held_bytes_ = 0;  // by the waiting statements
  Instant moved_;
  bool sweep_armed_ = false;
};

}  // namespace graphdb::cluster::statement
