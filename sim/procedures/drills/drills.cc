#include "sim/procedures/drills/drills.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/shard/cluster_version.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/procedures/drills/archive_trial.h"
#include "sim/procedures/drills/commands_trial.h"
#include "sim/procedures/drills/neo4j_trial.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/raft_trial.h"
#include "sim/procedures/drills/restore_trial.h"
#include "sim/procedures/drills/status_trial.h"
#include "sim/procedures/drills/stopped_backup_trial.h"
#include "sim/procedures/drills/wiped_founder.h"
#include "sim/scenario/combinations.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kNodesMin = 3;

struct Entry {
  Drill drill;
  const char* oracle;
  void (*run)(Console& console);
};

constexpr Entry kDrills[] = {
    {.drill = Drill::kUsers, .oracle = "users", .run = &DrillUsers},
    {.drill = Drill::kMembers, .oracle = "membership", .run = &DrillMembers},
    {.drill = Drill::kRecover, .oracle = "recover", .run = &DrillRecoveryPlan},
    {.drill = Drill::kRebuild, .oracle = "rebuild", .run = &DrillRebuild},
    {.drill = Drill::kTransfer, .oracle = "transfer", .run = &DrillTransfer},
    {.drill = Drill::kStatements, .oracle = "statements", .run = &DrillStatements},
    {.drill = Drill::kBackup, .oracle = "backup", .run = &DrillBackup},
    {.drill = Drill::kZones, .oracle = "zones", .run = &DrillZones},
    {.drill = Drill::kUpgrade, .oracle = "upgrade-hold", .run = &DrillUpgrade},
    {.drill = Drill::kAbandon, .oracle = "abandon", .run = &DrillAbandon},
    {.drill = Drill::kHealth, .oracle = "health", .run = &DrillHealth},
    {.drill = Drill::kScrub, .oracle = "scrub", .run = &DrillScrub},
    {.drill = Drill::kSlowDisk, .oracle = "degraded", .run = &DrillSlowDisk},
    {.drill = Drill::kStalledEngine, .oracle = "degraded", .run = &DrillStalledEngine},
    {.drill = Drill::kLossyNode, .oracle = "degraded", .run = &DrillLossyNode},
    {.drill = Drill::kLossyLink, .oracle = "degraded", .run = &DrillLossyLink},
    {.drill = Drill::kFreezes, .oracle = "degraded", .run = &DrillFreezes},
    {.drill = Drill::kGray, .oracle = "degraded", .run = &DrillGray},
    {.drill = Drill::kClockJump, .oracle = "past", .run = &DrillClockJump},
    {.drill = Drill::kClockRepeat, .oracle = "past", .run = &DrillClockRepeat},
    {.drill = Drill::kNodeCopy, .oracle = "twin", .run = &DrillNodeCopy},
    {.drill = Drill::kMovedCopy, .oracle = "twin", .run = &DrillMovedCopy},
    {.drill = Drill::kTwinCopy, .oracle = "twin", .run = &DrillTwinCopy},
    {.drill = Drill::kExec, .oracle = "exec", .run = &DrillExec},
    {.drill = Drill::kOutage, .oracle = "outage", .run = &DrillOutage},
    {.drill = Drill::kBusy, .oracle = "degraded", .run = &DrillBusy},
    {.drill = Drill::kLostBeats, .oracle = "degraded", .run = &DrillLostBeats},
    {.drill = Drill::kOnlyBeats, .oracle = "degraded", .run = &DrillOnlyBeats},
    {.drill = Drill::kBackground, .oracle = "background", .run = &DrillBackground},
};

// A link that was clogged may still hold a greeting, or a shard's report of its voters.
void AwaitHeldMessages(Console& console) {
  constexpr int kSecondsMax = 30;
  const SimFabric& fabric = console.world().fabric();
  for (const NodeId from : console.nodes()) {
    for (const NodeId to : console.nodes()) {
      for (int i = 0; i < kSecondsMax && fabric.HoldsBack(from, to); ++i) {
        console.RunFor(Duration::Seconds(1));
      }
    }
  }
}

void ReplaceDamagedNodes(Console& console) {
  World& world = console.world();
  std::vector<NodeId> damaged;
  std::vector<NodeId> sound;
  for (const NodeId node : console.nodes()) {
    (world.Damaged(node) ? damaged : sound).push_back(node);
  }
  if (damaged.empty()) return;
  console.SetGateways(sound);
  for (const NodeId node : damaged) {
    world.config_changes(node).clears_bootstrap = true;
    world.Renew(node);
    console.Crash(node);
  }
  // A node that had lost its disk has introduced another store since. If such a message arrived
  // after `node replace`, the cluster would admit that store.
  const LinkProfile& network = world.options().network;
  console.RunFor(
      std::max({network.tail_max, network.stale_ppm != 0 ? network.stale_max : Duration(),
                network.copy_ppm != 0 ? network.copy_max : Duration()}));
  AwaitHeldMessages(console);
  for (const NodeId node : damaged) {
    GRAPHDB_COVER("drill.damaged_node_replaced");
    RetireStoreOf(console, node);
    console.Restart(node);
  }
  console.SetGateways(console.nodes());
}

