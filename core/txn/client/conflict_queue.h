// ConflictQueue: lets the transactions of one gateway that have conflicted take turns, so that they
// no longer abort each other. Transactions queue by a key that they write.
//
// Invariants:
//   1. At most one transaction has the turn for a key. Turns are given in the order of arrival.
//   2. No result depends on it: the shards validate every commit.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <string>

#include "core/env/task.h"
#include "core/txn/client/contention.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

class ConflictQueue {
 public:
  explicit ConflictQueue(ShardClient& client) : client_(client) {}

  // Waits for the turn. Returns false without it once `gives_up`, which is polled, returns true.
  // Meanwhile `contention` names the request that has the turn.
  Task<bool> Enter(std::string key, Contention& contention, std::function<bool()> gives_up);
  // Ends a turn that Enter has given.
  void Leave(const std::string& key);
  bool Taken(const std::string& key) const { return queues_.contains(key); }
  size_t turns() const { return queues_.size(); }

 private:
  struct Waiter {
    Completion<void> woken;
    bool has_turn = false;
  };

  struct Queue {
    std::string holder;  // the name of the request that has the turn
    std::list<Waiter*> waiters;
  };

  ShardClient& client_;
  std::map<std::string, Queue> queues_;  // an entry exists while a turn lasts
};

}  // namespace graphdb::txn
