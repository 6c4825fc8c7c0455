#include "core/txn/client/id_allocator.h"

#include <cstdint>
#include <vector>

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
  Task<bool> Sleep(Duration) override { co_return true; }
  Instant Now() const override { return now; }
  const shard::ShardMap& map() const override { return map_; }

  Instant now;
  std::vector<uint32_t> sizes;

 private:
  uint64_t next_ = 1;
  shard::ShardMap map_;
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

}  // namespace
}  // namespace graphdb::txn
