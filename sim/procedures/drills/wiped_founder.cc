#include "sim/procedures/drills/wiped_founder.h"

#include "core/base/cover.h"

namespace graphdb::sim {
namespace {

// As if the founder had a new address, which its peers take some time to resolve.
void DelayAnswers(Deployment& deployment, NodeId founder) {
  World& world = deployment.outside();
  for (uint32_t peer = 0; peer < world.options().nodes; ++peer) {
    if (NodeId(peer) == founder) continue;
    world.fabric().Clog(NodeId(peer), founder, world.now() + Duration::Seconds(2));
  }
}

}  // namespace

bool WipeFounder(Deployment& deployment, bool cut_off) {
  // Longer than a founder asks its peers, and than a restart and the greetings take.
  constexpr Duration kLimit = Duration::Seconds(10);
  World& world = deployment.outside();
  const NodeId founder(world.options().founder - 1);
  if (cut_off) {
    FaultAction partition;
    partition.kind = FaultKind::kPartition;
    partition.groups = {{founder}};
    world.Apply(partition);
    deployment.observer(Side::kCluster).Disown(founder);
  }
  world.Wipe(founder);
  if (!cut_off && deployment.seed() % 2 == 1) DelayAnswers(deployment, founder);
  bool founded = false;
  deployment.WaitFor(kLimit, [&] {
    world.VisitReplicas(founder, [&](const ReplicaView&) { founded = true; });
    return founded || !world.Up(founder);
  });
  if (deployment.ended()) return false;
  if (!cut_off) {
    // Of two nodes, the other one leads nothing alone, so nobody can refuse the founder.
    return (!founded && (world.options().nodes < 3 || !world.Up(founder))) ||
           deployment.Fail("one-cluster",
                           "a wiped founder did not stop to be replaced beside its old cluster");
  }
  if (!founded) return true;
  GRAPHDB_COVER("run.second_founder");
  const uint64_t halts = world.self_halts();
  world.fabric().HealAll();
  const auto stopped = [&] { return world.self_halts() > halts; };
  return deployment.WaitFor(kLimit, stopped) == Deployment::Waited::kMet ||
         deployment.Fail("one-cluster", "a second founder met the first cluster and went on");
}

}  // namespace graphdb::sim
