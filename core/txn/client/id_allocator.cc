#include "core/txn/client/id_allocator.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/slots.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kKeptPerShardMax{"kept-ids", 64};
// A preferred shard may exceed its share by a quarter and this many ids.
constexpr Threshold kExcessIds{"excess-ids", 256};
constexpr uint64_t kShareExcessDivisor = 4;

}  // namespace

// Each block costs a commit of the meta group, which a bulk load would wait for again and again.
uint32_t IdAllocator::NextBlockSize() {
  growth_ = client_.Now() < quick_until_ ? std::min(growth_ * 2, kGrowthMax) : 1;
  return block_size_ * growth_;
}

Task<absl::Status> IdAllocator::TakeBlock(uint32_t count) {
  const absl::StatusOr<IdBlock> block = co_await client_.AllocateIds(count);
  if (!block.ok()) co_return absl::UnavailableError(block.status().message());
  // Two may have asked at once: the later block wins, and the rest of the other is lost.
  block_ = *block;
  quick_until_ = client_.Now() + kQuickId * int64_t{block->count};
  co_return absl::OkStatus();
}

uint64_t IdAllocator::TakeId() {
  GRAPHDB_CHECK_GT(block_.count, 0u) << "the id belongs to another gateway";
  GRAPHDB_CHECK_SIM(block_.first > client_.IdFloor()) << "an import may have brought the same id";
  --block_.count;
  return block_.first++;
}

AsyncOr<uint64_t> IdAllocator::Next() {
  while (!HasBlock()) GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeBlock(NextBlockSize()));
  co_return TakeId();
}

AsyncOr<uint64_t> IdAllocator::NextOn(ShardId shard) {
  for (std::deque<uint64_t>& kept = kept_[shard]; !kept.empty();) {
    const uint64_t id = kept.front();
    kept.pop_front();
    GRAPHDB_CHECK_SIM(client_.map().ShardOf(storage::SlotOfRaw(id)) == shard &&
                      std::ranges::find(kept, id) == kept.end())
        << "id " << id;
    if (id > client_.IdFloor()) co_return id;
  }
  co_return co_await NewestOn(shard);
}

AsyncOr<uint64_t> IdAllocator::NewestOn(ShardId shard) {
  for (;;) {  // ids spread evenly, so it takes about as many rounds as there are shards
    while (!HasBlock()) {
      const auto shards = static_cast<uint32_t>(client_.map().shards().size());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeBlock(std::max(NextBlockSize(), shards)));
    }
    const uint64_t id = TakeId();
    const ShardId owner = client_.map().ShardOf(storage::SlotOfRaw(id));
    if (owner == shard) co_return id;
    std::deque<uint64_t>& kept = kept_[owner];
    if (kept.size() < kKeptPerShardMax()) kept.push_back(id);
  }
}

AsyncOr<uint64_t> IdAllocator::NextBeside(ElementId node) {
  const shard::ShardMap& map = client_.map();
  return map.shards().size() <= 1 ? Next() : NextOn(map.ShardOf(storage::SlotOf(node)));
}

AsyncOr<uint64_t> IdAllocator::NextPreferring(std::vector<ShardId> shards) {
  const auto given = [this](ShardId shard) { return preferred_[shard]; };
  const ShardId emptiest = std::ranges::min(shards, {}, given);
  const uint64_t share = preferred_total_ / client_.map().shards().size();
  const bool has_room = given(emptiest) < share + share / kShareExcessDivisor + kExcessIds();
  AsyncOr<uint64_t> draw = has_room ? NewestOn(emptiest) : Next();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await std::move(draw));
  ++preferred_[client_.map().ShardOf(storage::SlotOfRaw(id))];
  ++preferred_total_;
  co_return id;
}

void IdAllocator::DropBlock() {
  block_ = IdBlock();
  kept_.clear();
}

}  // namespace graphdb::txn
