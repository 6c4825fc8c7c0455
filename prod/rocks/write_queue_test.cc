#include "prod/rocks/write_queue.h"

#include <gtest/gtest.h>

#include <future>
#include <string>
#include <vector>

namespace graphdb::prod {
namespace {

env::KvBatch Putting(const std::string& key) {
  env::KvBatch batch;
  batch.Put(key, "value");
  return batch;
}

TEST(WriteQueueTest, AReadOfOtherKeysDoesNotWait) {
  std::promise<void> go;
  std::vector<LogIndex> written;
  WriteQueue queue(
      [started = go.get_future().share()](const env::KvBatch&) {
        started.wait();
        return uint64_t{1};
      },
      [&](uint64_t, ShardId, LogIndex index) { written.push_back(index); });
  EXPECT_FALSE(queue.Takes(Putting("b")));
  EXPECT_TRUE(queue.Push(ShardId(0), LogIndex(4), Putting("a")).ok());
  EXPECT_TRUE(queue.Takes(Putting("b")));
  EXPECT_TRUE(queue.AwaitPrefix("b").ok());
  EXPECT_TRUE(written.empty());
  go.set_value();
  EXPECT_TRUE(queue.AwaitPrefix("a").ok());
  EXPECT_EQ(written, std::vector{LogIndex(4)});
}

TEST(WriteQueueTest, AFailureStopsAllLaterWritesAndReads) {
  const absl::Status full = absl::ResourceExhaustedError("disk full");
  int writes = 0;
  int written = 0;
  WriteQueue queue(
      [&](const env::KvBatch&) -> absl::StatusOr<uint64_t> {
        if (++writes == 2) return full;
        return uint64_t{1};
      },
      [&](uint64_t, ShardId, LogIndex) { ++written; });
  for (uint64_t index = 1; index <= 3; ++index) {
    EXPECT_TRUE(queue.Push(ShardId(0), LogIndex(index), Putting("a")).ok());
  }
  EXPECT_EQ(queue.AwaitAll(), full);
  EXPECT_EQ(queue.AwaitPrefix("b"), full);
  EXPECT_TRUE(queue.Takes(Putting("b")));
  EXPECT_EQ(queue.Push(ShardId(0), LogIndex(4), Putting("b")), full);
  EXPECT_EQ(writes, 2);
  EXPECT_EQ(written, 1);
}

}  // namespace
}  // namespace graphdb::prod
