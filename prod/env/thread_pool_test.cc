#include "prod/env/thread_pool.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <latch>
#include <string>
#include <thread>

#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/env/thread_priority.h"

namespace graphdb::prod {
namespace {

using Lane = env::Workers::Lane;

int OwnNiceValue() { return getpriority(PRIO_PROCESS, static_cast<id_t>(gettid())); }

TEST(ThreadPoolTest, JobsRunTogetherAtALowerPriorityAndCompleteOnTheLoop) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 3);
  std::latch all_running(3);
  const int nice = std::min(OwnNiceValue() + kBackgroundNiceIncrement, PRIO_MAX - 1);
  const std::thread::id loop_thread = std::this_thread::get_id();
  int completed = 0;
  for (int i = 0; i < 3; ++i) {
    pool.Run(
        Lane::kStatement, "test.job",
        [&] {
          EXPECT_EQ(OwnNiceValue(), nice);
          all_running.arrive_and_wait();
          while (!pool.SliceIsOver()) std::this_thread::yield();
        },
        [&] {
          EXPECT_EQ(std::this_thread::get_id(), loop_thread);
          if (++completed == 3) loop.Stop();
        });
  }
  loop.Run();
}

TEST(ThreadPoolTest, AReadDoesNotWaitForAllQueuedStatements) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 1);
  std::latch queued(1);
  std::string order;
  pool.Run(Lane::kStatement, "test.first", [&] { queued.wait(); }, [] {});
  for (const char job : std::string("sssr")) {
    pool.Run(
        job == 'r' ? Lane::kRead : Lane::kStatement, "test.job", [] {},
        [&, job] {
          order += job;
          if (order.size() == 4) loop.Stop();
        });
  }
  queued.count_down();
  loop.Run();
  EXPECT_EQ(order, "rsss");
}

TEST(ThreadPoolTest, NewPrioritiesApplyToQueuedJobs) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 1);
  std::latch running(1);
  std::latch queued(1);
  std::string order;
  const auto block = [&] {
    running.count_down();
    queued.wait();
  };
  pool.Run(Lane::kBackground, "test.first", block, [] {});
  running.wait();
  for (const char job : std::string("dnp")) {
    pool.RunFor(
        job, "test.job", [] {},
        [&, job] {
          order += job;
          if (order.size() == 3) loop.Stop();
        });
  }
  pool.SetPriorities({.preferred = {'p'}, .deferred = {'d'}});
  queued.count_down();
  loop.Run();
  EXPECT_EQ(order, "pnd");
}

TEST(WorkerSharesTest, PreferredStatementsGetNineTenths) {
  env::WorkerShares shares;
  std::array<int, env::WorkerShares::kPriorityCount> slices{};
  for (int i = 0; i < 1000; ++i) {
    const env::WorkerShares::Priority next = shares.Next({true, true, true}).value();
    shares.Charge(next, ThreadPool::kSlice);
    ++slices[next];
  }
  EXPECT_EQ(slices, (std::array{900, 75, 25}));
  EXPECT_EQ(shares.Next({false, false, true}), env::WorkerShares::kDeferred);
  EXPECT_EQ(shares.Next({false, false, false}), std::nullopt);
}

TEST(ThreadPoolTest, PausedJobsLetOthersRunAndLearnThatTheyAreNotWanted) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 1);
  constexpr int kEndless = 5;
  bool served = false;
  int ended = 0;
  const auto endless = [&] {
    while (pool.Pause([&] { return !served; })) {
    }
  };
  for (int i = 0; i < kEndless; ++i) {
    pool.Run(Lane::kStatement, "test.endless", endless, [&] {
      if (++ended == kEndless) loop.Stop();
    });
  }
  pool.Run(Lane::kStatement, "test.short", [] {}, [&] { served = true; });
  loop.Run();
  EXPECT_TRUE(served);
}

TEST(ThreadPoolTest, AStatementThatNeverPausesLosesItsTurn) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 1);
  std::latch served(1);
  bool ended = false;
  pool.Run(
      Lane::kStatement, "test.stuck", [&] { served.wait(); },
      [&] {
        ended = true;
        loop.Stop();
      });
  pool.Run(Lane::kStatement, "test.short", [] {}, [&] { served.count_down(); });
  loop.Run();
  EXPECT_TRUE(ended);
}

TEST(ThreadPoolTest, StoppingEndsAPause) {
  SystemClock clock;
  EventLoop loop(&clock);
  ThreadPool pool(&loop, 1);
  std::latch begun(1);
  bool wanted = true;
  const auto work = [&] {
    begun.count_down();
    wanted = pool.Pause([] { return true; });
  };
  pool.Run(Lane::kStatement, "test.paused", work, [] {});
  begun.wait();
  pool.Stop();
  EXPECT_FALSE(wanted);
}

TEST(EventLoopTest, UrgentEventsAndTimersOvertakeALongQueue) {
  class SteppedClock final : public env::Clock {
   public:
    Instant Monotonic() override { return now; }
    int64_t WallUnixMilliseconds() override { return 0; }
    Instant now;
  } clock;
  EventLoop loop(&clock);
  std::string order;
  loop.After(Duration::Milliseconds(100), "test.timer", [&] { order += 't'; });
  for (int i = 0; i < 3; ++i) {
    loop.Post("test.slow", [&, i] {
      order += 'p';
      clock.now = clock.now + Duration::Milliseconds(60);
      if (i == 0) loop.PostUrgent("test.urgent", [&] { order += 'u'; });
      if (i == 2) loop.Stop();
    });
  }
  loop.Run();
  EXPECT_EQ(order, "puptp");
}

}  // namespace
}  // namespace graphdb::prod
