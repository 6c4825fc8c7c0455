#include "sim/swarm/swarm_upgrades.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {
namespace {

// By an operator who is in a hurry, or one who drains first.
void Restart(const Draw& draw, FaultKind kind, NodeId node, Duration at) {
  FaultAction restart = ActionAt(at, kind);
  restart.target.node = node;
  const bool drained = draw.rng.Chance(1, 3);
  const Duration limit = Milliseconds(draw.rng, 100, 2'000);
  if (drained) restart.amount = limit;
  draw.plan->push_back(std::move(restart));
}

}  // namespace

void DrawUpgrades(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.upgrades", 0));
  if (!rng.Chance(kUpgradePercent, 100)) return;
  options->duration = std::max(options->duration, kLongLoad);
  const Draw draw{*options, {}, rng, &options->plan};
  const std::vector<NodeId> order = DrawOrder(draw);
  const int64_t end_ms = options->duration.milliseconds();
  Duration at = Milliseconds(rng, 500, end_ms / 3);
  const bool hasty = rng.Chance(1, 3);
  const bool regretted = rng.Chance(2, 3);
  // Before the cluster can have switched, even where this node is the last one, as it often is.
  const bool at_once = rng.Chance(2, 3);
  const bool last = rng.Chance(1, 2);
  const uint64_t any = rng.Below(order.size());
  const uint64_t regrets = last ? order.size() - 1 : any;
  // One is forgotten until late, or to the end of the faults.
  const bool forgotten = rng.Chance(2, 5);
  const bool one_old = forgotten && !(regretted && last);
  for (size_t i = 0; i < order.size(); ++i) {
    if (one_old && i + 1 == order.size()) {
      const Duration late = Milliseconds(rng, end_ms * 2 / 3, end_ms * 4 / 3);
      if (late < options->duration) Restart(draw, FaultKind::kUpgrade, order[i], late);
      break;
    }
    Restart(draw, FaultKind::kUpgrade, order[i], at);
    if (regretted && i == regrets) {
      // Each program has its time, after the one that a start takes.
      const Duration up = at + options->supervisor_delay;
      const Duration back = up + Milliseconds(rng, 200, at_once ? 1'000 : 4'000);
      const Duration again = back + options->supervisor_delay + Milliseconds(rng, 500, 8'000);
      Restart(draw, FaultKind::kDowngrade, order[i], back);
      Restart(draw, FaultKind::kUpgrade, order[i], again);
    }
    at = at + (hasty ? Milliseconds(rng, 0, 400) : Milliseconds(rng, 1'000, 4'000));
  }
  // It is refused where the cluster has switched by then.
  const bool too_late = rng.Chance(3, 4);
  const Duration late = at + Milliseconds(rng, 500, 8'000);
  const NodeId node = order[rng.Below(order.size())];
  if (too_late) Restart(draw, FaultKind::kDowngrade, node, late);
  // Half of the upgrades start from an earlier version; the others end at the test-only version.
  if (rng.Chance(1, 2)) {
    options->version = static_cast<uint32_t>(
        rng.Between(shard::kFirstClusterVersion, shard::kNewestClusterVersion - 1));
  }
  SortPlan(&options->plan);
}

void DrawQuickUpgrade(Random& rng, RunOptions* options) {
  const std::vector<NodeId> no_victims;
  const Draw draw{*options, no_victims, rng, &options->plan};
  options->supervisor_delay = Milliseconds(rng, 50, 200);
  // Every upgrade raises the version by one, and the later versions change the most.
  const int64_t oldest = rng.Chance(1, 3) ? shard::kFirstClusterVersion
                                          : shard::VersionWith(&shard::Features::temporal_values);
  options->version = static_cast<uint32_t>(rng.Between(oldest, shard::kNewestClusterVersion));
  Duration at;
  for (const NodeId node : DrawOrder(draw)) {
    at = at + Milliseconds(rng, 100, 1'200);
    Restart(draw, FaultKind::kUpgrade, node, at);
    if (!rng.Chance(1, 4)) continue;
    at = at + Milliseconds(rng, 300, 1'200);
    Restart(draw, FaultKind::kDowngrade, node, at);
  }
  // The old program must refuse to start if the cluster has switched by then.
  const NodeId regretted = DrawNode(draw);
  at = at + Milliseconds(rng, 1'500, 3'000);
  if (rng.Chance(1, 2)) Restart(draw, FaultKind::kDowngrade, regretted, at);
}

}  // namespace graphdb::sim
