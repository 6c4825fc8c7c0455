#include "core/cluster/statement/memory_waits.h"

#include <optional>
#include <vector>

#include "core/base/cover.h"

namespace graphdb::cluster::statement {
namespace {

// A little longer than the time between two NodeFacts.
constexpr Duration kQueueFactLasts = Duration::Milliseconds(300);

}  // namespace

Task<bool> MemoryWaits::AwaitRoom(Statement& statement) {
  GRAPHDB_COVER("statement.waits_to_run_again");
  const MemoryQueue::Place place(statement.started(), statement.number());
  const Reservation before = statement.memory();
  waiting_.emplace(place, &statement);
  statement.SetPhase(Statement::Phase::kWaitingForMemory);
  const auto wait = [place, before](MemoryQueue& queue) { return queue.AwaitRoom(place, before); };
  const std::optional<Reservation> after = co_await queue_.Call("statement.await_memory", wait);
  waiting_.erase(place);
  if (after.has_value()) statement.memory().TakeOver(before, *after);
  co_await statement.Pause(Duration());  // MemoryQueue::Advance may still be on the stack
  statement.SetPhase(Statement::Phase::kRunning);
  co_return after.has_value();
}

void MemoryWaits::OnMemoryFreed() {
  if (AnyWaits()) queue_.Tell("statement.memory_freed", [](MemoryQueue& own) { own.Advance(); });
}

void MemoryWaits::Sweep() {
  std::vector<MemoryQueue::Place> stopped;
  for (const auto& [place, statement] : waiting_) {
    if (!statement->stopped().ok()) stopped.push_back(place);
  }
  for (const MemoryQueue::Place& place : stopped) {
    queue_.Tell("statement.cancel_wait", [place](MemoryQueue& own) { own.Cancel(place); });
  }
}

void MemoryWaits::NoteOthersWait() { others_wait_until_ = clock_.Monotonic() + kQueueFactLasts; }

bool MemoryWaits::AnyWaits() const {
  if (const MemoryQueue* const own = queue_.local()) return own->size() > 0;
  return !waiting_.empty() ||
         (others_wait_until_.has_value() && clock_.Monotonic() < *others_wait_until_);
}

}  // namespace graphdb::cluster::statement
