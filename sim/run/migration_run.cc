#include "sim/run/migration_run.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/env/buggify.h"
#include "sim/env/mutants_on.h"
#include "sim/procedures/live/live_run.h"
#include "sim/procedures/standard/comparison_step.h"
#include "sim/procedures/standard/source.h"
#include "sim/procedures/standard/stage.h"
#include "sim/procedures/standard/target.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {
namespace {

using Transfer = MigrationPlan::Transfer;

constexpr uint32_t kClusterNodes = 3;
constexpr uint32_t kPpmPerPercent = 10'000;
constexpr uint32_t kLateCopiesPpm = 200'000;
constexpr Duration kLateCopyMax = Duration::Seconds(2);
// Old versions are kept for the longer of this and the retention.
constexpr uint32_t kShortTxnLifePeriods = 4;

// The options that both worlds share.
RunOptions WithPlanApplied(RunOptions options) {
  MigrationPlan& plan = *options.migration;
  plan.seed = options.seed;
  if (plan.transfer != Transfer::kSnapshot) {
    options.version = std::max(options.version, shard::kMigrationClusterVersion);
  }
  if (plan.schema_ms != 0) options.version = std::max(options.version, shard::kIndexClusterVersion);
  if (plan.lost_percent != 0) {
    // In a live migration, RemoteNetwork loses the requests.
    if (plan.transfer != Transfer::kLive)
      options.clients.lost_ppm = plan.lost_percent * kPpmPerPercent;
    // A late copy of a control request must not undo what a later request has done.
    options.network.copy_ppm = kLateCopiesPpm;
    options.network.copy_max = kLateCopyMax;
  }
  if (plan.retention_periods != 0) {
    options.knobs.version_retention_periods = plan.retention_periods;
    options.knobs.txn_life_periods = kShortTxnLifePeriods;
  }
  if (const uint32_t periods = LivePlanOf(plan).dedupe_periods; periods != 0) {
    options.knobs.dedupe_retention_periods = periods;
    options.knobs.txn_life_periods = kShortTxnLifePeriods;
  }
  for (const char* site : BuggifySites()) {
    const bool on = plan.buggify && Random(StreamSeed(plan.seed, site, 1)).Chance(1, 2);
    if (on) options.buggify.emplace_back(site);
  }
  return options;
}

RunOptions SourceOptions(RunOptions options) {
  options.seed = StreamSeed(options.seed, "migration.world", 1);
  options.nodes = options.migration->source_nodes;
  options.shards = options.migration->source_shards;
  return options;
}

RunOptions TargetOptions(RunOptions options) {
  options.seed = StreamSeed(options.seed, "migration.world", kClusterNodes);
  options.nodes = kClusterNodes;
  options.shards = options.migration->shards;
  options.kv.flush_error_ppm = options.migration->flush_error_percent * kPpmPerPercent;
  options.kv.write_error_ppm = options.migration->write_error_percent * kPpmPerPercent;
  return options;
}

// The steps of Type 2 that follow the transfer. False if the run has ended.
bool CompareAndSwitch(const MigrationPlan& plan, Source& source, Target& target,
                      MigrationResult* result) {
  if (plan.repair) {
    const std::optional<MigrationFile> copy = source.Export();
    if (!copy || !target.Repair(*copy)) return false;
  }
  if (!CheckComparison(source.database(), target.database(), plan.compare_faults)) return false;
  if (!target.CutOver()) return false;
  if (!(plan.rollback ? source.RollBack() : source.CheckFenceHeld())) return false;
  // The writes since the cutover and the rollback are differences that it must find.
  const std::optional<uint64_t> differences =
      CheckComparison(source.database(), target.database(), {});
  if (!differences) return false;
  result->differences_found = *differences;
  if (!plan.wrong_files) return true;
  const std::optional<MigrationFile> newer = source.Export();
  return newer && target.CheckRefusesImport(*newer);
}

void PlayLive(const RunOptions& run, RunTrace trace, MigrationResult* result) {
  LiveResult live = RunLiveMigration(SourceOptions(run), TargetOptions(run), std::move(trace));
  result->run = std::move(live.run);
  result->steps_not_reached = live.steps_not_reached;
}

void Play(const RunOptions& run, RunTrace trace, MigrationResult* result) {
  Stages stages;
  stages.seed = run.seed;
  stages.trace = std::move(trace);
  if (stages.trace.recorder != nullptr) {
    stages.trace.recorder = &stages.recorder.emplace(*stages.trace.recorder);
  }
  const MigrationPlan& plan = *run.migration;
  const RunOptions source_options = SourceOptions(run);
  const RunOptions target_options = TargetOptions(run);
  Source source(stages, source_options, *result);
  std::optional<Target> target;
  const auto steps = [&] {
    if (!source.TakeFiles()) return false;
    if (plan.transfer == Transfer::kSnapshot && !source.CheckAtRest()) return false;
    target.emplace(stages, target_options, source, *result);
    if (!target->Receive()) return false;
    if (plan.transfer == Transfer::kSnapshot) return target->CutOver();
    return CompareAndSwitch(plan, source, *target, result) && source.CheckAtRest();
  };
  const bool passed = steps() && target->database().CheckAtRest() && target->CheckConstraintsHeld();
  GRAPHDB_CHECK(passed != stages.active->ended()) << "a step failed without a verdict";
  result->source_transactions = source.database().clients().ledger().size();
  if (target) result->target_transactions = target->database().clients().ledger().size();
  result->run = stages.active->SoFar();
}

}  // namespace

RunOptions SmallMigration(const MigrationPlan& plan) {
  RunOptions options;
  options.name = "migration";
  options.seed = plan.seed;
  options.version = shard::kNewestClusterVersion;
  options.knobs.log_segment_bytes = 64 << 10;
  options.knobs.log_entries_kept = 32;
  options.kv.flush_every_bytes = 16 << 10;
  options.migration = plan;
  return options;
}

MigrationResult RunMigration(const RunOptions& options, RunTrace trace) {
  ResetCoverCounts();  // they decide which paths are rare
  SetCostlyChecks(true);
  MigrationResult result;
  const auto play = options.migration->transfer == Transfer::kLive ? &PlayLive : &Play;
  play(WithPlanApplied(options), std::move(trace), &result);
  SetCostlyChecks(false);
  return result;
}

}  // namespace graphdb::sim
