#include "sim/env/sim_loops.h"

#include <deque>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kMessagesPerStall = 400;

class LoopRandom final : public env::RandomSource {
 public:
  LoopRandom(env::RandomSource& node, env::LoopId loop) : node_(node), loop_(loop) {}

  Random Stream(absl::string_view name, uint64_t id) override {
    return node_.Stream(absl::StrCat("loop", loop_.value(), ".", name), id);
  }
  std::string Secret(size_t bytes) override { return node_.Secret(bytes); }

 private:
  env::RandomSource& node_;
  const env::LoopId loop_;
};

// The node's workers, whose jobs end on another loop.
class LoopWorkers final : public env::Workers {
 public:
  LoopWorkers(env::Workers& node, env::Scheduler& loop) : node_(node), loop_(loop) {}

  void Run(Lane lane, const char* kind, Job work, Job done) override {
    node_.Run(lane, kind, std::move(work), OnLoop(std::move(done)));
  }
  void RunFor(Owner owner, const char* kind, Job work, Job done) override {
    node_.RunFor(owner, kind, std::move(work), OnLoop(std::move(done)));
  }
  void SetPriorities(Priorities) override {
    GRAPHDB_CHECK(false) << "a gateway loop has set the priorities of the workers";
  }
  size_t threads() const override { return node_.threads(); }
  bool SliceIsOver() override { return node_.SliceIsOver(); }
  bool Pause(absl::FunctionRef<bool()> wanted) override { return node_.Pause(wanted); }
  int64_t AddReservedBytes(int64_t bytes) override { return node_.AddReservedBytes(bytes); }

 private:
  Job OnLoop(Job done) {
    return [this, done = std::move(done)]() mutable { loop_.Post("worker.done", std::move(done)); };
  }

  env::Workers& node_;
  env::Scheduler& loop_;
};

}  // namespace

class SimLoops::Loop final : public env::Scheduler {
 public:
  Loop(SimScheduler& scheduler, const env::LoopEnv& node, env::LoopId id, Duration stall_max)
      : scheduler_(scheduler),
        streams_(node.random, id),
        workers_(*node.workers, *this),
        stall_max_(stall_max) {}

  env::TimerId After(Duration delay, const char* kind, Callback callback) override {
    last_timer_ = last_timer_.Next();
    const env::TimerId armed =
        scheduler_.After(delay, kind, [this, id = last_timer_, kind] { Fire(id, kind); });
    timers_.emplace(last_timer_, Timer{armed, std::move(callback)});
    return last_timer_;
  }
  void Cancel(env::TimerId timer) override {
    const auto cancelled = timers_.extract(timer);
    if (!cancelled.empty()) scheduler_.Cancel(cancelled.mapped().armed);
  }
  void Post(const char* kind, Callback callback) override {
    scheduler_.Post(kind, [this, kind, callback = std::move(callback)]() mutable {
      WhenAwake(kind, std::move(callback));
    });
  }

  // Whichever event comes first takes the oldest message.
  void Receive(const char* kind, Callback message) {
    if (random_.Chance(1, kMessagesPerStall) && StallLeft() <= Duration()) {
      GRAPHDB_COVER("sim_loops.stalled");
      stalled_until_ = scheduler_.loop().now() + random_.UniformDuration(stall_max_ + kInstant);
    }
    messages_.push_back(std::move(message));
    Post(kind, [this] {
      Callback oldest = std::move(messages_.front());
      messages_.pop_front();
      oldest();
    });
  }

  env::RandomSource& streams() { return streams_; }
  env::Workers& workers() { return workers_; }

 private:
  static constexpr Duration kInstant = Duration::Nanoseconds(1);

  struct Timer {
    env::TimerId armed;
    Callback callback;
  };

  Duration StallLeft() const { return stalled_until_ - scheduler_.loop().now(); }

  // NOLINTNEXTLINE(misc-no-recursion): it is called again in a later event.
  void WhenAwake(const char* kind, Callback callback) {
    if (StallLeft() <= Duration()) return callback();
    // NOLINTNEXTLINE(misc-no-recursion): as above.
    auto again = [this, kind, callback = std::move(callback)]() mutable {
      WhenAwake(kind, std::move(callback));
    };
    scheduler_.Complete(StallLeft(), kind, 0, std::move(again));
  }

  void Fire(env::TimerId id, const char* kind) {
    WhenAwake(kind, [this, id] {
      auto due = timers_.extract(id);
      if (!due.empty()) due.mapped().callback();
    });
  }

  SimScheduler& scheduler_;
  LoopRandom streams_;
  LoopWorkers workers_;
  Random random_ = streams_.Stream("sim.stalls", 0);
  const Duration stall_max_;
  Duration stalled_until_;
  std::deque<Callback> messages_;
  std::map<env::TimerId, Timer> timers_;
  env::TimerId last_timer_;
};

SimLoops::SimLoops(SimScheduler& scheduler, const env::LoopEnv& node, uint32_t gateway_loops,
                   Duration stall_max)
    : node_(node) {
  for (env::LoopId id; id.value() <= gateway_loops; id = id.Next()) {
    loops_.push_back(std::make_unique<Loop>(scheduler, node, id, stall_max));
  }
}

SimLoops::~SimLoops() = default;

env::LoopEnv SimLoops::EnvOf(env::LoopId loop) {
  GRAPHDB_CHECK(loop != env::kNodeLoop);
  Loop& own = *loops_.at(loop.value());
  return {node_.clock, own, own.streams(), node_.log, &own.workers(), node_.csv_files};
}

void SimLoops::Send(env::LoopId to, const char* kind, env::Scheduler::Callback message) {
  loops_.at(to.value())->Receive(kind, std::move(message));
}

}  // namespace graphdb::sim
