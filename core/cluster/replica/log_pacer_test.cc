#include "core/cluster/replica/log_pacer.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

class LogPacerTest : public testing::Test, protected StandingEnv, public raft::NodeLogHost {
 protected:
  static constexpr Duration kInterval = Duration::Milliseconds(2);

  LogPacerTest() {
    log_.Open([](const absl::StatusOr<raft::RecoveredLog>&) {});
    disk_.Pump();
  }

  bool MayBeginBlock() override { return pacer_.MayBeginBlock(has_peers_); }
  void FlushAndCompact(Done) override {}
  std::vector<raft::Entry> ReadEntries(ShardId, LogIndex, LogIndex) override { return {}; }

  void Append(int count) {
    for (int i = 0; i < count; ++i) log_.Append({}, [](const absl::Status&) {});
  }
  // Returns the number of blocks that were written in that time.
  uint64_t RunFor(Duration time) {
    timers_.RunFor(time);
    disk_.Pump();
    return log_.stats().blocks - std::exchange(blocks_, log_.stats().blocks);
  }

  Timers timers_{&clock_};
  env::Env timed_{clock_, timers_, network_, disk_, kv_, random_, events_, process_};
  raft::NodeLog log_{disk_, process_, events_, *this, {.segment_bytes = 256 << 10}};
  LogPacer pacer_{timed_, log_, kInterval};
  bool has_peers_ = true;
  uint64_t blocks_ = 1;  // the one of Open
};

TEST_F(LogPacerTest, TheAppendsOfOneEventShareABlockThatDoesNotWait) {
  for (int round = 0; round < 3; ++round) {
    Append(7);
    EXPECT_EQ(RunFor(Duration()), 1u);
    EXPECT_TRUE(log_.idle());
  }
}

TEST_F(LogPacerTest, OnlyTheBlockAfterABusyOneWaits) {
  Append(8);
  EXPECT_EQ(RunFor(Duration()), 1u);
  Append(1);
  EXPECT_EQ(RunFor(kInterval / 2), 0u);
  Append(1);
  EXPECT_EQ(RunFor(kInterval / 2), 1u);
  Append(1);
  EXPECT_EQ(RunFor(Duration()), 1u);
  EXPECT_TRUE(log_.idle());
}

TEST_F(LogPacerTest, ANodeWithoutPeersDoesNotWait) {
  has_peers_ = false;
  for (int round = 0; round < 3; ++round) {
    Append(8);
    EXPECT_EQ(RunFor(Duration()), 1u);
  }
}

}  // namespace
}  // namespace graphdb::cluster
