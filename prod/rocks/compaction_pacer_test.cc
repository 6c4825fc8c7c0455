// Goal: a compaction owes a pause in proportion to its processor time, unless level 0 is deep.
// Method: the test's thread burns processor time and asks for its pause, without sleeping.
#include "prod/rocks/compaction_pacer.h"

#include <gtest/gtest.h>

#include <ctime>

namespace graphdb::prod {
namespace {

// The pause after 8 ms of work. It is shorter by the time that the pacer itself takes.
int64_t PauseMs(uint32_t percent, uint64_t depth) {
  CompactionPacer pacer;
  pacer.Charge();
  pacer.SetShare(percent);
  pacer.SetLevel0Depth(depth);
  pacer.Charge();
  for (const std::clock_t end = std::clock() + CLOCKS_PER_SEC / 125; std::clock() < end;) {
  }
  return std::chrono::ceil<std::chrono::milliseconds>(pacer.Charge()).count();
}

TEST(CompactionPacerTest, ThePauseFollowsTheShareAndTheDepth) {
  EXPECT_NEAR(PauseMs(10, CompactionPacer::kDepthPaced), 72, 12);
  EXPECT_NEAR(PauseMs(10, CompactionPacer::kDepthPaced + 1), 32, 6);
  EXPECT_EQ(PauseMs(10, CompactionPacer::kDepthReleased), 0);
  EXPECT_EQ(PauseMs(100, 0), 0);
  EXPECT_EQ(PauseMs(0, 0), 0);
}

}  // namespace
}  // namespace graphdb::prod
