#include "sim/swarm/live_draw.h"

#include <algorithm>
#include <initializer_list>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/scenario/live_plan.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;
using Kind = PlannedFault::Kind;
using Steps = std::vector<LiveStep>;
using Who = LiveStep::Who;

constexpr int kEpisodes = 7;
constexpr uint32_t kCondensedBy = 6;
constexpr int kDisturbancesMax = 3;  // of one episode

// What the operator does between two periods in which the follower catches up.
enum class Episode : uint8_t {
  kNothing,
  kSwitch,
  kShiftReads,
  kPause,
  kVerify,
  kDamage,
  kRepair,
  kRestart,
  kLoseLog,
  kAnyCommand,
  kImport,
  kStall,
  kThereAndBack,
  kMisuse,
};

bool OneIn(Dice dice, uint32_t n) { return dice(n) == n - 1; }

template <typename T>
T OneOf(Dice dice, std::initializer_list<T> values) {
  return values.begin()[dice(static_cast<uint32_t>(values.size()))];
}

LiveStep Do(Action action, uint32_t number = 0) { return {.action = action, .number = number}; }
LiveStep Wait(uint32_t ms) { return {.action = Action::kWait, .for_ms = ms}; }

// Often one that does not fit the state.
LiveStep DrawCommand(Dice dice) {
  const Action action =
      OneOf(dice, {Action::kCutover, Action::kRollback, Action::kCutover, Action::kRollback,
                   Action::kStart, Action::kPause, Action::kResume, Action::kShift, Action::kDryRun,
                   Action::kRepair, Action::kAbort, Action::kFinalize, Action::kThrottle});
  const uint32_t number = OneOf<uint32_t>(dice, {0, 50, 100});
  return Do(action, action == Action::kShift || action == Action::kThrottle ? number : 0);
}

LiveStep DrawNodeFault(Dice dice) {
  LiveStep step = Do(Action::kFault);
  step.who = OneOf(dice, {Who::kSource, Who::kLeader, Who::kLeader, Who::kLeader, Who::kOther,
                          Who::kSource, Who::kCluster});
  const auto any = static_cast<Kind>(dice(kDrawnFaultKinds));
  step.fault =
      OneOf(dice, {Kind::kPowerCut, Kind::kKill, Kind::kPause, Kind::kPartition, any, any});
  return step;
}

LiveStep DrawProcessFault(Dice dice) {
  LiveStep step = Do(Action::kFault);
  step.who = OneOf(dice, {Who::kProxy1, Who::kProxy2, Who::kProxy3, Who::kOperator});
  const bool stalls = OneIn(dice, 3) && step.who != Who::kOperator;
  step.fault = stalls ? Kind::kPause : Kind::kKill;
  return step;
}

LiveStep DrawCut(Dice dice) {
  LiveStep step = Do(Action::kCut);
  std::tie(step.who, step.to) = OneOf<std::pair<Who, Who>>(dice, {{Who::kLeader, Who::kSource},
                                                                  {Who::kCluster, Who::kSource},
                                                                  {Who::kProxy1, Who::kSource},
                                                                  {Who::kProxy1, Who::kCluster},
                                                                  {Who::kProxy2, Who::kCluster},
                                                                  {Who::kProxy3, Who::kSource},
                                                                  {Who::kClients, Who::kProxy1},
                                                                  {Who::kClients, Who::kSource}});
  if (OneIn(dice, 2)) std::swap(step.who, step.to);
  return step;
}

void DrawMoment(Dice dice, LiveStep* step) {
  const uint32_t after = 1 + dice(OneOf<uint32_t>(dice, {6, 20}));
  const uint32_t at_ms = 1 + dice(OneOf<uint32_t>(dice, {30, 400}));
  if (OneIn(dice, 3)) {
    step->at_ms = at_ms;
  } else {
    step->after = after;
  }
}

// Faults, and commands of the second terminal. Each is drawn in `share` of 6 cases.
Steps DrawDisturbances(Dice dice, uint32_t share) {
  Steps steps;
  for (int i = 0; i < kDisturbancesMax; ++i) {
    const bool on = dice(6) >= 6 - share;
    const LiveStep node = DrawNodeFault(dice);
    const LiveStep process = DrawProcessFault(dice);
    const LiveStep cut = DrawCut(dice);
    const LiveStep command = DrawCommand(dice);
    LiveStep step = OneOf(dice, {node, node, node, process, cut, cut, command});
    const uint32_t for_ms = 20 + dice(OneOf<uint32_t>(dice, {200, 1'000, 2'500}));
    if (step.is_fault()) step.for_ms = step.fault == Kind::kSlowDisk ? for_ms / 4 : for_ms;
    DrawMoment(dice, &step);
    if (on) steps.push_back(step);
  }
  return steps;
}

