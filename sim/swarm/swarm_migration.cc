// The swarm's migration runs: a drawn plan, with sizes and limits at their extremes.
#include <algorithm>
#include <vector>

#include "core/shard/cluster_version.h"
#include "sim/scenario/live_plan.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/migration_draw.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_engine.h"
#include "sim/swarm/swarm_members.h"

namespace graphdb::sim {
namespace {

void DrawSmallNodes(uint64_t seed, Random& rng, RunOptions* options) {
  // Small: nodes that live for seconds are to roll segments over and flush, too.
  options->knobs.log_segment_bytes = uint64_t{32} << (10 + rng.Below(3));
  options->knobs.log_entries_kept = uint64_t{1} << rng.Between(0, 7);
  options->kv.flush_every_bytes = uint64_t{1} << rng.Between(12, 16);
  options->disk.sync_latency_max = Duration::Microseconds(rng.Between(100, 8'000));
  if (rng.Chance(1, 2)) DrawTuning(seed, options);
  DrawApplying(options);
}

uint32_t DrawMs(Random& rng, int64_t low, int64_t high) {
  return static_cast<uint32_t>(rng.Between(low, high));
}

// Inserts steps around the first `start` of a live plan. A drawn plan always has one.
void SurroundStart(const std::vector<LiveStep>& before, const std::vector<LiveStep>& after,
                   MigrationPlan* plan) {
  LivePlan live = LivePlanOf(*plan);
  auto at =
      std::find(live.steps.begin(), live.steps.end(), LiveStep{.action = LiveStep::Action::kStart});
  at = live.steps.insert(at + 1, after.begin(), after.end());
  live.steps.insert(at - 1, before.begin(), before.end());
  plan->live = LivePlanText(live);
}

// The other faults of a plan are seldom a full disk, and seldom meet the short time of a copy.
void DrawFullDiskInCopy(Random& rng, MigrationPlan* plan) {
  constexpr auto kFull = PlannedFault::Kind::kFullDisk;
  const uint32_t for_ms = DrawMs(rng, 100, 1'200);
  if (plan->transfer == MigrationPlan::Transfer::kLive) {
    const LiveStep full{.action = LiveStep::Action::kFault,
                        .fault = kFull,
                        .who = rng.Chance(1, 2) ? LiveStep::Who::kLeader : LiveStep::Who::kOther,
                        .at_ms = DrawMs(rng, 0, 150),
                        .for_ms = for_ms};
    SurroundStart({}, {full}, plan);
  } else if (plan->transfer == MigrationPlan::Transfer::kImport || plan->repair) {
    plan->import_faults.push_back(
        {kFull, static_cast<uint32_t>(rng.Below(3)), DrawMs(rng, 0, 200), for_ms});
  }
}

// Imports and backfills use sorted runs, which are often so small that a fault meets one.
void DrawRuns(RunOptions* options) {
  Random rng(StreamSeed(options->seed, "swarm.runs", 0));
  options->knobs.sends_runs = rng.Chance(2, 3);
  if (!options->knobs.sends_runs) return;
  Random disks(StreamSeed(options->seed, "swarm.runs.full_disk", 0));
  if (disks.Chance(1, 4)) DrawFullDiskInCopy(disks, &*options->migration);
  if (rng.Chance(1, 3)) return;
  options->knobs.thresholds["run-bytes"] = uint64_t{256} << rng.Between(1, 4);
  options->knobs.thresholds["run-piece-bytes"] = uint64_t{64} << rng.Between(1, 4);
}

void DrawMembers(uint64_t seed, RunOptions* options) {
  DrawReshaping(seed, options);
  if (LivePlanOf(*options->migration).cluster_nodes == 1) options->reshape_mean = Duration();
}

// Backups on both sides are mostly drawn for plans in which no step excuses a missing commit.
void DrawBackups(uint64_t seed, MigrationPlan* plan) {
  constexpr uint32_t kChoices[] = {1, 2, 2, 3};
  LivePlan live = LivePlanOf(*plan);
  const bool excuses = std::any_of(live.steps.begin(), live.steps.end(), [](const LiveStep& step) {
    return step.action == LiveStep::Action::kRelease ||
           step.action == LiveStep::Action::kLoseCluster;
  });
  Random rng(StreamSeed(seed, "swarm.live_backups", 0));
  if (rng.Chance(excuses ? 1 : 5, 8)) live.backup = kChoices[rng.Below(std::size(kChoices))];
  // The backup of the new primary has not yet seen the hold that the switch takes for it.
  const auto cutover = std::ranges::find(live.steps, LiveStep::Action::kCutover, &LiveStep::action);
  if (live.backup != 0 && cutover != live.steps.end() && rng.Chance(1, 12)) {
    live.steps.insert(
        std::next(cutover),
        {{LiveStep::Action::kRelease}, {LiveStep::Action::kRepair}, {LiveStep::Action::kSync}});
  }
  plan->live = LivePlanText(live);
}

void DrawLive(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.live_plan", 0));
  options->migration =
      DrawLivePlan([&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
  DrawBackups(seed, &*options->migration);
  DrawSmallNodes(seed, rng, options);
  DrawRuns(options);
  DrawMembers(seed, options);
}

// A third of the migrations to three nodes come from three nodes with fewer shards.
void DrawResharding(uint64_t seed, MigrationPlan* plan) {
  Random rng(StreamSeed(seed, "swarm.resharding", 0));
  if (LivePlanOf(*plan).cluster_nodes == 1 || !rng.Chance(1, 3)) return;
  plan->source_nodes = 3;
  plan->source_shards = 2 + static_cast<uint32_t>(rng.Below(2));
  plan->shards = plan->source_shards + 1 + static_cast<uint32_t>(rng.Below(2));
}

// The old database stays at this version.
void BeginBeforeRuns(Random& rng, RunOptions* options) {
  options->version = shard::VersionWith(&shard::Features::sorted_runs) - 1;
  options->supervisor_delay = Milliseconds(rng, 50, 200);
  FitPlanToRun(options);
  options->knobs.sends_runs = true;
}

}  // namespace

void FitPlanToRun(RunOptions* options) {
  options->migration->buggify = false;  // the swarm draws the sites itself
  if (options->backup_keep != Duration()) options->migration->hold_bytes = 0;
  // A migration counts on being the only one that takes files.
  options->knobs.hold_budget_bytes = NodeKnobs().hold_budget_bytes;
  MigrationPlan& plan = *options->migration;
  // A page costs more on three nodes, and workloads add many pages.
  if (plan.source_nodes > 1 || !options->workloads.empty()) plan.page = std::max(plan.page, 10u);
  DrawRuns(options);
}

RunOptions DrawLiveOptions(uint64_t seed) {
  RunOptions options;
  options.name = "live";
  options.seed = seed;
  options.version = shard::kNewestClusterVersion;
  DrawLive(seed, &options);
  return options;
}

void DrawLiveMigration(Random& rng, RunOptions* options) {
  options->migration =
      DrawLivePlan([&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
  DrawResharding(options->seed, &*options->migration);
  DrawBackups(options->seed, &*options->migration);
  FitPlanToRun(options);
  DrawMembers(options->seed, options);
}

void DrawStandardMigration(Random& rng, RunOptions* options) {
  const MigrationDraw draw{.type2 = rng.Chance(3, 4), .damage_one_in = 4};
  options->migration = DrawMigrationPlan(
      draw, [&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
  options->migration->restore_derives = StreamSeed(options->seed, "migration.derives", 0) % 4 != 0;
  FitPlanToRun(options);
}

void DrawImportInUpgrade(Random& rng, RunOptions* options) {
  MigrationPlan& plan = options->migration.emplace(DrawMigrationPlan(
      {.type2 = true, .damage_one_in = 4},
      [&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); }));
  const bool before = rng.Chance(1, 2);
  const PlannedFault upgrade{PlannedFault::Kind::kUpgrade, static_cast<uint32_t>(rng.Below(3)),
                             DrawMs(rng, 0, before ? 3'000 : 200), DrawMs(rng, 30, 900)};
  (before ? plan.forming : plan.import_faults).push_back(upgrade);
  if (plan.transfer == MigrationPlan::Transfer::kRestore || rng.Chance(1, 2)) {
    plan.transfer = MigrationPlan::Transfer::kImport;
  }
  // A repair replaces the graph, so it is sorted even if the first import was too early for that.
  plan.repair = plan.repair || rng.Chance(1, 2);
  BeginBeforeRuns(rng, options);
}

// The backfill is throttled at first, so that it often begins with log entries and ends with runs.
void DrawBackfillInUpgrade(Random& rng, RunOptions* options) {
  using Action = LiveStep::Action;
  options->migration =
      DrawLivePlan([&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
  BeginBeforeRuns(rng, options);
  const LiveStep upgrade{.action = Action::kFault,
                         .fault = PlannedFault::Kind::kUpgrade,
                         .who = LiveStep::Who::kOther,
                         .for_ms = DrawMs(rng, 30, 900)};
  const LiveStep wait{.action = Action::kWait, .for_ms = DrawMs(rng, 1'500, 3'500)};
  if (rng.Chance(1, 3)) return SurroundStart({upgrade, wait}, {}, &*options->migration);
  SurroundStart({{.action = Action::kThrottle, .number = 5}},
                {upgrade, wait, {.action = Action::kThrottle}}, &*options->migration);
}

}  // namespace graphdb::sim
