// Goal: only transient errors are retried, with growing pauses and within the limit. The clock is
// virtual.
#include "prod/backup/retries.h"

#include <set>
#include <vector>

#include "gtest/gtest.h"

namespace graphdb::backup {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class VirtualRetries final : public Retries {
 public:
  explicit VirtualRetries(std::shared_ptr<const std::atomic<bool>> stopping =
                              std::make_shared<std::atomic<bool>>(false))
      : Retries({seconds(20), seconds(120)}, std::move(stopping)) {}

  // Runs a request whose first `failures` attempts fail.
  bool Succeeds(int failures,
                const absl::Status& error = MarkTransient(absl::UnavailableError(""))) {
    pauses.clear();
    return Run([&]() -> absl::StatusOr<std::string> {
             if (failures-- > 0) return error;
             return std::string();
           })
        .ok();
  }

  Clock::duration elapsed{};
  std::vector<Clock::duration> pauses;  // of the last request

 private:
  Clock::time_point Now() const override { return Clock::time_point(elapsed); }
  void Sleep(Clock::duration pause) override {
    pauses.push_back(pause);
    elapsed += pause;
  }
};

constexpr int kAlways = 1000;

TEST(RetriesTest, PausesDoubleUpToFiveSecondsAndVary) {
  VirtualRetries retries;
  ASSERT_TRUE(retries.Succeeds(0));
  ASSERT_TRUE(retries.Succeeds(20));
  ASSERT_EQ(retries.pauses.size(), 20u);
  for (size_t i = 0; i < retries.pauses.size(); ++i) {
    const milliseconds most(i < 6 ? 100 << i : 5000);
    EXPECT_TRUE(retries.pauses[i] >= most / 2 && retries.pauses[i] <= most) << i;
  }
  EXPECT_GT(std::set(retries.pauses.begin() + 6, retries.pauses.end()).size(), 1u);
}

TEST(RetriesTest, ALastingErrorIsNotRetried) {
  VirtualRetries retries;
  EXPECT_FALSE(retries.Succeeds(1, absl::UnavailableError("not marked")));
  EXPECT_TRUE(retries.pauses.empty());
}

TEST(RetriesTest, TheLimitIsLongerOnceTheTargetHasAnswered) {
  VirtualRetries retries;
  EXPECT_FALSE(retries.Succeeds(kAlways));
  EXPECT_TRUE(retries.elapsed == seconds(20));
  ASSERT_TRUE(retries.Succeeds(0));
  EXPECT_FALSE(retries.Succeeds(kAlways));
  EXPECT_TRUE(retries.elapsed == seconds(20 + 120));
}

TEST(RetriesTest, TheRequestsOfOneOutageShareTheLimit) {
  VirtualRetries retries;
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(retries.Succeeds(kAlways));
  EXPECT_TRUE(retries.elapsed == seconds(20));
  retries.elapsed += seconds(21);
  EXPECT_TRUE(retries.Succeeds(3));
}

TEST(RetriesTest, RetryAfterIsHonoredUpToAMinute) {
  VirtualRetries retries;
  for (const auto& [asked, waited] : {std::pair(7, 7), std::pair(60, 60), std::pair(61, 60)}) {
    ASSERT_TRUE(retries.Succeeds(1, MarkTransient(absl::UnavailableError(""), seconds(asked))));
    EXPECT_TRUE(retries.pauses.at(0) == seconds(waited)) << asked;
  }
}

TEST(RetriesTest, NothingIsRetriedAfterAStop) {
  VirtualRetries retries(std::make_shared<std::atomic<bool>>(true));
  EXPECT_FALSE(retries.Succeeds(1));
}

}  // namespace
}  // namespace graphdb::backup
