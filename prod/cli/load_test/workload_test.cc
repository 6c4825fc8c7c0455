// Checks the arithmetic of a load test: its mix and its percentiles.
#include "prod/cli/load_test/workload.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/load_test/latencies.h"

namespace graphdb::cli {
namespace {

using ::testing::ElementsAre;

TEST(MixTest, WeightsHaveSeveralSpellings) {
  for (const char* text : {"read=80,write=20", "writes:20, reads:80%", "80:20", "80/20"}) {
    EXPECT_THAT(Mix::Parse(text).value().weights, ElementsAre(80, 20, 0, 0)) << text;
  }
  EXPECT_THAT(Mix::Parse("traverse,create=3").value().weights, ElementsAre(0, 0, 1, 3));
  for (const char* text : {"", "80", "1:2:3", "read=", "read=-1", "read=0", "read=0.5", "scan=1"}) {
    EXPECT_FALSE(Mix::Parse(text).ok()) << text;
  }
}

TEST(MixTest, DrawsFollowTheWeights) {
  const Mix mix = Mix::Parse("write=1,create=3").value();
  Random random(1);
  std::array<int, kLoadOperationCount> drawn = {};
  for (int i = 0; i < 4000; ++i) ++drawn[mix.Draw(&random)];
  EXPECT_EQ(drawn[0] + drawn[2], 0);
  EXPECT_NEAR(drawn[1], 1000, 150);
}

TEST(LatenciesTest, PercentilesAreAtMostOnePercentTooHigh) {
  Latencies latencies;
  EXPECT_EQ(latencies.PercentileMs(99), 0);
  for (int ms = 1; ms <= 98; ++ms) latencies.Add(ms);
  latencies.Add(5000);
  latencies.Add(1e12);
  EXPECT_NEAR(latencies.PercentileMs(50), 50.25, 0.25);
  EXPECT_NEAR(latencies.PercentileMs(99), 5025, 25);
}

}  // namespace
}  // namespace graphdb::cli
