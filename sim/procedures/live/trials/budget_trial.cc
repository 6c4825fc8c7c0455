// The budget for background work (rule W6). Jobs get all the time without clients, a share that
// follows the node's timers and its peers with clients, and a step each second in any case.
#include <algorithm>
#include <map>

#include "core/cluster/replica/background_budget.h"
#include "core/env/loop_ref.h"
#include "core/storage/packed_versions.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

using cluster::BackgroundBudget;

class BudgetTrial {
 public:
  BudgetTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    constexpr int kPhases = 3;
    for (int job = 0; job < jobs_; ++job) AskForStep();
    for (int left = kPhases; left > 0 && findings_.ok(); --left) RunPhase();
    ended_ = true;
    budget_.SetPeers({});
    node_.Settle();
    findings_.Equal("the steps that were never admitted", 0, asked_ - admitted_.size());
  }

 private:
  enum class Clients : uint8_t { kNone, kRare, kOwn, kInBursts, kOnPeer };
  static constexpr int64_t kTickMs = 250;
  static constexpr int64_t kSettlingTicks = 10;
  static constexpr int64_t kMeasuredTicks = 12;
  // For two workers, while the timers are punctual.
  static constexpr int64_t kOwnPercent = 50;

  void AskForStep() {
    const uint64_t number = asked_++;
    env::WhenResolved(budget_.Admit(), [this, number, asked = loop_.now()](Instant begun) {
      findings_.Holds(
          "a step waits for at most a second",
          loop_.now() - asked <= BackgroundBudget::kWaitMax + Duration::Milliseconds(5));
      // Steps that are admitted together begin after slight delays, in any order.
      const auto is_earlier = [this](const auto& later) {
        return later.second + Duration::Milliseconds(1) < loop_.now();
      };
      findings_.Holds("steps are admitted in order",
                      std::none_of(admitted_.upper_bound(number), admitted_.end(), is_earlier));
      admitted_[number] = loop_.now();
      node_.After(Duration::Milliseconds(step_ms_), [this, begun] {
        budget_.Charge(begun);
        busy_ms_ += step_ms_;
        if (!ended_) AskForStep();
      });
    });
  }

  void RunPhase() {
    const Clients clients = Pick(rng_, {Clients::kNone, Clients::kRare, Clients::kOwn,
                                        Clients::kInBursts, Clients::kOnPeer, Clients::kOnPeer});
    const uint32_t of_peer = Pick(rng_, {0U, 1U, 20U, 90U});
    const bool late = rng_.Chance(1, 4);
    node_.SetLateness(Duration::Milliseconds(late ? 3 : 0));
    budget_.SetPeers({.has_clients = clients == Clients::kOnPeer, .percent = of_peer});
    for (int64_t tick = -kSettlingTicks; tick < kMeasuredTicks; ++tick) {
      if (tick == 0) busy_ms_ = 0;
      budget_.NoteRequests(RequestsAt(clients, tick + kSettlingTicks));
      node_.Pass(Duration::Milliseconds(kTickMs));
    }
    const bool limited = clients > Clients::kRare;
    constexpr int64_t kMin = BackgroundBudget::kPercentMin;
    const int64_t own = late ? kMin : kOwnPercent;
    const int64_t percent = of_peer == 0 ? own : std::clamp<int64_t>(of_peer, kMin, own);
    findings_.Equal("the share in percent", limited ? percent : 0, budget_.percent());
    findings_.Equal("the share that the peers are told", limited ? own : 0, budget_.own().percent);
    findings_.Whether("steps are smaller", limited, budget_.StepItems(UINT16_MAX) < UINT16_MAX);

    constexpr int64_t kMeasuredMs = kMeasuredTicks * kTickMs;
    const int64_t round_ms = jobs_ * step_ms_;
    const int64_t due_ms =
        limited ? std::max(kMeasuredMs * percent / 100, kMeasuredMs * round_ms / 1'000)
                : kMeasuredMs * jobs_;
    const int64_t slack_ms = due_ms / 4 + round_ms;
    findings_.Holds(absl::StrCat(jobs_, " jobs work for about ", due_ms, " ms, not ", busy_ms_),
                    due_ms - slack_ms <= busy_ms_ && busy_ms_ <= due_ms + slack_ms);
  }

  // A node has clients while it gets two requests within a second.
  static uint64_t RequestsAt(Clients clients, int64_t tick) {
    if (clients == Clients::kRare) return tick % 6 == 5 ? 1 : 0;
    if (clients == Clients::kInBursts) return tick % 3 == 0 ? 2 : 0;
    return clients == Clients::kOwn ? 1 : 0;
  }

  Random& rng_;
  Findings& findings_;
  EventLoop loop_{rng_.Next()};
  ScriptedNode node_{loop_, 0, 1};
  BackgroundBudget& budget_ = node_.context().background;
  const int64_t jobs_ = Pick(rng_, {1, 3, 8});
  const int64_t step_ms_ = Pick(rng_, {20, 45});
  uint64_t asked_ = 0;
  std::map<uint64_t, Duration> admitted_;  // by the number of the request
  int64_t busy_ms_ = 0;
  bool ended_ = false;
};

}  // namespace

void TryBudget(Random& rng, Findings& findings) {
  findings.Begin("background", "the budget for background work");
  BudgetTrial(rng, findings).Run();
}

void TryFollowerBudget(Random& rng, Findings& findings) {
  findings.Begin("background", "a follower's budget");
  ScriptedSides sides(rng);
  sides.BeginStream(rng.Chance(1, 2));
  const bool streams = rng.Chance(2, 3);
  const bool has_writes = rng.Chance(2, 3);
  v1::ApplyCopy copy;
  copy.set_through(streams ? kStreamThrough : 0);
  if (has_writes) {
    storage::PackVersion({storage::NodeKey(ElementId(1)), Timestamp(600), false, "value"},
                         copy.mutable_versions());
  }
  for (int left = 2; left > 0; --left) {
    findings.Succeeds(
        sides.cluster.Await(cluster::live::ApplyToFollower(sides.Ends(), copy, true, 1)).status());
  }
  findings.Whether("background work is limited", streams && has_writes,
                   sides.follower().context().background.limited());
}

}  // namespace graphdb::sim::jobs
