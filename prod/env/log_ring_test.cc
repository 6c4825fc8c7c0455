// Fills a LogRing beyond each of its bounds and reads it back with each filter.
#include "prod/env/log_ring.h"

#include "gtest/gtest.h"

namespace graphdb::prod {
namespace {

using env::LogLevel;

TEST(LogRingTest, FiltersByCursorLevelAndTime) {
  LogRing ring;
  ring.Add(10, LogLevel::kError, "a", "one\n");
  ring.Add(20, LogLevel::kInfo, "a", "two");
  const LogRing::Page all = ring.Read({});
  ASSERT_EQ(all.lines.size(), 2u);
  EXPECT_EQ(all.lines[0].text, "one\\n");
  EXPECT_FALSE(all.incomplete);
  EXPECT_EQ(ring.Read({.least = LogLevel::kWarning}).lines.size(), 1u);
  EXPECT_EQ(ring.Read({.since_unix_us = 11}).lines.at(0).text, "two");
  EXPECT_TRUE(ring.Read({.from = all.next}).lines.empty());
  ring.Add(30, LogLevel::kInfo, "a", "three");
  EXPECT_EQ(ring.Read({.from = all.next}).lines.at(0).text, "three");
}

TEST(LogRingTest, ReportsOnlyDroppedLinesThatMatch) {
  LogRing ring;
  for (size_t i = 0; i <= LogRing::kLinesMax; ++i) ring.Add(i, LogLevel::kInfo, "a", "x");
  EXPECT_EQ(ring.Read({}).lines.size(), LogRing::kLinesMax);
  EXPECT_TRUE(ring.Read({}).incomplete);
  EXPECT_FALSE(ring.Read({.from = 1}).incomplete);
  EXPECT_FALSE(ring.Read({.least = LogLevel::kError}).incomplete);
  EXPECT_FALSE(ring.Read({.since_unix_us = 1}).incomplete);
}

TEST(LogRingTest, BoundsItsBytes) {
  LogRing ring;
  for (int i = 0; i < 600; ++i) ring.Add(i, LogLevel::kInfo, "a", std::string(10'000, 'x'));
  const LogRing::Page page = ring.Read({});
  EXPECT_EQ(page.lines.back().text.size(), LogRing::kLineBytesMax + 3);
  EXPECT_EQ(page.lines.size(), LogRing::kBytesMax / (LogRing::kLineBytesMax + 3));
}

}  // namespace
}  // namespace graphdb::prod
