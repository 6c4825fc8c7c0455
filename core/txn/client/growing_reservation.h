// GrowingReservation: the reservation of an explicit transaction, to which each contended statement
// adds its data (rule T10).
//
// Invariant: while it waits for an older transaction it has no grant on any shard, so no waits form
// a cycle.
//
// No result depends on it, so a shard that does not answer is skipped.
//
// Deterministic thread only; one call at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/base/lookup_map.h"
#include "core/env/task.h"
#include "core/txn/client/contention.h"
#include "core/txn/client/reservation.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

class GrowingReservation {
 public:
  struct Request {
    Footprints footprints;
    Timestamp start_ts;
    bool whole_shards = false;       // it takes a shard whole if its footprint is truncated
    Contention* waits = nullptr;     // names the transaction that it waits for
    std::function<bool()> gives_up;  // is polled
  };
  struct Turn {
    bool granted = true;    // false if it has given up
    bool changed = false;   // the data may have changed since start_ts
    bool gave_way = false;  // it has let older transactions have what it had reserved before
  };

  // `last_number` numbers the requests of the gateway, and outlives the object.
  GrowingReservation(ShardClient& client, uint64_t priority, std::string owner,
                     uint64_t& last_number);

  // Sends nothing if all the data is reserved already.
  Task<Turn> Add(Request request);
  // The object cannot be used afterwards.
  void Release() { lease_.Release(++last_number_); }

 private:
  using Asks = std::map<ShardId, v1::Reserve>;
  using Items = LookupMap<std::string, bool>;  // a letter for the kind, then the bytes

  // Removes what is reserved already, and notes the rest as reserved.
  void KeepNew(ShardId shard, v1::TxnPart* part);
  Asks TakesFor(Request* request);
  v1::ShardRequest Number(v1::Reserve reserve);
  void GiveWay(std::set<ShardId>* pending);

  ShardClient& client_;
  const std::string owner_;
  uint64_t& last_number_;
  Lease lease_;
  std::map<ShardId, Items> items_;
  size_t item_count_ = 0;
  size_t takes_ = 0;
  std::set<ShardId> granted_;
};

}  // namespace graphdb::txn
