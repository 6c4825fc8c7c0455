#include "core/txn/client/id_allocator.h"

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "core/storage/slots.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

class IdSource final : public ShardClient {
 public:
  Task<absl::StatusOr<IdBlock>> AllocateIds(uint32_t count) override {
    sizes.push_back(count);
    next_ += count;
    co_return IdBlock{next_ - count, count};
  }
  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId, v1::ShardRequest) override {
    co_return absl::UnimplementedError("");
  }
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override { co_return Timestamp(1); }
  Task<void> Sleep(Duration) override { co_return; }
  Instant Now() const override { return now; }
  const shard::ShardMap& map() const override { return shards; }
  uint64_t IdFloor() const override { return floor_; }

  // As an import does.
  void RaiseFloor(uint64_t floor) {
    floor_ = floor;
    next_ = floor + 1;
  }

  shard::ShardMap shards;
  Instant now;
  std::vector<uint32_t> sizes;

 private:
  uint64_t next_ = 1;
  uint64_t floor_ = 0;
};

TEST(IdAllocatorTest, BlocksGrowOnlyWhileTheyAreUsedQuickly) {
  IdSource source;
  IdAllocator ids(source, 10);
  uint64_t last = 0;
  const auto take_until = [&](size_t blocks) {
    while (source.sizes.size() < blocks) {
      Spawn(ids.Next(), [&last](const absl::StatusOr<uint64_t>& id) { EXPECT_EQ(*id, ++last); });
    }
  };
  take_until(8);
  source.now = source.now + Duration::Seconds(1);
  take_until(9);
  EXPECT_EQ(source.sizes, (std::vector<uint32_t>{10, 20, 40, 80, 160, 320, 640, 640, 10}));
}

uint64_t IdFrom(AsyncOr<uint64_t> draw) {
  uint64_t drawn = 0;
  Spawn(std::move(draw), [&drawn](const absl::StatusOr<uint64_t>& id) { drawn = id.value_or(0); });
  return drawn;
}

TEST(IdAllocatorTest, AnIdBesideANodeIsPlainFreshAndOnItsShard) {
  for (const uint32_t shards : {1u, 2u, 9u, 1024u}) {
    IdSource source;
    source.shards = shard::ShardMap::Equal(shards);
    IdAllocator ids(source, 3);
    std::set<uint64_t> seen;
    for (uint64_t i = 0; i < 400; ++i) {
      const ElementId node(i % 2 == 0 ? 7 : ~i);  // a hub, and nodes with large ids
      const uint64_t id = IdFrom(ids.NextBeside(node));
      EXPECT_TRUE(storage::IsPlainId(id)) << id;
      EXPECT_EQ(source.shards.ShardOf(storage::SlotOfRaw(id)),
                source.shards.ShardOf(storage::SlotOf(node)));
      EXPECT_TRUE(seen.insert(id).second) << id;
      EXPECT_TRUE(seen.insert(IdFrom(ids.Next())).second);
    }
  }
}

TEST(IdAllocatorTest, PreferredIdsAscendAndDoNotCrowdOneShard) {
  constexpr uint64_t kShards = 9;
  constexpr uint64_t kIds = 90'000;
  IdSource source;
  source.shards = shard::ShardMap::Equal(kShards);
  IdAllocator ids(source, 100);
  uint64_t last = 0;
  uint64_t on_hub = 0;
  for (uint64_t i = 0; i < kIds; ++i) {
    const uint64_t id = IdFrom(ids.NextPreferring({ShardId(4)}));
    ASSERT_GT(id, std::exchange(last, id));
    if (source.shards.ShardOf(storage::SlotOfRaw(id)) == ShardId(4)) ++on_hub;
    if (i == 99) EXPECT_EQ(on_hub, 100u);
  }
  EXPECT_LT(on_hub, kIds / kShards * 13 / 10);
  for (uint16_t i = 0; i < 900; ++i) {
    const ShardId wanted(5 + i % 4);
    EXPECT_EQ(
        source.shards.ShardOf(storage::SlotOfRaw(IdFrom(ids.NextPreferring({ShardId(4), wanted})))),
        wanted);
  }
}

TEST(IdAllocatorTest, KeptIdsAreDroppedWhenAnImportRaisesTheFloor) {
  IdSource source;
  source.shards = shard::ShardMap::Equal(4);
  IdAllocator ids(source, 1000);
  for (int i = 0; i < 50; ++i) EXPECT_LE(IdFrom(ids.NextBeside(ElementId(1))), 1000u);
  source.RaiseFloor(5000);
  for (uint64_t node = 1; node <= 50; ++node) {
    EXPECT_GT(IdFrom(ids.NextBeside(ElementId(node))), 5000u);
  }
}

}  // namespace
}  // namespace graphdb::txn
