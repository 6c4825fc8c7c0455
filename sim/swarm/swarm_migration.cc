// The swarm's migration runs: a drawn plan, with sizes and limits at their extremes.
#include "sim/scenario/combinations.h"
#include "sim/scenario/live_plan.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/migration_draw.h"
#include "sim/swarm/swarm_draw.h"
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
}

// Imports and backfills use sorted runs, which are often so small that a fault meets one.
void DrawRuns(RunOptions* options) {
  Random rng(StreamSeed(options->seed, "swarm.runs", 0));
  options->knobs.sends_runs = rng.Chance(2, 3);
  if (!options->knobs.sends_runs || rng.Chance(1, 3)) return;
  options->knobs.thresholds["run-bytes"] = uint64_t{256} << rng.Between(1, 4);
  options->knobs.thresholds["run-piece-bytes"] = uint64_t{64} << rng.Between(1, 4);
}

void DrawMembers(uint64_t seed, RunOptions* options) {
  DrawReshaping(seed, options);
  if (LivePlanOf(*options->migration).cluster_nodes == 1) options->reshape_mean = Duration();
}

void DrawLive(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.live_plan", 0));
  options->migration =
      DrawLivePlan([&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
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

void FitPlanToRun(RunOptions* options) {
  options->migration->buggify = false;  // the swarm draws the sites itself
  if (options->backup_keep != Duration()) options->migration->hold_bytes = 0;
  // A migration counts on being the only one that takes files.
  options->knobs.hold_budget_bytes = NodeKnobs().hold_budget_bytes;
  MigrationPlan& plan = *options->migration;
  // A page costs more on three nodes, and workloads add many pages.
  if (plan.source_nodes > 1 || !options->workloads.empty()) plan.page = std::max(plan.page, 10u);
  DrawRuns(options);
  // A plan that loses the cluster runs with its own clients only.
  *options = WithoutIgnoredOptions(*options);
}

}  // namespace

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

}  // namespace graphdb::sim
