// Goal: a node stages one large shard at a time, in the order of arrival, and nothing blocks the
// others for long. Method: pieces that are judged at chosen times, beside a set of busy replicas.
#include "core/cluster/replica/snapshot_turns.h"

#include <gtest/gtest.h>

#include <set>

namespace graphdb::cluster {
namespace {

class SnapshotTurnsTest : public testing::Test {
 protected:
  using Verdict = SnapshotTurns::Verdict;
  static constexpr uint64_t kBeyondAllowance = uint64_t{8} << 20;

  Verdict Offer(uint16_t group, uint64_t offset, bool last = false) {
    v1::SnapshotPiece piece;
    piece.set_group(group);
    piece.set_snapshot(7);
    piece.set_offset(offset);
    piece.set_last(last);
    const Verdict verdict = turns_.Judge(NodeId(1), piece, now_);
    if (verdict == Verdict::kTake) busy_.insert(ShardId(group));
    if (verdict == Verdict::kDecline) busy_.erase(ShardId(group));
    return verdict;
  }

  // Shard 0 has the turn, and shards 2 and 1 wait in that order.
  void SetUp() override {
    for (uint16_t group = 0; group < 3; ++group) ASSERT_EQ(Offer(group, 0), Verdict::kTake);
    ASSERT_EQ(Offer(0, kBeyondAllowance), Verdict::kTake);
    for (const uint16_t group : {uint16_t{2}, uint16_t{1}}) {
      ASSERT_EQ(Offer(group, kBeyondAllowance), Verdict::kDecline);
      ASSERT_EQ(Offer(group, 0), Verdict::kWait);
    }
  }

  int Due() {
    const auto due = turns_.Due(now_);
    return due.has_value() ? static_cast<int>(due->first.group()) : -1;
  }

  Instant now_;
  std::set<ShardId> busy_;
  SnapshotTurns turns_{[this](ShardId group) { return busy_.contains(group); }};
};

TEST_F(SnapshotTurnsTest, OneShardIsReceivedWhileOneIsInstalled) {
  EXPECT_EQ(Due(), -1);
  EXPECT_EQ(Offer(0, 2 * kBeyondAllowance, /*last=*/true), Verdict::kTake);
  EXPECT_EQ(Offer(1, 0), Verdict::kWait);
  EXPECT_EQ(Due(), 2);
  EXPECT_EQ(Offer(2, 0), Verdict::kTake);
  EXPECT_EQ(Offer(2, kBeyondAllowance, /*last=*/true), Verdict::kTake);
  EXPECT_EQ(Due(), -1);
  busy_.erase(ShardId(0));
  EXPECT_EQ(Due(), 1);
}

TEST_F(SnapshotTurnsTest, SmallShardsAndTheMetaGroupNeedNoTurn) {
  EXPECT_EQ(Offer(3, 0, /*last=*/true), Verdict::kTake);
  EXPECT_EQ(Offer(kMetaGroup.value(), kBeyondAllowance), Verdict::kTake);
}

TEST_F(SnapshotTurnsTest, ASilentSenderHoldsNobodyUpAndMayContinue) {
  now_ = now_ + Duration::Seconds(6);
  EXPECT_EQ(Offer(1, 0), Verdict::kTake);
  EXPECT_EQ(Offer(0, 2 * kBeyondAllowance), Verdict::kTake);
}

}  // namespace
}  // namespace graphdb::cluster
