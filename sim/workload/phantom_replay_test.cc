// Shows which histories the replay of the workload `phantoms` accepts. Each step is a small
// function on the model, so no cluster is involved.
#include "sim/workload/phantom_replay.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

using ::testing::HasSubstr;

// Counts the receipts and, if it writes, adds one. It begins at `second` and takes 0.5 s.
PhantomStep Counting(bool write, int64_t second, std::optional<uint64_t> at, int64_t seen) {
  PhantomStep step;
  step.statement.write = write;
  step.statement.run = [write](PhantomGraph* graph) {
    Seen count = {graph->receipts};
    if (write) ++graph->receipts;
    return count;
  };
  step.invoked = Duration::Seconds(second);
  step.completed = step.invoked + Duration::Milliseconds(500);
  if (at) step.at = Timestamp(*at);
  step.seen = {seen};
  return step;
}

TEST(PhantomReplayTest, TimestampsDecideTheOrderAndAReadSeesTheWriteAtItsOwn) {
  EXPECT_FALSE(ReplayPhantoms(
                   {Counting(false, 1, 20, 2), Counting(true, 1, 20, 1), Counting(true, 1, 10, 0)})
                   .violation);
}

TEST(PhantomReplayTest, AWriteThatMissedAnEarlierOneIsReportedWithIt) {
  const MaybeViolation violation =
      ReplayPhantoms({Counting(true, 1, 10, 0), Counting(true, 1, 20, 0)}).violation;
  ASSERT_TRUE(violation);
  EXPECT_THAT(violation->message, HasSubstr("(write at timestamp 20) saw [0], but"));
  EXPECT_THAT(violation->message, HasSubstr("(write at timestamp 10)"));
}

TEST(PhantomReplayTest, AWriteWithAnUnknownOutcomeMayTakeEffectMuchLater) {
  EXPECT_FALSE(ReplayPhantoms({Counting(true, 1, std::nullopt, 1), Counting(true, 5, 10, 0),
                               Counting(false, 6, 20, 1), Counting(false, 7, 30, 2)})
                   .violation);
}

TEST(PhantomReplayTest, AWriteWithAnUnknownOutcomeCannotTakeEffectBeforeItBegan) {
  EXPECT_TRUE(
      ReplayPhantoms({Counting(false, 1, 10, 1), Counting(true, 2, std::nullopt, 0)}).violation);
}

TEST(PhantomReplayTest, AWriteWithAnUnknownOutcomeMustHaveSeenWhatItsReceiptSays) {
  EXPECT_TRUE(
      ReplayPhantoms({Counting(true, 1, std::nullopt, 7), Counting(false, 2, 10, 1)}).violation);
}

}  // namespace
}  // namespace graphdb::sim
