#include "core/cluster/statement/memory_queue.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"

namespace graphdb::cluster::statement {

Task<bool> MemoryQueue::AwaitRoom(Statement& statement) {
  GRAPHDB_CHECK(statement.memory().crowded_out());
  GRAPHDB_COVER("statement.waits_to_run_again");
  if (waiting_.empty()) moved_ = clock_.Monotonic();
  Completion<bool> reserved;
  waiting_.emplace(statement.number(), Waiter{&statement, reserved});
  statement.SetPhase(Statement::Phase::kWaitingForMemory);
  Advance();
  const bool has_room = co_await reserved;
  (void)co_await statement.Pause(Duration());  // Advance may still be on the stack
  statement.SetPhase(Statement::Phase::kRunning);
  co_return has_room;
}

void MemoryQueue::Advance() {
  if (waiting_.empty()) return;
  const Instant now = clock_.Monotonic();
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    Statement& statement = *it->second.statement;
    const bool is_wanted = statement.stopped().ok();
    const bool has_room = is_wanted && it == waiting_.begin() && statement.memory().ReserveAhead();
    if (has_room) moved_ = now;
    if (is_wanted && !has_room && now - moved_ < kPatience) {
      ++it;
      continue;
    }
    Completion<bool> reserved = std::move(it->second.reserved);
    it = waiting_.erase(it);
    reserved.Resolve(has_room);
  }
}

}  // namespace graphdb::cluster::statement
