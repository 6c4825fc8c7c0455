// Goal: a leader advances the hold clock by the time that it has led, and only when that matters.
#include "core/cluster/replica/hold_clock.h"

#include <gtest/gtest.h>

namespace graphdb::cluster {
namespace {

Instant At(int64_t seconds) { return Instant() + Duration::Seconds(seconds); }

TEST(HoldClockTest, AdvancesAtAnExpiryOrOnceAMinute) {
  HoldClock clock;
  shard::ShardStateView state;
  EXPECT_EQ(clock.Tick(&state, At(1000)), std::nullopt);
  state.next_hold_expiry_ms = 70'000;
  EXPECT_EQ(clock.Tick(&state, At(2000)), std::nullopt);
  EXPECT_EQ(clock.Tick(&state, At(2059)), std::nullopt);
  EXPECT_EQ(clock.LagMs(At(2059)), 59'000u);
  EXPECT_EQ(clock.Tick(&state, At(2060)), 60'000u);
  state.hold_clock_ms = 60'000;
  EXPECT_EQ(clock.Tick(&state, At(2061)), std::nullopt);
  EXPECT_EQ(clock.Tick(&state, At(2071)), 70'000u);
}

TEST(HoldClockTest, TimeAsAFollowerDoesNotCount) {
  HoldClock clock;
  shard::ShardStateView state;
  state.next_hold_expiry_ms = 5'000;
  EXPECT_EQ(clock.Tick(&state, At(0)), std::nullopt);
  EXPECT_EQ(clock.Tick(nullptr, At(1)), std::nullopt);
  EXPECT_EQ(clock.Tick(&state, At(100)), std::nullopt);
  EXPECT_EQ(clock.Tick(&state, At(105)), 5'000u);
}

}  // namespace
}  // namespace graphdb::cluster
