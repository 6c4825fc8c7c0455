// ReadListener: lets the simulator's oracles see the reads that shard leaders answer. A server has
// no listener.
//
// Invariant: a listener changes nothing, so a run is the same with and without one.
//
// Deterministic thread only.
#pragma once

#include <functional>

#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

class ReadListener {
 public:
  using OnAnswer = std::function<void(const v1::ReadResponse&)>;

  virtual ~ReadListener() = default;
  // The read is served from what the replica has applied now. The result, which may be null,
  // receives the answer unless the read fails.
  virtual OnAnswer OnServe(ShardId shard, v1::ReadRequest request) = 0;
};

inline ReadListener* read_listener = nullptr;  // LINT-OK(mutable-global): set by the simulator

}  // namespace graphdb::txn