class Drills final : public Activity {
 public:
  Drills(Deployment& deployment, const ProgramFactory& factory)
      : deployment_(deployment), world_(deployment.outside()), factory_(factory) {}

  bool SetUp() override {
    // These drills add users.
    const bool adds = options_.drill == Drill::kUsers || options_.drill == Drill::kBackup ||
                      options_.drill == Drill::kAbandon;
    if (adds && world_.login().empty()) world_.LogIn(kAdminUser);
    return true;
  }

  bool Finish() override { return FollowsMigration() || RunDrill(); }

  bool Conclude() override {
    if (FollowsMigration() && !RunDrill()) return false;
    for (uint32_t n = 0; n < options_.nodes; ++n) {
      if (world_.Faulty(NodeId(n))) return true;
    }
    const NodeId asked(static_cast<uint32_t>(options_.seed % options_.nodes));
    if (!deployment_.Check(Side::kCluster, CheckStatus(deployment_, asked))) return false;
    if (options_.epilogue != Epilogue::kNone) deployment_.SayPhase("epilogue");
    if (options_.epilogue == Epilogue::kRestore) {
      if (!TryRestore(deployment_, factory_)) return false;
    } else if (options_.epilogue == Epilogue::kNeo4j) {
      if (!TryNeo4jCopy(deployment_, factory_)) return false;
    } else if (options_.epilogue == Epilogue::kRaft) {
      if (!TryRaftGroups(deployment_)) return false;
      if (!deployment_.Check(Side::kCluster, TryClusterParts(options_.seed))) return false;
    } else if (options_.epilogue != Epilogue::kNone) {
      return WipeFounder(deployment_, options_.epilogue == Epilogue::kWipeCutOffFounder);
    }
    if (console_ && options_.drill == Drill::kRecover) DrillRecover(*console_);
    if (console_ && options_.drill == Drill::kScrub) DrillDamage(*console_);
    if (console_ && AwaitsOtherBackup()) DrillBackup(*console_);
    if (!deployment_.ended() && !world_.bucket().store.objects.empty()) TryBackups();
    if (!deployment_.ended() && !console_ && TriesCommands()) {
      TryCommands(console_.emplace(deployment_, "statements"));
    }
    return !deployment_.ended();
  }

 private:
  // Follows every run that has had a backup.
  void TryBackups() {
    if (!deployment_.Check(Side::kCluster, TryArchives(options_.seed))) return;
    if (IsPlain() && options_.backup_keep != Duration() && CanBeMended()) {
      TryStoppedBackup(console_.emplace(deployment_, "backup"));
    }
  }

  bool IsPlain() const {
    return options_.drill == Drill::kNone && options_.epilogue == Epilogue::kNone &&
           options_.reshape_mean == Duration() && !deployment_.has_source() &&
           options_.version == shard::kNewestClusterVersion;
  }

  bool TriesCommands() {
    constexpr uint64_t kOneRunIn = 12;
    return StreamSeed(options_.seed, "commands", 0) % kOneRunIn == 0 && IsPlain() && CanBeMended();
  }

  bool FollowsMigration() const {
    return deployment_.has_source() && !RunsDuringMigration(options_.drill);
  }

  bool RunDrill() {
    const Entry* const entry =
        absl::c_find_if(kDrills, [this](const Entry& one) { return one.drill == options_.drill; });
    if (console_ || entry == std::end(kDrills) || options_.nodes < kNodesMin || !CanBeMended()) {
      return !deployment_.ended();
    }
    deployment_.SayPhase("drill");
    Console& console = console_.emplace(deployment_, entry->oracle);
    ReplaceDamagedNodes(console);
    deployment_.Poll("the newest cluster version",
                     [this] { return deployment_.observer(Side::kCluster).versions().Switched(); });
    RegainShape(console);
    if (console.ok() && !AwaitsOtherBackup()) entry->run(console);
    RegainShape(console);
    return console.ok();
  }

  // A cluster has one backup at a time.
  bool AwaitsOtherBackup() const {
    return options_.drill == Drill::kBackup && options_.backup_keep != Duration();
  }

  // A node that neither starts nor stops as it should is left to the oracle of liveness.
  bool CanBeMended() {
    const auto lasts = [](const FaultAction& fault) { return fault.forever && !Damages(fault); };
    const auto ready = [this] { return world_.AllUp(); };
    return absl::c_none_of(options_.plan, lasts) && absl::c_none_of(options_.forming_plan, lasts) &&
           deployment_.WaitFor(options_.ack_limit, ready) == Deployment::Waited::kMet &&
           !deployment_.observer(Side::kCluster).recovery().OfGroups();
  }

  Deployment& deployment_;
  World& world_;
  const ProgramFactory factory_;
  const RunOptions& options_ = world_.options();
  std::optional<Console> console_;  // set once the drill has begun
};

}  // namespace

std::unique_ptr<Activity> MakeDrill(Deployment& deployment, const ProgramFactory& factory) {
  return std::make_unique<Drills>(deployment, factory);
}

}  // namespace graphdb::sim
