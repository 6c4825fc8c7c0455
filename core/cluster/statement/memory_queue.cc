#include "core/cluster/statement/memory_queue.h"

#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"

namespace graphdb::cluster::statement {

Task<bool> MemoryQueue::AwaitRoom(Statement& statement) {
  GRAPHDB_CHECK(statement.memory().crowded_out());
  GRAPHDB_COVER("statement.waits_to_run_again");
  if (waiting_.empty()) moved_ = clock_.Monotonic();
  Completion<bool> reserved;
  const uint64_t bytes = statement.memory().bytes();
  waiting_.emplace(statement.number(), Waiter{&statement, bytes, reserved});
  held_bytes_ += bytes;
  statement.SetPhase(Statement::Phase::kWaitingForMemory);
  Advance();
  const bool has_room = co_await reserved;
  co_await statement.Pause(Duration());  // Advance may still be on the stack
  statement.SetPhase(Statement::Phase::kRunning);
  co_return has_room;
}

void MemoryQueue::Advance() {
  while (!waiting_.empty()) {
    Reservation& memory = waiting_.begin()->second.statement->memory();
    const bool gains_nothing = memory.Spare() + held_bytes_ >= budget_.AttainableFor(UINT64_MAX);
    if (memory.ReserveAhead(/*takes_the_rest=*/gains_nothing)) {
      moved_ = clock_.Monotonic();
      Release(waiting_.begin(), /*has_room=*/true);
    } else if (gains_nothing) {
      Release(std::prev(waiting_.end()), /*has_room=*/false);
    } else {
      return;
    }
  }
}

void MemoryQueue::Sweep() {
  const bool is_stuck = clock_.Monotonic() - moved_ >= kPatience;
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const auto waiter = it++;
    if (is_stuck || !waiter->second.statement->stopped().ok()) Release(waiter, /*has_room=*/false);
  }
  Advance();
}

void MemoryQueue::Release(Waiters::iterator waiter, bool has_room) {
  GRAPHDB_CHECK_GE(held_bytes_, waiter->second.bytes);
  held_bytes_ -= waiter->second.bytes;
  Completion<bool> reserved = std::move(waiter->second.reserved);
  waiting_.erase(waiter);
  reserved.Resolve(has_room);
}

}  // namespace graphdb::cluster::statement
