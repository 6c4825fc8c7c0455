#include "core/txn/client/conflict_queue.h"

#include "core/base/cover.h"

namespace graphdb::txn {
namespace {

constexpr Duration kPollPeriod = Duration::Milliseconds(50);

void Wake(Completion<bool> woken) {
  if (!woken.resolved()) woken.Resolve(true);
}

}  // namespace

Task<bool> ConflictQueue::Enter(std::string key, std::function<bool()> gives_up) {
  const auto [queue, fresh] = queues_.try_emplace(key);
  if (fresh) co_return true;
  GRAPHDB_COVER("txn.waits_for_turn");
  Waiter waiter;
  const auto place = queue->second.insert(queue->second.end(), &waiter);
  while (!waiter.has_turn) {
    if (gives_up()) {
      queue->second.erase(place);
      co_return false;
    }
    Completion<bool> woken;
    waiter.woken = woken;
    Spawn(client_.Sleep(kPollPeriod), [woken](bool) { Wake(woken); });
    co_await woken;
  }
  co_return true;
}

void ConflictQueue::Leave(const std::string& key) {
  const auto queue = queues_.find(key);
  if (queue->second.empty()) {
    queues_.erase(queue);
    return;
  }
  Waiter* const next = queue->second.front();
  queue->second.pop_front();
  next->has_turn = true;
  Wake(next->woken);
}

}  // namespace graphdb::txn
