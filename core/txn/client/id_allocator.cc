#include "core/txn/client/id_allocator.h"

#include <algorithm>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/slots.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kKeptPerShardMax{"kept-ids", 64};

}  // namespace

// Each block costs a commit of the meta group, which a bulk load would wait for again and again.
uint32_t IdAllocator::NextBlockSize() {
  growth_ = client_.Now() < quick_until_ ? std::min(growth_ * 2, kGrowthMax) : 1;
  return block_size_ * growth_;
}

AsyncOr<uint64_t> IdAllocator::Next() {
  while (block_.count == 0 || block_.first <= client_.IdFloor()) {  // a new block is above it
    const absl::StatusOr<IdBlock> block = co_await client_.AllocateIds(NextBlockSize());
    if (!block.ok()) co_return absl::UnavailableError(block.status().message());
    // Two may have asked at once: the later block wins, and the rest of the other is lost.
    block_ = *block;
    quick_until_ = client_.Now() + kQuickId * int64_t{block->count};
  }
  --block_.count;
  co_return block_.first++;
}

AsyncOr<uint64_t> IdAllocator::NextOn(ShardId shard) {
  for (std::deque<uint64_t>& kept = kept_[shard]; !kept.empty();) {
    const uint64_t id = kept.front();
    kept.pop_front();
    if (id > client_.IdFloor()) co_return id;
  }
  for (;;) {  // ids spread evenly, so it takes about as many rounds as there are shards
    GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await Next());
    const ShardId owner = client_.map().ShardOf(storage::SlotOfRaw(id));
    if (owner == shard) co_return id;
    if (kept_[owner].size() < kKeptPerShardMax()) kept_[owner].push_back(id);
  }
}

void IdAllocator::DropBlock() {
  block_ = IdBlock();
  kept_.clear();
}

}  // namespace graphdb::txn
