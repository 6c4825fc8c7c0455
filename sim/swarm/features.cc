#include "sim/swarm/features.h"

#include "sim/swarm/swarm.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_forever.h"
#include "sim/swarm/swarm_members.h"
#include "sim/swarm/swarm_upgrades.h"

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
          .sites = "query. image. schema. client. txn.con txn.own txn.search txn.short txn.coarse"};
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

void SetUsers(Random&, RunOptions* options) { options->users = true; }

void DrawWide(Random&, RunOptions* options) { *options = DrawClusterOptions(options->seed); }

using enum FaultKind;

// Cheap features come first. The features of a run are drawn in this order.
constexpr Feature kFeatures[] = {
    Batches("register", 8, 9, 3),
    Batches("append", 16, 10, 3),
    Batches("bank", 14, 10, 3),
    Batches("skew", 12, 11, 3),
    Batches("edges", 14, 11, 3),
    Batches("leaves", 10, 11, 2),
    Batches("elements", 14, 11, 2),
    Batches("bolt", 25, 12, 2),
    Batches("operator", 8, 10, 1),
    With(kLowLimits, kModelled, Drawing(&DrawLimits, Batches("bulk", 8, 10, 1))),
    Statements("ring", 4, 24, 2, 50, 400),
    Statements("unique", 6, 22, 5, 50, 300),
    Statements("cypher", 40, 33, 2, 40, 400),
    Statements("reports", 15, 31, 2, 40, 400),
    Statements("hubs", 20, 28, 1, 30, 400),
    With(0, kOldVersion, Statements("identities", 25, 37, 1, 60, 400)),
    Statements("transactions", 20, 39, 3, 50, 700),
    Statements("indexes", 15, 40, 4, 70, 1'500),
    Statements("phantoms", 15, 53, 4, 60, 1'500),
    Statements("keys", 20, 52, 4, 70, 1'500),
    Statements("search", 20, 51, 4, 60, 1'500),
    Statements("search-edges", 15, 67, 4, 60, 1'500),

    Setting("read-cache", 40, 39, 600, "cypher reports hubs transactions identities",
            "image. query.ran_in", &DrawReadCache),
    Setting("pieces", 10, 21, 600, kTransactions, "txn.cut_into_pieces", &DrawPieces),
    Setting("steps", 10, 18, 800, kTransactions, "txn.step", &DrawSteps),
    With(0, kOldVersion, Setting("users", 4, 22, 400, "bolt cypher", "", &SetUsers)),
    Setting("retries", 15, 23, 2'500, kTransactions, "", &DrawRetries),
    Setting("collection", 15, 48, 5'000, "edges leaves elements indexes",
            "shard.versions_collected", &DrawShortRetention),
    With(0, kOldVersion,
         Setting("history", 45, 55, 2'200, "bank elements edges indexes", "backup.", &DrawBackup)),
    With(kPlanned, 0, Setting("schema-races", 25, 55, 2'500, kSchemas, "crash", &DrawSchemaRaces)),

    OnNodes(1, Faults("power", 15, 18, 3'000, "crash sim_disk. world.crash", &DrawPowerLosses)),
    Faults("crashes", 25, 52, 4'000, "crash", &DrawKinds<kCrash>),
    Faults("partitions", 25, 40, 4'000, "partition cut clog", &DrawKinds<kPartition, kCut, kClog>),
    Faults("handovers", 20, 44, 2'500, "transfer drain", &DrawKinds<kTransfer, kTransfer, kDrain>),
    With(0, kOldVersion, Faults("times", 12, 46, 1'500, "transfer crash", &DrawMetaChanges)),
    Faults("stalls", 15, 49, 4'000, "pause slow step",
           &DrawKinds<kPause, kSlowLink, kSlowDisk, kStepWall>),
    Faults("network", 15, 39, 2'500, "", &DrawBadNetwork),
    Faults("devices", 15, 34, 3'000, "", &DrawBadDevices),
    Faults("sequences", 45, 50, 5'000, "", &DrawSequence),
    With(kFounding, 0, Faults("founding", 15, 42, 2'000, "", &DrawFounding)),
    With(kLosesNode, kLosesNode, Faults("damage", 15, 45, 4'000, "", &DrawDamage)),
    With(kLosesNode, kLosesNode, Faults("minority", 15, 37, 3'000, "", &DrawForever)),
    With(kOldVersion, 0, Faults("upgrade", 25, 63, 6'000, "upgrade", &DrawQuickUpgrade)),
    With(0, kOldVersion | kLosesNode | kFounding | kProcedure,
         Faults("reshape", 30, 76, 4'000, "reshaper.", &DrawReshaper)),

    OnNodes(1, Procedure("restore", 8, 26, 0, "run.restored", &SetEpilogue<Epilogue::kRestore>)),
    Procedure("wiped-founder", 6, 33, 0, "",
              &SetEpilogue<Epilogue::kWipeFounder, Epilogue::kWipeCutOffFounder>),
    Procedure("drill-users", 12, 65, 6'000, "", &SetDrill<Drill::kUsers>),
    Procedure("drill-members", 12, 62, 6'000, "", &SetDrill<Drill::kMembers>),
    // A page of `shard repair` exceeds lowered limits.
    With(0, kLowLimits,
         Procedure("drill-recover", 12, 127, 0, "drill.recovered", &SetDrill<Drill::kRecover>)),
    Procedure("drill-rebuild", 10, 73, 6'000, "drill.rebuilt", &SetDrill<Drill::kRebuild>),
    Procedure("drill-transfer", 10, 146, 6'000, "", &SetDrill<Drill::kTransfer>),
    Procedure("drill-statements", 10, 65, 6'000, "", &SetDrill<Drill::kStatements>),
    Procedure("drill-backup", 15, 85, 6'000, "backup.", &SetDrill<Drill::kBackup>),
    OnNodes(4, Procedure("drill-zones", 15, 187, 6'000, "", &DrawZones)),
    Procedure("drill-upgrade", 10, 85, 6'000, "", &SetDrill<Drill::kUpgrade>),
    Procedure("drill-abandon", 15, 42, 6'000, "", &SetDrill<Drill::kAbandon>),
    Migration("standard-migration", 55, 280, &DrawStandardMigration),
    Migration("live-migration", 90, 378, &DrawLiveMigration),

    // The first two judge latencies, which any other feature would disturb.
    Alone("pace", 8, 105, &DrawPace),
    Alone("contention", 10, 300, &DrawContention),
    Alone("wide", 80, 341, &DrawWide),
};

}  // namespace

absl::Span<const Feature> SwarmFeatures() { return kFeatures; }

}  // namespace graphdb::sim