// A stall that outlasts the timeouts of requests and transactions, the time limit of a switch, and
// the short leases and retentions of holds. It begins during `work`.
Steps DrawLongStall(Dice dice, const LiveStep& change) {
  const uint32_t for_ms = 3'000 + dice(3'500);
  const Who who = OneOf(dice, {Who::kSource, Who::kLeader, Who::kCluster, Who::kProxy1,
                               Who::kOperator, Who::kClients});
  LiveStep stall{.action = Action::kFault,
                 .fault = who == Who::kOperator ? Kind::kKill : Kind::kPause,
                 .who = who,
                 .for_ms = for_ms};
  const LiveStep work = OneOf(dice, {change, change, Do(Action::kVerify), Do(Action::kRepair),
                                     Do(Action::kImport), Do(Action::kShift, 100)});
  const bool switches = work == change;
  (switches ? stall.after : stall.at_ms) = 1 + dice(switches ? 10 : 30);
  if (who != Who::kClients) return {stall, work, Wait(for_ms / 2), Do(Action::kSync)};
  // Instead of the clients, the two sides are cut off from each other.
  LiveStep cut{.action = Action::kCut, .who = Who::kCluster, .to = Who::kSource};
  cut.after = stall.after;
  cut.at_ms = stall.at_ms;
  cut.for_ms = for_ms;
  return {cut, work, Wait(for_ms / 2), Do(Action::kSync)};
}

