#include "sim/swarm/features.h"

#include <algorithm>

#include "sim/swarm/swarm.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_forever.h"
#include "sim/swarm/swarm_members.h"
#include "sim/swarm/swarm_upgrades.h"
#include "sim/swarm/threshold_draw.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kAny = 1 << 0;         // every feature has it
constexpr uint32_t kModelled = 1 << 1;    // its model does not know the limits of a transaction
constexpr uint32_t kLowLimits = 1 << 2;   // it lowers those limits
constexpr uint32_t kLosesNode = 1 << 3;   // a node or its disk is lost for good
constexpr uint32_t kOldVersion = 1 << 4;  // the cluster may begin at an earlier version
constexpr uint32_t kProcedure = 1 << 5;   // it occupies the operator
constexpr uint32_t kFounding = 1 << 6;    // it disturbs the founding of the cluster
constexpr uint32_t kPlanned = 1 << 7;     // it has a plan of faults
constexpr uint32_t kKeepsPast = 1 << 8;   // no version is collected during its runs

constexpr char kTransactions[] = "append bank register skew edges";
constexpr char kSchemas[] = "indexes phantoms keys search";
constexpr char kReplication[] = "raft. cluster.";

using DrawFunction = decltype(Feature::draw);

constexpr Feature Batches(const char* name, uint32_t share, uint32_t cost_ms, uint32_t clients) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny,
          .load_ms = 400,
          .clients = clients,
          .operations = 45,
          .sites = "txn. storage. shard."};
}

constexpr Feature Statements(const char* name, uint32_t share, uint32_t cost_ms, uint32_t clients,
                             uint32_t operations, int64_t load_ms) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny | kModelled,
          .load_ms = load_ms,
          .clients = clients,
          .operations = operations,
          .sites =
              "query. image. schema. client. txn.con txn.own txn.search txn.short txn.coarse "
              "txn.step txn.turn"};
}

constexpr Feature Setting(const char* name, uint32_t share, uint32_t cost_ms, int64_t load_ms,
                          const char* workloads, const char* evidence, DrawFunction draw) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny,
          .load_ms = load_ms,
          .workloads = workloads,
          .evidence = evidence,
          .draw = draw};
}

constexpr Feature Faults(const char* name, uint32_t share, uint32_t cost_ms, int64_t load_ms,
                         const char* evidence, DrawFunction draw) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny | kPlanned,
          .nodes_min = 3,
          .load_ms = load_ms,
          .workloads = kTransactions,
          .sites = kReplication,
          .evidence = evidence,
          .draw = draw};
}

constexpr Feature Procedure(const char* name, uint32_t share, uint32_t cost_ms, int64_t span_ms,
                            const char* evidence, DrawFunction draw) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny | kProcedure,
          .refuses = kProcedure | kOldVersion | kLosesNode,
          .nodes_min = 3,
          .load_ms = 500,
          .span_ms = span_ms,
          .workloads = kTransactions,
          .sites = "live. cluster.snapshot",
          .evidence = evidence,
          .draw = draw};
}

constexpr Feature Alone(const char* name, uint32_t share, uint32_t cost_ms, DrawFunction draw) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny,
          .refuses = kAny,
          .draw = draw};
}

constexpr Feature With(uint32_t traits, uint32_t refuses, Feature feature) {
  feature.traits |= traits;
  feature.refuses |= refuses;
  return feature;
}

