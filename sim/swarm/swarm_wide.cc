// Wide runs, in which many workloads and faults meet by chance.
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/env/random.h"
#include "sim/swarm/swarm.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_engine.h"
#include "sim/swarm/swarm_forever.h"
#include "sim/swarm/swarm_members.h"
#include "sim/swarm/swarm_upgrades.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kFaultFreePercent = 12;
constexpr uint64_t kFocusedPercent = 22;

// Many short runs show as much as few long ones, and are easier to read. What needs time, or
// one thing after another, has its long runs.
Duration DrawLoad(uint64_t seed) {
  Random rng(StreamSeed(seed, "swarm.load", 0));
  return rng.Chance(1, 10) ? kLongLoad : Milliseconds(rng, 6'000, 9'000);
}

void DrawKnobs(Random& rng, RunOptions* options) {
  const bool hot = rng.Chance(1, 5);
  options->think_mean = hot ? Milliseconds(rng, 100, 250) : Milliseconds(rng, 500, 900);
  options->hop_max = Duration::Microseconds(rng.Between(1, rng.Chance(1, 4) ? 1'000 : 50));
  options->clock_error_ppb_max = rng.Between(0, rng.Chance(1, 5) ? 20'000'000 : 200'000);
  DrawNetwork(rng, options);
  DrawClientFaults(rng, options);
  DrawDevices(rng, options);
  DrawSizes(rng, &options->knobs);
  options->supervisor_delay = Milliseconds(rng, 100, 3'000);
}

// Some kinds with several clients each rather than one of every kind: races need company.
// Registers are in each run: an operation of theirs costs less than half of another, and a stale
// read shows only where it closely follows a write.
void DrawClients(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.clients", 0));
  std::vector<const char*> kinds = {"append", "bank", "skew", "edges", "leaves", "elements"};
  for (const uint32_t clients : {3u, 2u, 2u}) {
    const uint64_t at = rng.Below(kinds.size());
    options->workloads.push_back({kinds[at], clients});
    kinds.erase(kinds.begin() + static_cast<int64_t>(at));
  }
  options->workloads.push_back({"register", static_cast<uint32_t>(rng.Between(3, 6))});
}

// Many clients of one kind who think for long, then ask at once: as many requests as of a
// few, but what is batched, queued and locked has company.
void DrawCrowd(uint64_t seed, RunOptions* options) {
  constexpr const char* kKinds[] = {"append", "bank", "skew", "edges", "leaves"};
  Random rng(StreamSeed(seed, "swarm.crowd", 0));
  if (!rng.Chance(1, 8)) return;
  for (WorkloadSpec& spec : options->workloads) {
    if (std::find(std::begin(kKinds), std::end(kKinds), spec.name) == std::end(kKinds)) continue;
    spec.clients = static_cast<uint32_t>(rng.Between(10, 16));
    options->think_mean = Milliseconds(rng, 1'500, 2'500);
    return;
  }
}

constexpr const char* kStatementKinds[] = {"cypher", "ring",    "unique", "indexes",     "phantoms",
                                           "keys",   "reports", "search", "search-edges"};

// Statements cost more than batches, so a run has few kinds of them.
void DrawStatements(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.statements", 0));
  const uint64_t kind = rng.Below(8);
  const auto clients = static_cast<uint32_t>(1 + rng.Below(3));
  if (kind < 2 || kind == 6) options->workloads.push_back({kStatementKinds[0], clients});
  if (kind == 4 || kind == 5) options->workloads.push_back({"operator", 1u});
  if (kind == 2 || kind == 3) options->workloads.push_back({kStatementKinds[kind - 1], 2u});
  if (kind == 7) options->workloads.push_back({kStatementKinds[3], clients + 2});
  Random phantoms(StreamSeed(seed, "swarm.phantoms", 0));
  if (phantoms.Chance(1, 5)) options->workloads.push_back({kStatementKinds[4], clients + 2});
  Random keys(StreamSeed(seed, "swarm.keys", 0));
  if (keys.Chance(1, 5)) options->workloads.push_back({kStatementKinds[5], clients + 2});
  Random reports(StreamSeed(seed, "swarm.reports", 0));
  if (reports.Chance(1, 5)) options->workloads.push_back({kStatementKinds[6], clients});
  Random search(StreamSeed(seed, "swarm.search", 0));
  if (search.Chance(1, 6))
    options->workloads.push_back({kStatementKinds[7 + search.Below(2)], clients + 2});
}

// Limits that whole transactions of one client lie beyond, and now and then a DETACH
// DELETE. Not beside statements, which are judged by what they do without one.
void DrawBulk(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.limits", 0));
  const bool wanted = rng.Chance(1, 4);
  const bool statements = std::any_of(
      options->workloads.begin(), options->workloads.end(), [](const WorkloadSpec& spec) {
        return std::find(std::begin(kStatementKinds), std::end(kStatementKinds), spec.name) !=
               std::end(kStatementKinds);
      });
  if (!wanted || statements) return;
  options->workloads.push_back({"bulk", 1u});
  DrawLimits(rng, options);
}

// Mostly the shape that all averages are of.
void DrawShape(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.shape", 0));
  const uint64_t nodes = rng.Below(20);
  if (nodes < 3) options->nodes = nodes == 0 ? 4 : 5;
  if (rng.Below(10) < 3) options->shards = static_cast<uint32_t>(1 + rng.Below(6));
  Random many(StreamSeed(seed, "swarm.shards", 0));
  if (many.Chance(1, 20)) options->shards = static_cast<uint32_t>(7 + many.Below(3));
}

// How the cluster comes to be, and what its founder goes through at the end.
void DrawForming(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.forming", 0));
  if (rng.Chance(1, 3)) options->join_delay = Milliseconds(rng, 200, 4'000);
  const uint64_t crashes = rng.Chance(1, 3) ? 1 + rng.Below(3) : 0;
  for (uint64_t i = 0; i < crashes; ++i) {
    FaultAction crash;
    crash.kind = FaultKind::kCrash;
    crash.at = Milliseconds(rng, 5, 6'000);
    const uint64_t founder_too = rng.Below(2);
    const uint64_t other = rng.Below(options->nodes);
    crash.target.node = NodeId(static_cast<uint32_t>(founder_too * other));
    FaultAction restart;
    restart.kind = FaultKind::kRestart;
    restart.at = crash.at + Milliseconds(rng, 50, 2'000);
    restart.target = kEverybody;
    options->forming_plan.push_back(std::move(crash));
    options->forming_plan.push_back(std::move(restart));
  }
  if (rng.Chance(1, 3)) options->founder = static_cast<uint32_t>(1 + rng.Below(options->nodes));
  Random mistakes(StreamSeed(seed, "swarm.mistake", 0));
  if (mistakes.Chance(1, 8)) {
    options->mistake = mistakes.Chance(1, 2) ? Mistake::kPeers : Mistake::kShards;
  }
  const uint64_t epilogue = rng.Below(10);
  if (epilogue == 0) options->epilogue = Epilogue::kWipeFounder;
  if (epilogue == 1) options->epilogue = Epilogue::kWipeCutOffFounder;
  if (epilogue >= 8) options->epilogue = Epilogue::kRestore;
}

// Beside a second founder no fault may keep the cluster from telling it that there is one:
// alone for a second it founds another, as the first one has to.
bool HearsTheCluster(const RunOptions& options) {
  constexpr uint32_t kFewDropped = 10'000;
  const LinkProfile& network = options.network;
  const bool network_sound = network.drop_ppm <= kFewDropped && network.bytes_per_second == 0 &&
                             network.queue_messages_max == LinkProfile().queue_messages_max &&
                             network.tail_max == LinkProfile().tail_max;
  const bool devices_sound = options.disk.sync_error_ppm == 0 && options.disk.read_error_ppm == 0 &&
                             options.disk.name_error_ppm == 0 && options.kv.write_error_ppm == 0 &&
                             options.kv.flush_error_ppm == 0 && options.kv.read_error_ppm == 0 &&
                             options.disk.short_read_ppm == 0 && options.disk.write_error_ppm == 0;
  return network_sound && devices_sound && options.forming_plan.empty();
}

bool AnyLasts(const FaultPlan& plan) {
  return std::any_of(plan.begin(), plan.end(),
                     [](const FaultAction& action) { return action.forever.has_value(); });
}

// After all else is drawn.
void DrawSecondFounder(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.second_founder", 0));
  const bool wanted = rng.Chance(1, 6);
  const bool free = options->mistake == Mistake::kNone;
  if (!wanted || !free || !HearsTheCluster(*options)) return;
  options->mistake = Mistake::kBootstrap;
}

// Pages end and windows are full where nothing goes wrong as well.
void DrawFaultFree(uint64_t seed, Random& rng, RunOptions* options) {
  if (rng.Chance(1, 2)) DrawTuning(seed, options);
  DrawCrowd(seed, options);
  DrawRetention(seed, &options->knobs);
}

// Two things go wrong in turns, again and again, over sound links and devices. In a storm few
// transactions are under way when a fault strikes, a sequence rarely gets to its end as it was
// meant, and a group has an excuse for whatever it does (sim/oracles/leadership.h). For about
// half of the time clients are silent: then no append covers up for what beats fail to do.
void DrawFocused(uint64_t seed, Random& rng, RunOptions* options) {
  options->duration = Milliseconds(rng, 52'000, 66'000);
  options->lull = Milliseconds(rng, 16'000, 42'000);
  options->think_mean = Milliseconds(rng, 300, 700);
  options->supervisor_delay = Milliseconds(rng, 100, 3'000);
  DrawSizes(rng, &options->knobs);
  if (rng.Chance(1, 2)) DrawClientFaults(rng, options);
  if (rng.Chance(1, 2)) DrawTuning(seed, options);
  DrawCrowd(seed, options);
  DrawTardiness(seed, options);
  DrawAnonymity(seed, options);
  Random steps(StreamSeed(seed, "swarm.steps", 0));
  if (steps.Chance(1, 3)) DrawSteps(steps, options);
  DrawFocusedPlan(seed, options);
  DrawRetention(seed, &options->knobs);
  DrawBuggify(seed, options);
}

// Messages that come minutes later, to a cluster that has long forgotten what they were about.
// After the plans are drawn: the minutes are a lull behind them, which costs few events.
void DrawLongStaleness(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.long_staleness", 0));
  if (!rng.Chance(1, 40) || options->network.stale_ppm == 0) return;
  options->network.stale_max = Milliseconds(rng, 60'000, 180'000);
  options->duration = options->duration + options->network.stale_max;
  options->lull = options->lull + options->network.stale_max;
}

// Many faults at once, each at its own rate.
void DrawStormy(uint64_t seed, Random& rng, RunOptions* options) {
  DrawKnobs(rng, options);
  DrawCrowd(seed, options);
  DrawPatience(seed, options);
  DrawStreams(seed, options);
  DrawDeviceErrors(seed, options);
  DrawExtremes(seed, options);
  DrawTuning(seed, options);
  DrawTardiness(seed, options);
  DrawAnonymity(seed, options);
  DrawPlan(seed, rng, options);
  DrawRetention(seed, &options->knobs);
  DrawEngineFaults(seed, options);
  DrawBuggify(seed, options);
}

void DrawBoltClients(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.bolt", 0));
  if (!rng.Chance(1, 4)) return;
  options->workloads.push_back({"bolt", static_cast<uint32_t>(rng.Between(2, 4))});
}

RunOptions DrawAll(uint64_t seed) {
  Random rng(StreamSeed(seed, "swarm", 0));
  RunOptions options;
  options.seed = seed;
  options.version = shard::kNewestClusterVersion;
  options.duration = DrawLoad(seed);
  DrawShape(seed, &options);
  DrawClients(seed, &options);
  DrawStatements(seed, &options);
  DrawBulk(seed, &options);
  DrawForming(seed, &options);
  const uint64_t percent = rng.Below(100);
  if (percent < kFaultFreePercent) {
    DrawFaultFree(seed, rng, &options);
  } else if (percent < kFaultFreePercent + kFocusedPercent) {
    DrawFocused(seed, rng, &options);
  } else {
    DrawStormy(seed, rng, &options);
  }
  Random forever(StreamSeed(seed, "swarm.forever", 0));
  if (forever.Chance(kForeverPercent, 100)) DrawForever(forever, &options);
  DrawUpgrades(seed, &options);
  DrawLongStaleness(seed, &options);
  DrawSecondFounder(seed, &options);
  DrawReshaping(seed, &options);
  DrawOperations(seed, &options);
  DrawBoltClients(seed, &options);
  WidenSlowLinks(&options);
  return options;
}

}  // namespace

void CompletePlans(RunOptions* options) {
  SortPlan(&options->plan);
  // What begins late may end, or go on, when the run is over: nothing would happen.
  std::erase_if(options->plan, [options](const FaultAction& action) {
    return !action.when && action.at > options->duration;
  });
  // In the others a node may be lost in the middle of a change of voters.
  const bool spares = Random(StreamSeed(options->seed, "swarm.spares", 0)).Chance(3, 4);
  options->spares_majorities =
      spares && (AnyLasts(options->forming_plan) || AnyLasts(options->plan));
}

RunOptions DrawClusterOptions(uint64_t seed) {
  RunOptions options = DrawAll(seed);
  CompletePlans(&options);
  return options;
}

RunOptions DrawStoreOptions(uint64_t seed) {
  RunOptions options = DrawClusterOptions(seed);
  DropStatements(&options);
  return options;
}

void DropStatements(RunOptions* options) {
  options->migration.reset();
  options->reshape_mean = Duration();
  options->replication_factor = 0;
  options->backup_keep = Duration();
  // A toy tells one request from another by its session.
  options->clients.anonymous_ppm = 0;
  options->clients.stepwise_ppm = 0;
  for (FaultPlan* plan : {&options->forming_plan, &options->plan}) {
    std::erase_if(*plan, [](const FaultAction& action) { return action.forever.has_value(); });
  }
  options->spares_majorities = false;
  std::erase_if(options->workloads, [](const WorkloadSpec& spec) {
    return spec.name == "leaves" || spec.name == "elements" || spec.name == "operator" ||
           spec.name == "bulk" || spec.name == "bolt" || spec.name == "examples" ||
           std::find(std::begin(kStatementKinds), std::end(kStatementKinds), spec.name) !=
               std::end(kStatementKinds);
  });
}

void DrawFounding(Random& rng, RunOptions* options) {
  options->warm_up = false;
  DrawForming(options->seed, options);
  options->epilogue = Epilogue::kNone;
  if (rng.Chance(1, 3)) DrawPartedWhileForming(rng, options);
  if (rng.Chance(1, 2)) options->identity_crashes = static_cast<uint32_t>(rng.Between(1, 3));
}

}  // namespace graphdb::sim
