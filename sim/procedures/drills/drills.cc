#include "sim/procedures/drills/drills.h"

#include <algorithm>
#include <vector>

#include "core/base/cover.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/restore_trial.h"
#include "sim/procedures/drills/status_trial.h"
#include "sim/procedures/drills/wiped_founder.h"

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
    {.drill = Drill::kRecover, .oracle = "recover", .run = &DrillRecover},
    {.drill = Drill::kRebuild, .oracle = "rebuild", .run = &DrillRebuild},
    {.drill = Drill::kTransfer, .oracle = "transfer", .run = &DrillTransfer},
    {.drill = Drill::kStatements, .oracle = "statements", .run = &DrillStatements},
    {.drill = Drill::kBackup, .oracle = "backup", .run = &DrillBackup},
    {.drill = Drill::kZones, .oracle = "zones", .run = &DrillZones},
    {.drill = Drill::kUpgrade, .oracle = "upgrade-hold", .run = &DrillUpgrade},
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

// Returns false if a fault remains that an operator cannot mend in this way.
bool ReplaceDamagedNodes(Console& console) {
  World& world = console.world();
  std::vector<NodeId> damaged;
  std::vector<NodeId> sound;
  for (const NodeId node : console.nodes()) {
    if (world.Faulty(node) && !world.Damaged(node)) return false;
    (world.Damaged(node) ? damaged : sound).push_back(node);
  }
  console.SetGateways(sound);
  for (const NodeId node : damaged) {
    world.config_changes(node).clears_bootstrap = true;
    world.Renew(node);
    if (world.Faulty(node)) return false;
    console.Crash(node);
  }
  // A node that had lost its disk has introduced another store since. If such a message arrived
  // after `node replace`, the cluster would admit that store.
  const LinkProfile& network = world.options().network;
  if (!damaged.empty()) {
    console.RunFor(
        std::max({network.tail_max, network.stale_ppm != 0 ? network.stale_max : Duration(),
                  network.copy_ppm != 0 ? network.copy_max : Duration()}));
  }
  if (!damaged.empty()) AwaitHeldMessages(console);
  for (const NodeId node : damaged) {
    GRAPHDB_COVER("drill.damaged_node_replaced");
    RetireStoreOf(console, node);
    console.Restart(node);
  }
  console.SetGateways(console.nodes());
  return true;
}

class Drills final : public Activity {
 public:
  Drills(Deployment& deployment, const ProgramFactory& factory)
      : deployment_(deployment), world_(deployment.outside()), factory_(factory) {}

  bool Conclude() override {
    const RunOptions& options = world_.options();
    for (uint32_t n = 0; n < options.nodes; ++n) {
      if (world_.Faulty(NodeId(n))) return deployment_.Check(Side::kCluster, RunDrill(world_));
    }
    const NodeId asked(static_cast<uint32_t>(options.seed % options.nodes));
    if (!deployment_.Check(Side::kCluster, CheckStatus(world_, asked))) return false;
    if (options.epilogue != Epilogue::kNone) deployment_.SayPhase("epilogue");
    if (options.epilogue == Epilogue::kRestore) {
      const auto answer = Operator(deployment_, 0).Require(AdminCommand("snapshot {}"));
      if (!answer) return false;
      RestoreTrial trial(options, factory_, answer->admin().snapshot().data());
      if (!deployment_.Check(Side::kCluster, trial.Run())) return false;
      world_.loop().FoldIntoTrace("restored", trial.trace_hash());
    } else if (options.epilogue != Epilogue::kNone) {
      return WipeFounder(deployment_, options.epilogue == Epilogue::kWipeCutOffFounder);
    }
    return deployment_.Check(Side::kCluster, RunDrill(world_));
  }

 private:
  Deployment& deployment_;
  World& world_;
  const ProgramFactory factory_;
};

}  // namespace

std::unique_ptr<Activity> MakeDrill(Deployment& deployment, const ProgramFactory& factory) {
  return std::make_unique<Drills>(deployment, factory);
}

MaybeViolation RunDrill(World& world) {
  for (const Entry& entry : kDrills) {
    if (entry.drill != world.options().drill || world.options().nodes < kNodesMin) continue;
    world.SetWriteListener(nullptr);
    world.SetDurableListener(nullptr);
    Console console(world, entry.oracle);
    if (!ReplaceDamagedNodes(console)) break;
    console.Note("wait until the cluster is healthy");
    AwaitWhole(console);
    if (console.ok()) entry.run(console);
    return console.violation();
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