// A migration has its own clients and its own plan of faults.
constexpr Feature Migration(const char* name, uint32_t share, uint32_t cost_ms, DrawFunction draw) {
  Feature feature =
      With(0, kPlanned | kLowLimits, Procedure(name, share, cost_ms, 15'000, "", draw));
  feature.workloads = "";
  return feature;
}

// A short migration, which has faults in one phase only (swarm_phases.cc). Random statements would
// cost more than the phase, so they cross only the long migrations.
constexpr Feature Phase(const char* name, uint32_t share, uint32_t cost_ms, int64_t span_ms,
                        DrawFunction draw) {
  Feature feature = With(0, kModelled, Migration(name, share, cost_ms, draw));
  feature.span_ms = span_ms;
  return feature;
}

constexpr Feature OnNodes(uint32_t nodes_min, Feature feature) {
  feature.nodes_min = nodes_min;
  return feature;
}

constexpr Feature Drawing(DrawFunction draw, Feature feature) {
  feature.draw = draw;
  return feature;
}

template <Drill kDrill>
void SetDrill(Random&, RunOptions* options) {
  options->drill = kDrill;
}

template <Epilogue kOne, Epilogue kOther = kOne>
void SetEpilogue(Random& rng, RunOptions* options) {
  options->epilogue = rng.Chance(1, 2) ? kOne : kOther;
}

template <FaultKind... kKinds>
void DrawKinds(Random& rng, RunOptions* options) {
  DrawShortPlan({kKinds...}, rng, options);
}

// Placement has a choice only with several nodes and shards.
void DrawZones(Random& rng, RunOptions* options) {
  options->drill = Drill::kZones;
  if (rng.Chance(1, 3)) return;
  options->nodes = 5;
  options->shards = 5;
}

void DrawStatementsDrill(Random& rng, RunOptions* options) {
  options->drill = Drill::kStatements;
  if (rng.Chance(1, 4)) DrawShortRetention(rng, options);
}

void DrawBackgroundDrill(Random& rng, RunOptions* options) {
  options->drill = Drill::kBackground;
  options->knobs.thresholds["snapshot-page-entries"] = static_cast<uint32_t>(rng.Between(1, 2));
}

void DrawBackupDrill(Random& rng, RunOptions* options) {
  options->drill = Drill::kBackup;
  if (rng.Chance(1, 3)) options->knobs.thresholds["backup-part-elements"] = 4;
}

template <Drill kDrill>
void DrawWithOwnBackup(Random&, RunOptions* options) {
  options->drill = kDrill;
  options->knobs.history_seconds = 600;
  options->backup_keep = Duration();
}

void DrawHealth(Random& rng, RunOptions* options) {
  options->drill = Drill::kHealth;
  if (rng.Chance(1, 4)) return;
  // Only six nodes have a zone with a second dead node that a plan could choose.
  options->nodes = rng.Chance(1, 3) ? 5 : 6;
  options->shards = 4;
}

void DrawOutage(Random&, RunOptions* options) {
  options->drill = Drill::kOutage;
  options->nodes = 5;
  options->shards = std::max(options->shards, 3u);  // the plan of faults may name any of them
}

void DrawCopies(Random&, RunOptions* options) {
  options->epilogue = Epilogue::kRestore;
  std::erase(options->buggify, "cluster.late_control");
  options->buggify.emplace_back("cluster.late_control");
}

// The cluster of this run only has to start.
template <Epilogue kEpilogue>
void DrawOnlyEpilogue(Random& rng, RunOptions* options) {
  if (kEpilogue == Epilogue::kRaft && rng.Chance(2, 3)) DrawThresholds(rng, options);
  options->nodes = 1;
  options->shards = 1;
  options->duration = Duration::Milliseconds(100);
  options->workloads = {{"register", 1}};
  options->epilogue = kEpilogue;
}

void DrawScrubPeriod(Random& rng, RunOptions* options) {
  options->knobs.scrub_ms = static_cast<uint32_t>(rng.Between(100, 1'500));
}

// Replicas differ in the keys that compaction has removed, while they collect and are compared.
void DrawFormerKeys(Random& rng, RunOptions* options) {
  DrawBuilds(rng, options);
  DrawShortRetention(rng, options);
  DrawScrubPeriod(rng, options);
}

void SetUsers(Random&, RunOptions* options) { options->users = true; }

void DrawWide(Random&, RunOptions* options) { *options = DrawClusterOptions(options->seed); }

using enum FaultKind;

// Each kind of gray failure is a feature, so that every range of seeds has all of them.
template <Drill kDrill>
constexpr Feature Gray(const char* name, uint32_t share, uint32_t cost_ms) {
  return With(0, kLowLimits,
              Procedure(name, share, cost_ms, 12'000, "drill.gray_", &SetDrill<kDrill>));
}

template <Drill kDrill>
constexpr Feature WithOwnBackup(const char* name, uint32_t share, uint32_t cost_ms,
                                const char* evidence) {
  return With(0, kPlanned,
              Procedure(name, share, cost_ms, 8'000, evidence, &DrawWithOwnBackup<kDrill>));
}

// Cheap features come first. The features of a run are drawn in this order.
constexpr Feature kFeatures[] = {
    Batches("register", 6, 11, 3),
    Batches("append", 12, 14, 3),
    Batches("bank", 10, 12, 3),
    Batches("skew", 9, 14, 3),
    Batches("edges", 10, 15, 3),
    Drawing(&DrawLongPrepares, Batches("webs", 9, 17, 4)),
    Batches("leaves", 7, 12, 2),
    Batches("elements", 10, 19, 2),
    Batches("bolt", 19, 19, 2),
    Batches("operator", 6, 11, 1),
    With(kLowLimits, kModelled, Drawing(&DrawLimits, Batches("bulk", 6, 12, 1))),
    Statements("ring", 2, 27, 2, 50, 400),
    Statements("unique", 3, 24, 5, 50, 300),
    With(0, kProcedure, Statements("protocol", 9, 23, 2, 24, 400)),
    Statements("cypher", 23, 31, 2, 40, 400),
    Statements("reports", 9, 32, 2, 40, 400),
    Statements("hubs", 11, 36, 1, 30, 400),
    With(0, kOldVersion, Drawing(&DrawTies, Statements("ties", 8, 38, 1, 30, 400))),
    With(0, kOldVersion, Statements("identities", 17, 44, 1, 60, 400)),
    With(0, kOldVersion, Statements("plans", 34, 24, 1, 4, 400)),
    Statements("transactions", 11, 39, 3, 50, 700),
    With(0, kProcedure, Statements("counters", 14, 40, 5, 50, 700)),
    Drawing(&DrawRewrites, Statements("rewrites", 17, 39, 2, 30, 1'000)),
    With(0, kOldVersion, Drawing(&DrawEagerReadCache, Statements("visits", 12, 45, 5, 80, 700))),
    Drawing(&DrawSearchPages, Statements("indexes", 14, 55, 4, 70, 1'500)),
    Statements("phantoms", 9, 56, 4, 60, 1'500),
    Drawing(&DrawDuplicates, Statements("keys", 15, 61, 4, 70, 1'500)),
    Drawing(&DrawShardSearches, Statements("search", 20, 69, 4, 60, 1'500)),
    Drawing(&DrawShardSearches, Statements("search-edges", 9, 61, 4, 60, 1'500)),

    Setting("read-cache", 23, 45, 600, "cypher reports hubs transactions identities plans",
            "image. query.ran_in", &DrawReadCache),
    Setting("pieces", 6, 27, 600, kTransactions, "txn.cut_into_pieces", &DrawPieces),
    With(0, kProcedure,
         Setting("workers", 11, 24, 600, "edges webs leaves ring transactions bank",
                 "txn.read_on_worker", &DrawSlowWorkers)),
    Setting("steps", 6, 22, 800, kTransactions, "txn.step", &DrawSteps),
    With(0, kOldVersion, Setting("users", 2, 30, 400, "bolt cypher", "", &SetUsers)),
    Setting("retries", 9, 37, 2'500, kTransactions, "", &DrawRetries),
    // A new leader counts the retention from its election, so this needs a long run.
    With(0, kKeepsPast,
         Setting("collection", 11, 56, 8'000, "edges leaves elements indexes",
                 "shard.versions_collected", &DrawShortRetention)),
    With(0, kOldVersion,
         Setting("history", 30, 107, 2'200, "bank elements edges indexes", "backup.", &DrawBackup)),
    // A lasting fault of an engine would be found, and the node would then lead nothing.
    OnNodes(3, With(0, kLosesNode,
                    Setting("scrub", 9, 63, 2'500, kTransactions, "scrub.", &DrawScrubPeriod))),
    With(kPlanned, 0, Setting("schema-races", 14, 61, 2'500, kSchemas, "crash", &DrawSchemaRaces)),
    With(kPlanned, 0,
         Setting("builds", 14, 65, 3'000, kSchemas, "shard.index_part_ingested", &DrawBuilds)),
    OnNodes(3, With(kPlanned, kKeepsPast | kLosesNode | kOldVersion,
                    Setting("former-keys", 24, 150, 6'000, "keys", "sim_kv.keys_dropped",
                            &DrawFormerKeys))),
    OnNodes(3, With(kPlanned | kOldVersion, kOldVersion,
                    Setting("builds-upgrade", 7, 120, 6'000, kSchemas, "upgrade",
                            &DrawBuildsInUpgrade))),

    OnNodes(1, Faults("power", 9, 21, 3'000, "crash sim_disk. world.crash", &DrawPowerLosses)),
    Faults("crashes", 14, 55, 4'000, "crash", &DrawKinds<kCrash>),
    Faults("partitions", 14, 52, 4'000, "partition cut clog", &DrawKinds<kPartition, kCut, kClog>),
    Faults("handovers", 11, 57, 2'500, "transfer drain", &DrawKinds<kTransfer, kTransfer, kDrain>),
    With(kKeepsPast, kOldVersion,
         Faults("times", 7, 53, 1'500, "transfer crash", &DrawMetaChanges)),
    Faults("stalls", 9, 49, 4'000, "pause slow step",
           &DrawKinds<kPause, kSlowLink, kSlowDisk, kStepWall>),
    Faults(
        "gray", 20, 60, 7'000, "stall- lose-",
        &DrawKinds<kStallDisk, kStallEngine, kLoseLarge, kLoseLarge, kLoseUrgent, kLoseOrdinary>),
    Faults("network", 9, 52, 2'500, "", &DrawBadNetwork),
    Faults("devices", 9, 50, 3'000, "", &DrawBadDevices),
    Faults("sequences", 26, 54, 5'000, "", &DrawSequence),
    With(kFounding, 0, Faults("founding", 9, 49, 2'000, "", &DrawFounding)),
    With(kFounding, kPlanned | kProcedure, Faults("mistakes", 6, 45, 400, "", &DrawMistake)),
    With(kLosesNode, kLosesNode, Faults("damage", 9, 45, 4'000, "", &DrawDamage)),
    With(kLosesNode, kLosesNode, Faults("minority", 9, 42, 3'000, "", &DrawForever)),
    With(kOldVersion, 0, Faults("upgrade", 14, 65, 6'000, "upgrade", &DrawQuickUpgrade)),
    With(0, kOldVersion | kLosesNode | kFounding | kProcedure,
         Faults("reshape", 17, 87, 4'000, "reshaper.", &DrawReshaper)),

    OnNodes(1, Procedure("restore", 8, 73, 0, "run.restored", &SetEpilogue<Epilogue::kRestore>)),
    OnNodes(1, Procedure("copies", 45, 265, 0, "run.imported", &DrawCopies)),
    Procedure("wiped-founder", 6, 47, 0, "",
              &SetEpilogue<Epilogue::kWipeFounder, Epilogue::kWipeCutOffFounder>),
    Procedure("drill-users", 12, 82, 6'000, "", &SetDrill<Drill::kUsers>),
    Procedure("drill-members", 12, 69, 6'000, "", &SetDrill<Drill::kMembers>),
    // A page of `shard repair` exceeds lowered limits.
    With(0, kLowLimits,
         Procedure("drill-recover", 14, 140, 0, "drill.recovered", &SetDrill<Drill::kRecover>)),
    Procedure("drill-rebuild", 10, 93, 6'000, "drill.rebuilt", &SetDrill<Drill::kRebuild>),
    Procedure("drill-transfer", 14, 124, 6'000, "", &SetDrill<Drill::kTransfer>),
    Procedure("drill-statements", 20, 381, 6'000, "", &DrawStatementsDrill),
    Procedure("drill-backup", 35, 185, 6'000, "backup.", &DrawBackupDrill),
    OnNodes(4, Procedure("drill-zones", 22, 226, 6'000, "", &DrawZones)),
    Procedure("drill-upgrade", 10, 95, 6'000, "", &SetDrill<Drill::kUpgrade>),
    Procedure("drill-abandon", 15, 61, 6'000, "", &SetDrill<Drill::kAbandon>),
    Procedure("drill-health", 50, 271, 6'000, "drill.health_", &DrawHealth),
    With(0, kLowLimits,
         Procedure("drill-scrub", 45, 347, 3'000, "drill.damage", &SetDrill<Drill::kScrub>)),
    With(0, kLowLimits,
         Procedure("drill-exec", 10, 78, 5'000, "drill.exec_", &SetDrill<Drill::kExec>)),
    With(0, kLowLimits, Procedure("drill-outage", 26, 148, 20'000, "drill.outage_", &DrawOutage)),
    Procedure("drill-busy", 14, 109, 7'000, "drill.busy_", &SetDrill<Drill::kBusy>),
    Procedure("drill-background", 20, 200, 12'000, "background.", &DrawBackgroundDrill),
    Gray<Drill::kSlowDisk>("drill-slow-disk", 22, 512),
    Gray<Drill::kStalledEngine>("drill-stalled-engine", 26, 272),
    Gray<Drill::kLossyNode>("drill-lossy-node", 16, 230),
    Gray<Drill::kLossyLink>("drill-lossy-link", 26, 231),
    OnNodes(4, Gray<Drill::kLostBeats>("drill-lost-beats", 30, 452)),
    // A group of more than three asks only some voters to confirm a read.
    OnNodes(4, Gray<Drill::kOnlyBeats>("drill-only-beats", 34, 310)),
    Gray<Drill::kFreezes>("drill-freezes", 30, 522),
    Gray<Drill::kGray>("drill-gray", 12, 343),
    WithOwnBackup<Drill::kClockJump>("drill-clock-jump", 20, 153, "drill.clock_"),
    WithOwnBackup<Drill::kClockRepeat>("drill-clock-repeat", 12, 183, "drill.clock_"),
    WithOwnBackup<Drill::kNodeCopy>("drill-node-copy", 10, 180, "drill.node_copied"),
    WithOwnBackup<Drill::kMovedCopy>("drill-moved-copy", 16, 93, "drill.database_copied"),
    WithOwnBackup<Drill::kTwinCopy>("drill-twin-copy", 22, 104, "drill.database_copied"),
    Phase("phase-restore", 45, 46, 4'000, &DrawRestorePhase),
    Phase("phase-import", 60, 122, 4'000, &DrawImportPhase),
    // It has a workload of its own, whose changes others would dilute.
    With(0, kAny, Phase("phase-delta", 120, 104, 4'000, &DrawDeltaPhase)),
    Phase("phase-backfill", 90, 95, 4'000, &DrawBackfillPhase),
    Phase("phase-switch", 135, 84, 4'000, &DrawSwitchPhase),
    Phase("phase-feed", 110, 115, 4'000, &DrawFeedPhase),
    Phase("phase-members", 45, 104, 8'000, &DrawMembersPhase),
    Phase("phase-drill", 35, 104, 10'000, &DrawDrillPhase),
    Migration("standard-migration", 35, 448, &DrawStandardMigration),
    Migration("live-migration", 55, 541, &DrawLiveMigration),
    With(kOldVersion, 0, Migration("import-upgrade", 12, 366, &DrawImportInUpgrade)),
    With(kOldVersion, 0, Migration("backfill-upgrade", 12, 400, &DrawBackfillInUpgrade)),

    // The first three judge latencies, which any other feature would disturb.
    Alone("pace", 8, 130, &DrawPace),
    Alone("contention", 10, 379, &DrawContention),
    Alone("turns", 30, 186, &DrawTurns),
    Alone("raft-groups", 55, 53, &DrawOnlyEpilogue<Epilogue::kRaft>),
    Alone("neo4j-copy", 40, 86, &DrawOnlyEpilogue<Epilogue::kNeo4j>),
    Alone("late-attempts", 20, 23, &DrawLateAttempts),
    Alone("wide", 45, 323, &DrawWide),
};

}  // namespace

absl::Span<const Feature> SwarmFeatures() { return kFeatures; }

}  // namespace graphdb::sim
