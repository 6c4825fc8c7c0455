// The Raft log loses nothing that it has called durable, and the trial finds the mutants of the
// rules L3 to L5.
#include "sim/procedures/drills/log_trial.h"

#include <gtest/gtest.h>

#include <cstdio>

#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

TEST(LogCrashTest, NothingAcknowledgedIsLost) {
  SetActiveMutant("");
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const std::string problem = TryLogCrashes(seed);
    ASSERT_EQ(problem, "") << "seed " << seed;
  }
}

class LogMutantTest : public ::testing::TestWithParam<const char*> {};

TEST_P(LogMutantTest, IsFound) {
  SetActiveMutant(GetParam());
  uint64_t found = 0;
  for (uint64_t seed = 1; seed <= 400 && found == 0; ++seed) {
    if (!TryLogCrashes(seed).empty()) found = seed;
  }
  SetActiveMutant("");
  EXPECT_NE(found, 0u) << GetParam() << " was not found";
  std::printf("%s found by seed %llu\n", GetParam(), static_cast<unsigned long long>(found));
}

// rule-L3.twice and rule-L4.mark need damage of what was durable, which this
// disk does not show by itself: core/raft/log has their tests.
INSTANTIATE_TEST_SUITE_P(Rules, LogMutantTest,
                         ::testing::Values("rule-L3.sync", "rule-L3.fsync-poison", "rule-L3.crc",
                                           "rule-L3.address", "rule-L3.dir-sync",
                                           "rule-L3.rewrite-tail", "rule-L4.cut",
                                           "rule-L5.log-kept", "rule-L5.remove-early",
                                           "rule-L5.idle-hard-state", "rule-L5.move-live",
                                           "raft-log.replay-truncates"));

}  // namespace
}  // namespace graphdb::sim
