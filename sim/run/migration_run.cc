#include "sim/run/migration_run.h"

#include <algorithm>

#include "sim/env/buggify.h"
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
  const bool has_drill = options.drill != Drill::kNone || options.epilogue != Epilogue::kNone;
  if (has_drill && options.version == shard::kFirstClusterVersion) {
    options.version = shard::kNewestClusterVersion;
  }
  if (options.backup_keep != Duration()) {
    options.version = std::max(options.version, shard::VersionWith(&shard::Features::operations));
  }
  if (plan.transfer != Transfer::kSnapshot) {
    options.version = std::max(options.version, shard::VersionWith(&shard::Features::migration));
  }
  if (plan.schema_ms != 0)
    options.version = std::max(options.version, shard::VersionWith(&shard::Features::indexes));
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
  options.plan.clear();
  return options;
}

RunOptions TargetOptions(RunOptions options) {
  options.seed = StreamSeed(options.seed, "migration.world", kClusterNodes);
  options.nodes = LivePlanOf(*options.migration).cluster_nodes;  // also 3 without a live plan
  options.shards = options.migration->shards;
  options.kv.flush_error_ppm = options.migration->flush_error_percent * kPpmPerPercent;
  options.kv.write_error_ppm = options.migration->write_error_percent * kPpmPerPercent;
  return options;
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

RunOptions OptionsOfSide(const RunOptions& options, Side side) {
  return (side == Side::kSource ? SourceOptions : TargetOptions)(WithPlanApplied(options));
}

}  // namespace graphdb::sim
