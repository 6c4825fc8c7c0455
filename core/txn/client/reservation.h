// Reservation: the gateway's side of rule T10. After a request has lost a conflict, it reserves
// what its last attempt touched at the shard leaders, waits for its turn there, and keeps the
// reservations until it ends.
//
// The first conflict suffices, because each lost attempt costs as much as the statement. Locks in
// the log would survive a change of leader, but would cost a write each and need the detection of
// deadlocks across shards.
//
// No result depends on it, so a shard that does not answer is skipped.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "core/txn/client/contention.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

// What an attempt touched, without values. It keeps a bounded amount for each shard.
class Footprints {
 public:
  // An explicit transaction reserves at most about this many keys and ranges.
  static constexpr size_t kItemsMax = 100'000;

  struct OfShard {
    v1::TxnPart part;
    size_t bytes = 0;
    bool truncated = false;
  };

  void AddFilters(const shard::ShardMap& map, const std::vector<v1::NodeFilter>& filters);
  void AddRange(const shard::ShardMap& map, const std::string& begin, const std::string& end);
  void AddRead(const shard::ShardMap& map, const std::string& key);
  // Null if the shard has no room for it.
  v1::TxnWrite* AddWrite(const shard::ShardMap& map, const std::string& key, bool tombstone);

  bool empty() const { return shards_.empty(); }
  std::map<ShardId, OfShard>& shards() { return shards_; }

 private:
  // Null if the shard has no room for `bytes` more.
  v1::TxnPart* PartWithRoom(ShardId shard, size_t bytes);

  std::map<ShardId, OfShard> shards_;
};

// Renews the reservations of one priority for as long as it exists.
class Lease {
 public:
  Lease(ShardClient& client, uint64_t priority);
  ~Lease() { state_->ended = true; }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  uint64_t priority() const { return state_->priority; }
  void Add(ShardId shard);
  // `number` is as in v1::Reserve.
  void Release(uint64_t number);

 private:
  struct State {
    uint64_t priority = 0;
    std::set<ShardId> shards;
    bool ended = false;
  };

  static void Tell(ShardClient& client, const State& state, v1::Reserve::Action action,
                   uint64_t number);
  static Task<void> KeepRenewing(ShardClient& client, std::shared_ptr<const State> state);

  ShardClient& client_;
  const std::shared_ptr<State> state_;
};

class Reservation {
 public:
  // `contention` is that of the request, and outlives the object.
  Reservation(ShardClient& client, uint64_t priority, Contention& contention)
      : client_(client), contention_(contention), lease_(client, priority) {}

  // Returns true when it is the request's turn, or false once `gives_up`, which is polled, says so.
  Task<bool> Take(Footprints footprints, std::function<bool()> gives_up);
  void Release() { lease_.Release(0); }

 private:
  ShardClient& client_;
  Contention& contention_;
  Lease lease_;
  uint32_t takes_ = 0;
};

}  // namespace graphdb::txn
