// IdAllocator: fresh numbers for new elements, from blocks that the meta group hands out.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

class IdAllocator {
 public:
  IdAllocator(ShardClient& client, uint32_t block_size)
      : client_(client), block_size_(block_size) {}

  // Never 0.
  AsyncOr<uint64_t> Next();
  // A plain id that lies on `shard`. The ids that it passes over are kept for the other shards.
  AsyncOr<uint64_t> NextOn(ShardId shard);
  // The numbers at hand are not used, because ids that clients chose lie among them.
  void DropBlock();

 private:
  static constexpr uint32_t kGrowthMax = 64;
  // While ids are used faster than this, each block is twice as large as the one before.
  static constexpr Duration kQuickId = Duration::Microseconds(100);

  uint32_t NextBlockSize();

  ShardClient& client_;
  const uint32_t block_size_;
  IdBlock block_;
  uint32_t growth_ = 1;
  Instant quick_until_;  // of the current block
  std::map<ShardId, std::deque<uint64_t>> kept_;
};

}  // namespace graphdb::txn
