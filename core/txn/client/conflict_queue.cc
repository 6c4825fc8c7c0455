#include "core/txn/client/conflict_queue.h"

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/storage/keys.h"

namespace graphdb::txn {
namespace {

constexpr Duration kPollPeriod = Duration::Milliseconds(50);

void Wake(Completion<void> woken) {
  if (!woken.resolved()) woken.Resolve();
}

}  // namespace

Task<bool> ConflictQueue::Enter(std::string key, Contention& contention,
                                std::function<bool()> gives_up) {
  const auto [queue, fresh] = queues_.try_emplace(key);
  if (fresh) {
    queue->second.holder = contention.name;
    co_return true;
  }
  GRAPHDB_COVER("txn.waits_for_turn");
  Waiter waiter;
  std::list<Waiter*>& waiters = queue->second.waiters;
  const auto place = waiters.insert(waiters.end(), &waiter);
  contention.resource = storage::DescribeForUsers(key);
  while (!waiter.has_turn) {
    contention.blocked_by = queue->second.holder;
    if (gives_up()) {
      waiters.erase(place);
      co_return false;
    }
    Completion<void> woken;
    waiter.woken = woken;
    Spawn(client_.Sleep(kPollPeriod), [woken] { Wake(woken); });
    co_await woken;
  }
  queue->second.holder = contention.name;
  co_return true;
}

void ConflictQueue::Leave(const std::string& key) {
  const auto queue = queues_.find(key);
  GRAPHDB_CHECK(queue != queues_.end()) << "nobody has the turn that is given up";
  if (queue->second.waiters.empty()) {
    queues_.erase(queue);
    return;
  }
  Waiter* const next = queue->second.waiters.front();
  queue->second.waiters.pop_front();
  GRAPHDB_CHECK(!next->has_turn) << "a transaction with the turn still waits for it";
  next->has_turn = true;
  Wake(next->woken);
}

}  // namespace graphdb::txn
