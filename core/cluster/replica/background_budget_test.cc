// Goal: background steps are unlimited without clients, get a share that follows the lateness of
// the loops, and never starve. Method: jobs of equal steps run in virtual time, on a scheduler
// whose timers can be late.
#include "core/cluster/replica/background_budget.h"

#include <gtest/gtest.h>

#include <deque>
#include <utility>

#include "core/cluster/testing/standing_env_testing.h"
#include "core/env/loop_ref.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kSecond = Duration::Seconds(1);

class BackgroundBudgetTest : public testing::Test, protected StandingEnv, public env::Scheduler {
 protected:
  class NotingEngine final : public storage::MemoryKv {
   public:
    void LimitBackgroundWork(uint32_t given) override { percent = given; }
    uint32_t percent = 0;
  };

  env::TimerId After(Duration delay, const char* kind, Callback callback) override {
    return timers_.After(delay + lateness_, kind, std::move(callback));
  }
  void Cancel(env::TimerId timer) override { timers_.Cancel(timer); }
  void Post(const char* kind, Callback callback) override {
    timers_.Post(kind, std::move(callback));
  }

  // Returns the count of the steps that the new job has completed.
  const int& StartJob(Duration step) {
    int& steps = jobs_.emplace_back();
    RunSteps(step, &steps);
    return steps;
  }
  void RunSteps(Duration step, int* steps) {
    env::WhenResolved(budget_.Admit(), [this, step, steps](Instant begun) {
      timers_.After(step, "test.step", [this, step, steps, begun] {
        budget_.Charge(begun);
        ++*steps;
        if (!ended_) RunSteps(step, steps);
      });
    });
  }
  void Run(Duration time, uint64_t requests_per_tick) {
    constexpr Duration kTick = Duration::Milliseconds(250);
    for (; time > Duration(); time = time - kTick) {
      budget_.NoteRequests(requests_per_tick);
      timers_.RunFor(kTick);
    }
  }
  void Overload() {
    lateness_ = Duration::Milliseconds(3);
    Run(kSecond, 5);
  }
  void TearDown() override {
    ended_ = true;
    budget_.SetPeers({});
    Run(kSecond * 3, 0);
  }

  Timers timers_{&clock_};
  NotingEngine engine_;
  env::Env timed_{clock_, *this, network_, disk_, engine_, random_, events_, process_};
  BackgroundBudget budget_{timed_};
  Duration lateness_;
  std::deque<int> jobs_;
  bool ended_ = false;
};

TEST_F(BackgroundBudgetTest, ALateLoopWithoutClientsLimitsNothing) {
  lateness_ = Duration::Milliseconds(30);
  const int& steps = StartJob(Duration::Milliseconds(10));
  budget_.NoteRequests(1);
  Run(kSecond * 2, 0);
  budget_.NoteRequests(1);
  EXPECT_EQ(steps, 200);
  EXPECT_FALSE(budget_.limited());
  EXPECT_EQ(budget_.StepItems(5000), 5000u);
}

TEST_F(BackgroundBudgetTest, JobsShareATenthOfTheTimeWhileTheLoopIsLate) {
  Overload();
  const int& first = StartJob(Duration::Milliseconds(10));
  const int& second = StartJob(Duration::Milliseconds(10));
  Run(kSecond * 10, 5);
  EXPECT_NEAR(first, 50, 2);
  EXPECT_NEAR(second, 50, 2);
  EXPECT_EQ(engine_.percent, 10u);
  EXPECT_LT(budget_.StepItems(5000), 5000u);
}

TEST_F(BackgroundBudgetTest, TheShareRecoversAndEndsWithTheClients) {
  Overload();
  lateness_ = Duration::Milliseconds(2);
  Run(kSecond * 5, 5);
  EXPECT_EQ(budget_.percent(), 50u);
  Run(kSecond * 2, 0);
  EXPECT_EQ(budget_.percent(), 0u);
  EXPECT_EQ(engine_.percent, 0u);
}

TEST_F(BackgroundBudgetTest, UnusedTimeExpires) {
  Overload();
  Run(kSecond * 60, 5);
  const int& steps = StartJob(Duration::Milliseconds(10));
  Run(kSecond, 5);
  EXPECT_LE(steps, 12);
}

TEST_F(BackgroundBudgetTest, EveryJobGetsAStepEachSecond) {
  Overload();
  (void)budget_.Admit();  // a step that never ends
  for (int i = 0; i < 20; ++i) StartJob(Duration::Milliseconds(50));
  Run(kSecond * 11, 5);
  for (const int steps : jobs_) EXPECT_NEAR(steps, 10, 1);
}

TEST_F(BackgroundBudgetTest, TheClientsAndTheShareOfAPeerCount) {
  budget_.SetPeers({.has_clients = true, .percent = 20});
  const int& steps = StartJob(Duration::Milliseconds(10));
  Run(kSecond * 10, 0);
  EXPECT_NEAR(steps, 200, 3);
  // Nodes that repeated what they had heard would keep each other limited.
  EXPECT_FALSE(budget_.own().has_clients);
  EXPECT_EQ(budget_.own().percent, 50u);
  budget_.SetPeers({.has_clients = true, .percent = 1});
  EXPECT_EQ(budget_.percent(), 10u);
}

}  // namespace
}  // namespace graphdb::cluster
