#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/rocks/rocks_kv.h"

namespace graphdb::prod {
namespace {

constexpr int kKeysOfEachKind = 500;
constexpr ShardId kFilteredShard(0);

// The keys in "u" that end in "old" are obsolete. Those in "v" lie outside the filter's range.
class ObsoleteKeysTest : public testing::Test {
 protected:
  ObsoleteKeysTest() : folder_(std::string(std::getenv("TEST_TMPDIR")) + "/obsolete-XXXXXX") {
    EXPECT_NE(::mkdtemp(folder_.data()), nullptr);
    kv_ = Open("engine");
    env::KvBatch batch;
    for (int i = 0; i < kKeysOfEachKind; ++i) {
      batch.Put(absl::StrCat("u", i, "old"), "1");
      batch.Put(absl::StrCat("u", i, "new"), "1");
      batch.Put(absl::StrCat("v", i, "old"), "1");
    }
    EXPECT_TRUE(kv_->Write(kFilteredShard, LogIndex(1), std::move(batch)).ok());
  }

  std::unique_ptr<RocksKv> Open(const std::string& name) const {
    return RocksKv::Open({.folder = folder_ + "/" + name, .post = [](RocksKv::Callback) {}})
        .value();
  }
  void DropOldKeys() {
    env::KvBatch batch;
    batch.Put("schema", "without the old keys");
    ASSERT_TRUE(kv_->Write(kFilteredShard, LogIndex(2), std::move(batch)).ok());
    auto filter = std::make_shared<env::KvFilter>();
    filter->ranges = {{"u", "v"}};
    filter->drops = [](absl::string_view key) { return absl::EndsWith(key, "old"); };
    kv_->DropInCompaction(kFilteredShard, std::move(filter));
  }
  static int Count(const env::KvReader& reader, absl::string_view from, absl::string_view to) {
    int count = 0;
    for (const auto it = reader.Iterate(from, to); it->Valid(); it->Next()) ++count;
    return count;
  }
  bool AreDroppedWithin(std::chrono::milliseconds time) const {
    const auto end = std::chrono::steady_clock::now() + time;
    while (Count(*kv_, "u", "v") != kKeysOfEachKind) {
      if (std::chrono::steady_clock::now() > end) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return true;
  }

  std::string folder_;
  std::unique_ptr<RocksKv> kv_;
};

TEST_F(ObsoleteKeysTest, TheyGoAfterTheEarlierBatchesAreDurable) {
  DropOldKeys();
  ASSERT_TRUE(AreDroppedWithin(std::chrono::seconds(60)));
  EXPECT_EQ(Count(*kv_, "v", "w"), kKeysOfEachKind);
  EXPECT_EQ(kv_->Get("u7new").value(), "1");
  kv_.reset();  // without a flush
  EXPECT_TRUE(Open("engine")->Get("schema").value().has_value());
}

TEST_F(ObsoleteKeysTest, AnEarlierSnapshotKeepsThem) {
  std::unique_ptr<env::KvReader> snapshot = kv_->Snapshot();
  DropOldKeys();
  EXPECT_FALSE(AreDroppedWithin(std::chrono::milliseconds(1500)));
  EXPECT_EQ(Count(*snapshot, "u", "v"), 2 * kKeysOfEachKind);
  snapshot.reset();
  EXPECT_TRUE(AreDroppedWithin(std::chrono::seconds(60)));
}

TEST_F(ObsoleteKeysTest, AFilterCanBeWithdrawn) {
  std::unique_ptr<env::KvReader> snapshot = kv_->Snapshot();
  DropOldKeys();
  kv_->DropInCompaction(kFilteredShard, nullptr);
  snapshot.reset();
  EXPECT_FALSE(AreDroppedWithin(std::chrono::milliseconds(1500)));
}

}  // namespace
}  // namespace graphdb::prod
