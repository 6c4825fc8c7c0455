#include "sim/oracles/timestamp_watch.h"

#include <gtest/gtest.h>

namespace graphdb::sim {
namespace {

class TimestampWatchTest : public testing::Test {
 protected:
  MaybeViolation Commit(ShardId shard, uint64_t txn, uint64_t commit_ts) {
    return watch_.OnCommitted(shard, LogIndex(5),
                              {.commit_ts = Timestamp(commit_ts), .txn = Timestamp(txn)});
  }

  TimestampWatch watch_;
};

TEST_F(TimestampWatchTest, ATransactionMayBeMetInEachOfItsShards) {
  EXPECT_FALSE(Commit(ShardId(1), 10, 0));  // prepared
  EXPECT_FALSE(Commit(ShardId(2), 10, 0));
  EXPECT_FALSE(Commit(ShardId(1), 10, 12));
  EXPECT_FALSE(Commit(ShardId(1), 11, 13));
}

TEST_F(TimestampWatchTest, TwoTransactionsThatCommitAtOneTimestampAreFound) {
  EXPECT_FALSE(Commit(ShardId(1), 10, 12));
  const MaybeViolation violation = Commit(ShardId(2), 11, 12);
  ASSERT_TRUE(violation);
  EXPECT_EQ(violation->oracle, "timestamps");
}

TEST_F(TimestampWatchTest, ACommitAtAnothersBeginningIsFound) {
  EXPECT_FALSE(Commit(ShardId(1), 12, 0));
  EXPECT_TRUE(Commit(ShardId(2), 10, 12));
}

}  // namespace
}  // namespace graphdb::sim
