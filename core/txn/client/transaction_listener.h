// TransactionListener: lets the simulator's oracles see what the transactions of a gateway read,
// and when they rely on it at a later timestamp. A server has no listener.
//
// Invariant: a listener changes nothing, so a run is the same with and without one.
//
// Deterministic thread only.
#pragma once

#include <set>
#include <string>

#include "core/base/ids.h"
#include "core/storage/key_less.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

// A transaction is identified by its current start timestamp.
class TransactionListener {
 public:
  virtual ~TransactionListener() = default;
  virtual void OnBegin(Timestamp start, bool read_only) = 0;
  // An answer has arrived at the gateway. The reader need not be a transaction.
  virtual void OnReceive(const v1::ReadRequest& request, const v1::ReadResponse& response) = 0;
  // Also for a search that the gateway answers itself.
  virtual void OnSearch(Timestamp start, const v1::NodeFilter& filter) = 0;
  virtual void OnSavepoint(Timestamp start) = 0;
  virtual void OnUndo(Timestamp start) = 0;
  // `keys` are those of the read set, which includes the keys that a cache has answered for.
  virtual void OnMove(Timestamp start, Timestamp to,
                      const std::set<std::string, storage::KeyLess>& keys) = 0;
  virtual void OnCommit(Timestamp start, Timestamp commit) = 0;
  virtual void OnDiscard(Timestamp start) = 0;
};

// LINT-OK(mutable-global): set by the simulator
inline TransactionListener* transaction_listener = nullptr;

}  // namespace graphdb::txn
