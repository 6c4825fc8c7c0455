// Goal: a scrub keeps to its rate.
#include "core/cluster/scrub/throttle.h"

#include <gtest/gtest.h>

namespace graphdb::cluster::scrub {
namespace {

class ThrottleTest : public ::testing::Test {
 protected:
  // The pause after a step that is worth 10 ms, a second after the previous one.
  int64_t PauseMs(uint64_t bytes_per_second = 1000) {
    now_ = now_ + Duration::Seconds(1);
    return throttle_.AfterStep(10, bytes_per_second, now_).milliseconds();
  }

  Throttle throttle_;
  Instant now_;
};

TEST_F(ThrottleTest, ConcurrentDigestsShareTheRate) {
  EXPECT_EQ(PauseMs(), 10);
  EXPECT_EQ(throttle_.AfterStep(10, 1000, now_).milliseconds(), 20);
}

TEST_F(ThrottleTest, WithoutALimitThereIsNoPause) { EXPECT_EQ(PauseMs(0), 0); }

}  // namespace
}  // namespace graphdb::cluster::scrub
