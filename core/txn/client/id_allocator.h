// IdAllocator: ids for new nodes and relationships, from blocks that the meta group hands out.
//
// Invariants:
//   1. Every id is a plain one (core/storage/slots.h), so a double holds it exactly.
//   2. No id is handed out twice, and none at or below the floor that an import has raised.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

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
  // Likewise on the shard of `node`.
  AsyncOr<uint64_t> NextBeside(ElementId node);
  // An id on one of `shards`, unless each has had much more than its share of such ids. Like those
  // of Next, these ids ascend.
  AsyncOr<uint64_t> NextPreferring(std::vector<ShardId> shards);
  // The numbers at hand are not used, because ids that clients chose lie among them.
  void DropBlock();

 private:
  static constexpr uint32_t kGrowthMax = 64;
  // While ids are used faster than this, each block is twice as large as the one before.
  static constexpr Duration kQuickId = Duration::Microseconds(100);

  uint32_t NextBlockSize();
  bool HasBlock() const { return block_.count > 0 && block_.first > client_.IdFloor(); }
  Task<absl::Status> TakeBlock(uint32_t count);
  // Requires HasBlock().
  uint64_t TakeId();
  AsyncOr<uint64_t> NewestOn(ShardId shard);

  ShardClient& client_;
  const uint32_t block_size_;
  IdBlock block_;
  uint32_t growth_ = 1;
  Instant quick_until_;  // of the current block
  std::map<ShardId, std::deque<uint64_t>> kept_;
  // The ids that NextPreferring has given out.
  std::map<ShardId, uint64_t> preferred_;
  uint64_t preferred_total_ = 0;
};

}  // namespace graphdb::txn
