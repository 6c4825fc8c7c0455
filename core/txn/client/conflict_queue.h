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
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

class ConflictQueue {
 public:
  explicit ConflictQueue(ShardClient& client) : client_(client) {}

  // Waits for the turn. Returns false without it once `gives_up`, which is polled, returns true.
  Task<bool> Enter(std::string key, std::function<bool()> gives_up);
  // Ends a turn that Enter has given.
  void Leave(const std::string& key);
  bool Taken(const std::string& key) const { return queues_.contains(key); }

 private:
  struct Waiter {
    Completion<bool> woken;
    bool has_turn = false;
  };

  ShardClient& client_;
  std::map<std::string, std::list<Waiter*>> queues_;  // an entry exists while a turn lasts
};

}  // namespace graphdb::txn