// `cut_over` is what the operator believes.
Steps DrawEpisode(Dice dice, bool* cut_over) {
  const Episode episode = OneOf(
      dice,
      {Episode::kNothing,      Episode::kNothing,    Episode::kSwitch,  Episode::kSwitch,
       Episode::kSwitch,       Episode::kSwitch,     Episode::kSwitch,  Episode::kSwitch,
       Episode::kShiftReads,   Episode::kShiftReads, Episode::kPause,   Episode::kVerify,
       Episode::kDamage,       Episode::kRepair,     Episode::kRestart, Episode::kLoseLog,
       Episode::kAnyCommand,   Episode::kImport,     Episode::kStall,   Episode::kThereAndBack,
       Episode::kThereAndBack, Episode::kMisuse,     Episode::kMisuse,  Episode::kAnyCommand});
  const LiveStep wait = Wait(1 + dice(OneOf<uint32_t>(dice, {100, 600})));
  const LiveStep long_wait = Wait(1 + dice(OneOf<uint32_t>(dice, {600, 3'500})));
  const LiveStep any = DrawCommand(dice);
  const uint32_t variant = dice(3);
  // Requests that this node has begun continue after the roles have changed.
  const LiveStep stall{.action = Action::kFault,
                       .fault = Kind::kPause,
                       .who = Who::kOther,
                       .after = 1 + dice(episode == Episode::kSwitch ? 12 : 3),
                       .for_ms = 20 + dice(100)};
  const LiveStep objection{.action = Action::kRollback, .after = 1 + dice(6)};
  const bool contested = OneIn(dice, 8) && !*cut_over;
  const LiveStep change = Do(*cut_over ? Action::kRollback : Action::kCutover);
  const LiveStep back = Do(*cut_over ? Action::kCutover : Action::kRollback);
  const LiveStep sync = Do(Action::kSync);
  Steps long_stall = DrawLongStall(dice, change);
  switch (episode) {
    case Episode::kNothing:
      break;
    case Episode::kSwitch:
      *cut_over = !*cut_over;
      if (contested) return {objection, change, change, wait};
      return variant == 0 ? Steps{stall, change, wait} : Steps{change, change, wait};
    case Episode::kShiftReads:
      return {variant == 2 ? Do(Action::kSchedule, 100) : Do(Action::kShift, 100 - 50 * variant),
              wait};
    case Episode::kPause:
      return {Do(Action::kPause), long_wait, Do(Action::kResume), sync};
    case Episode::kVerify:
      return {Do(Action::kVerify)};
    case Episode::kDamage:
      return {Do(Action::kDamage, variant), change, wait, Do(Action::kVerify),
              Do(Action::kRepair),          sync};
    case Episode::kRepair:
      if (variant == 0) return {Do(Action::kRepair), sync};
      return {Do(Action::kShift, 100), wait, stall, Do(Action::kRepair), sync};
    case Episode::kRestart:
      return {Do(Action::kAbort), wait, Do(Action::kStart), sync};
    case Episode::kLoseLog:
      return {Do(Action::kPause),  wait, Do(Action::kRelease), Do(Action::kResume), wait, sync,
              Do(Action::kRepair), sync};
    case Episode::kAnyCommand:
      return {any, any, wait};
    case Episode::kImport:
      return {Do(Action::kImport)};
    case Episode::kStall:
      return long_stall;
    case Episode::kThereAndBack:  // within the life of one transaction
      return {change, back, wait};
    case Episode::kMisuse:
      return {Do(Action::kMisuse)};
  }
  return {};
}

Steps DrawBeginning(Dice dice, uint32_t share) {
  Steps steps;
  const LiveStep wait = Wait(1 + dice(OneOf<uint32_t>(dice, {300, 2'500})));
  const bool imports = OneIn(dice, 4);
  if (imports) steps = {Do(Action::kImport), wait};
  if (OneIn(dice, 6) && imports) steps.push_back(Do(Action::kRelease));
  if (OneIn(dice, 16)) steps.push_back(Do(Action::kOccupy));
  const LiveStep early = DrawCommand(dice);
  if (OneIn(dice, 8)) steps.push_back(early);
  const uint32_t throttle = OneOf<uint32_t>(dice, {0, 0, 300, 50});
  if (throttle != 0) steps.push_back(Do(Action::kThrottle, throttle));
  for (const LiveStep& step : DrawDisturbances(dice, share)) steps.push_back(step);
  steps.push_back(Do(Action::kStart));
  const LiveStep hasty = OneOf(dice, {DrawCommand(dice), Do(Action::kMisuse)});
  if (OneIn(dice, 3)) steps.push_back(hasty);
  steps.push_back(Do(Action::kSync));
  return steps;
}

Steps DrawSteps(Dice dice) {
  const uint32_t share = OneOf<uint32_t>(dice, {0, 1, 1, 2, 2, 3});
  Steps steps = DrawBeginning(dice, share);
  LiveStep loss = Do(Action::kLoseCluster);
  DrawMoment(dice, &loss);
  // The episode in which the cluster is lost, counted from the last; there may be none.
  const auto lost_in = static_cast<int>(dice(30));
  bool cut_over = false;
  for (int left = kEpisodes; left > 0; --left) {
    const Steps disturbances = DrawDisturbances(dice, share);
    const Steps episode = DrawEpisode(dice, &cut_over);
    if (episode.empty()) continue;
    if (left == lost_in) steps.push_back(loss);
    steps.insert(steps.end(), disturbances.begin(), disturbances.end());
    steps.insert(steps.end(), episode.begin(), episode.end());
  }
  return steps;
}

void DrawClients(Dice dice, LivePlan* live) {
  live->proxies = 1 + dice(kProxiesMax);
  live->held_max = OneOf<uint32_t>(dice, {4'000, 4'000, 4'000, 1});
  live->pace_ms = OneOf<uint32_t>(dice, {200, 400, 200, 60});
  live->timeout_ms = OneOf<uint32_t>(dice, {2'000, 2'000, 300});
  live->read_percent = OneOf<uint32_t>(dice, {30, 10, 60});
  live->direct_percent = OneOf<uint32_t>(dice, {0, 30, 30, 90});
  live->sessionless_percent = OneOf<uint32_t>(dice, {0, 10, 30});
  live->impatient_percent = OneOf<uint32_t>(dice, {0, 5, 30});
  live->tardy_percent = OneOf<uint32_t>(dice, {0, 0, 10, 50});
  live->late_percent = OneOf<uint32_t>(dice, {0, 0, 2, 10});
  live->transaction_percent = OneOf<uint32_t>(dice, {0, 20, 20, 50});
}

void DrawSizes(Dice dice, LivePlan* live) {
  live->page_keys = OneOf<uint32_t>(dice, {8'000, 10, 3, 1});
  live->digest_keys = OneOf<uint32_t>(dice, {2'000, 10, 3, 1});
  live->retry_records = OneOf<uint32_t>(dice, {2'000, 2'000, 10, 2});
  live->pull_bytes = OneOf<uint32_t>(dice, {2u << 20, 2u << 20, 300, 1});
  live->pull_ms = OneOf<uint32_t>(dice, {50, 50, 150, 15});
  live->checkpoint_ms = OneOf<uint32_t>(dice, {1'000, 1'000, 200, 30});
  live->read_wait_ms = OneOf<uint32_t>(dice, {250, 250, 20});
  live->switch_ms = OneOf<uint32_t>(dice, {5'000, 1'000, 300});
  live->dedupe_periods = OneOf<uint32_t>(dice, {0, 0, 2, 5});
  live->source_oracle = OneOf<uint32_t>(dice, {0, 100, 50'000'000});
  live->cluster_oracle = OneOf<uint32_t>(dice, {0, 100, 90'000'000});
}

// The operator asks a node that is behind. If its disk is slow and the operator is in a hurry, it
// has not even seen the start when the cutover is complete.
void DrawLaggard(Dice dice, LivePlan* live) {
  live->ask_laggard = OneIn(dice, 3) ? 1 : 0;
  const LiveStep slow_disk{.action = Action::kFault,
                           .fault = Kind::kSlowDisk,
                           .who = Who::kOther,
                           .after = 1,
                           .for_ms = 100 + dice(OneOf<uint32_t>(dice, {500, 4'000}))};
  const Steps hurried = {slow_disk,           Do(Action::kStart),
                         Do(Action::kSync),   Do(Action::kCutover),
                         Do(Action::kVerify), Do(Action::kRollback)};
  const Steps first = OneOf<Steps>(dice, {{}, {}, {slow_disk}, hurried});
  if (live->ask_laggard != 0) live->steps.insert(live->steps.begin(), first.begin(), first.end());
}

// Replication and idle time cost most of a run. This plan has little of both, and more episodes.
void Condense(Dice dice, MigrationPlan* plan, LivePlan* live) {
  plan->source_nodes = live->cluster_nodes = 1;
  plan->load_ms /= kCondensedBy;
  live->pace_ms /= 2;
  Steps more;
  bool cut_over = false;
  for (int i = 0; i < kEpisodes; ++i) {
    for (const LiveStep& step : DrawDisturbances(dice, 1)) more.push_back(step);
    for (const LiveStep& step : DrawEpisode(dice, &cut_over)) more.push_back(step);
  }
  more.push_back(Do(Action::kRollback));
  const auto synced = std::find(live->steps.begin(), live->steps.end(), Do(Action::kSync));
  live->steps.insert(std::next(synced), more.begin(), more.end());
  for (LiveStep& step : live->steps) step.for_ms = (step.for_ms + kCondensedBy - 1) / kCondensedBy;
}

}  // namespace

Steps DrawLiveDisturbances(Dice dice, uint32_t share) { return DrawDisturbances(dice, share); }

Steps DrawLiveEpisode(Dice dice, bool* cut_over) { return DrawEpisode(dice, cut_over); }

MigrationPlan DrawLivePlan(Dice dice) {
  MigrationPlan plan;
  plan.transfer = MigrationPlan::Transfer::kLive;
  plan.buggify = OneIn(dice, 3);
  plan.lost_percent = OneOf<uint32_t>(dice, {0, 0, 1, 4});
  plan.retention_periods = OneOf<uint32_t>(dice, {0, 0, 1, 3});
  plan.source_nodes = OneOf<uint32_t>(dice, {1, 1, 1, 1, 1, 3});
  plan.source_shards = OneOf<uint32_t>(dice, {1, 1, 2, 3});
  plan.shards = OneOf<uint32_t>(dice, {3, 2, 2, 1});
  plan.clients = OneOf<uint32_t>(dice, {2, 1, 3, 4});
  plan.ids = 1 + dice(12);
  plan.load_ms = dice(1'500);
  plan.hold_bytes = OneIn(dice, 12) ? 1'500 : 0;
  LivePlan live;
  DrawClients(dice, &live);
  DrawSizes(dice, &live);
  live.steps = DrawSteps(dice);
  live.end_abort = OneIn(dice, 3);
  if (OneIn(dice, 3) && live.end_abort) live.steps.push_back(Do(Action::kReuse));
  live.stray_proxy = OneIn(dice, 8) ? 1 : 0;
  live.broken_percent = OneOf<uint32_t>(dice, {0, 0, 0, 0, 10, 50});
  plan.schema_ms = OneOf<uint32_t>(dice, {0, 0, 1000, 200, 30});
  DrawLaggard(dice, &live);
  plan.inspect = OneIn(dice, 2);
  plan.lease_ms = OneOf<uint32_t>(dice, {0, 0, 2'500});
  live.abandon_percent = OneOf<uint32_t>(dice, {0, 0, 0, 0, 20, 50});
  if (dice(5) >= 2) Condense(dice, &plan, &live);
  live.feed = OneOf<uint32_t>(dice, {0, 0, 0, 1, 2});
  plan.live = LivePlanText(live);
  return plan;
}

}  // namespace graphdb::sim
