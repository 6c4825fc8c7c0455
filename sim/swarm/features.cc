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
          .operations = 60,
          .sites = "txn. storage. shard."};
}

constexpr Feature Statements(const char* name, uint32_t share, uint32_t cost_ms, uint32_t clients,
                             int64_t load_ms) {
  return {.name = name,
          .share = share,
          .cost_ms = cost_ms,
          .traits = kAny | kModelled,
          .load_ms = load_ms,
          .clients = clients,
          .operations = 80,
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

void SetUsers(Random&, RunOptions* options) { options->users = true; }

void DrawWide(Random&, RunOptions* options) { *options = DrawClusterOptions(options->seed); }

using enum FaultKind;

// Cheap features come first. The features of a run are drawn in this order.
constexpr Feature kFeatures[] = {
    Batches("register", 4, 7, 3),
    Batches("append", 8, 7, 3),
    Batches("bank", 8, 9, 3),
    Batches("skew", 6, 8, 3),
    Batches("edges", 8, 9, 3),
    Batches("leaves", 6, 8, 2),
    Batches("elements", 8, 10, 2),
    Batches("bolt", 20, 10, 2),
    Batches("operator", 6, 9, 1),
    With(kLowLimits, kModelled, Drawing(&DrawLimits, Batches("bulk", 6, 8, 1))),
    Statements("ring", 4, 21, 2, 400),
    Statements("unique", 6, 19, 5, 300),
    Statements("cypher", 60, 71, 2, 600),
    Statements("reports", 30, 70, 2, 600),
    Statements("indexes", 15, 36, 4, 1'500),
    Statements("phantoms", 15, 52, 4, 1'500),
    Statements("keys", 20, 49, 4, 1'500),
    Statements("search", 20, 43, 4, 1'500),
    Statements("search-edges", 15, 58, 4, 1'500),

    Setting("read-cache", 40, 67, 600, "cypher reports", "image. query.ran_in", &DrawReadCache),
    Setting("pieces", 10, 31, 600, kTransactions, "txn.cut_into_pieces", &DrawPieces),
    Setting("steps", 10, 22, 800, kTransactions, "txn.step", &DrawSteps),
    With(0, kOldVersion, Setting("users", 4, 22, 400, "bolt cypher", "", &SetUsers)),
    Setting("retries", 15, 29, 2'500, kTransactions, "", &DrawRetries),
    Setting("collection", 15, 46, 5'000, "edges leaves elements indexes",
            "shard.versions_collected", &DrawShortRetention),
    With(0, kOldVersion,
         Setting("history", 45, 52, 3'000, "bank elements edges indexes", "backup.", &DrawBackup)),
    With(kPlanned, 0, Setting("schema-races", 25, 57, 2'500, kSchemas, "crash", &DrawSchemaRaces)),

    OnNodes(1, Faults("power", 15, 21, 3'000, "crash sim_disk. world.crash", &DrawPowerLosses)),
    Faults("crashes", 25, 46, 4'000, "crash", &DrawKinds<kCrash>),
    Faults("partitions", 25, 40, 4'000, "partition cut clog", &DrawKinds<kPartition, kCut, kClog>),
    Faults("handovers", 20, 47, 2'500, "transfer drain", &DrawKinds<kTransfer, kTransfer, kDrain>),
    Faults("stalls", 15, 38, 4'000, "pause slow step",
           &DrawKinds<kPause, kSlowLink, kSlowDisk, kStepWall>),
    Faults("network", 15, 41, 2'500, "", &DrawBadNetwork),
    Faults("devices", 15, 38, 3'000, "", &DrawBadDevices),
    Faults("sequences", 45, 47, 5'000, "", &DrawSequence),
    With(kFounding, 0, Faults("founding", 15, 32, 2'000, "", &DrawFounding)),
    With(kLosesNode, kLosesNode, Faults("damage", 15, 46, 4'000, "", &DrawDamage)),
    With(kLosesNode, kLosesNode, Faults("minority", 15, 37, 3'000, "", &DrawForever)),
    With(kOldVersion, 0, Faults("upgrade", 25, 51, 6'000, "upgrade", &DrawQuickUpgrade)),
    With(0, kOldVersion | kLosesNode | kFounding | kProcedure,
         Faults("reshape", 30, 150, 4'000, "reshaper.", &DrawReshaper)),

    OnNodes(1, Procedure("restore", 8, 23, 0, "run.restored", &SetEpilogue<Epilogue::kRestore>)),
    Procedure("wiped-founder", 6, 60, 0, "",
              &SetEpilogue<Epilogue::kWipeFounder, Epilogue::kWipeCutOffFounder>),
    Procedure("drill-users", 12, 100, 10'000, "", &SetDrill<Drill::kUsers>),
    Procedure("drill-members", 12, 49, 10'000, "", &SetDrill<Drill::kMembers>),
    // A page of `shard repair` exceeds lowered limits.
    With(0, kLowLimits,
         Procedure("drill-recover", 12, 61, 0, "drill.recovered", &SetDrill<Drill::kRecover>)),
    Procedure("drill-rebuild", 10, 40, 10'000, "drill.rebuilt", &SetDrill<Drill::kRebuild>),
    Procedure("drill-transfer", 10, 100, 10'000, "", &SetDrill<Drill::kTransfer>),
    Procedure("drill-statements", 10, 100, 10'000, "", &SetDrill<Drill::kStatements>),
    Procedure("drill-backup", 15, 64, 10'000, "backup.", &SetDrill<Drill::kBackup>),
    OnNodes(4, Procedure("drill-zones", 15, 54, 10'000, "", &SetDrill<Drill::kZones>)),
    Procedure("drill-upgrade", 10, 100, 10'000, "", &SetDrill<Drill::kUpgrade>),
    // A migration has its own plan of faults.
    With(0, kPlanned | kLowLimits,
         Procedure("standard-migration", 50, 256, 10'000, "", &DrawStandardMigration)),
    With(0, kPlanned | kLowLimits,
         Procedure("live-migration", 80, 208, 5'000, "", &DrawLiveMigration)),

    // The first two judge latencies, which any other feature would disturb.
    Alone("pace", 8, 107, &DrawPace),
    Alone("contention", 10, 264, &DrawContention),
    Alone("wide", 80, 197, &DrawWide),
};

}  // namespace

absl::Span<const Feature> SwarmFeatures() { return kFeatures; }

}  // namespace graphdb::sim
