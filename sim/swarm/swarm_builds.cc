// Draws the runs in which indexes and constraints are built in many small parts.
#include <utility>

#include "core/shard/cluster_version.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_upgrades.h"

namespace graphdb::sim {
namespace {

void DrawTinyBuildParts(Random& rng, RunOptions* options) {
  auto& thresholds = options->knobs.thresholds;
  thresholds["build-first-versions"] = 1;
  thresholds["build-part-versions"] = static_cast<uint64_t>(rng.Between(3, 12));
  thresholds["constraint-page-elements"] = static_cast<uint64_t>(rng.Between(2, 6));
  thresholds["constraint-mark-pages"] = 1;
  // They follow from the sizes above, so that a seed's other draws stay the same.
  thresholds["build-part-factor"] = 1 + thresholds["build-part-versions"] / 10;
  thresholds["build-pause-steps"] = 1;
  thresholds["key-piece-keys"] = 1 + thresholds["build-part-versions"] % 3;
  thresholds["key-run-bytes"] = 26 * (thresholds["constraint-page-elements"] - 1);
  thresholds["direct-keys"] = 1;
}

}  // namespace

void DrawBuilds(Random& rng, RunOptions* options) {
  DrawTinyBuildParts(rng, options);
  if (rng.Chance(2, 3)) {
    constexpr FaultKind kKinds[] = {FaultKind::kCrash, FaultKind::kCrash, FaultKind::kTransfer};
    DrawShortPlan(absl::MakeConstSpan(kKinds, options->nodes > 1 ? 3 : 2), rng, options);
  }
  if (rng.Chance(1, 2)) return;
  FaultAction full = ActionAt(rng.UniformDuration(options->duration / 2), FaultKind::kFullDisk);
  full.target.node = NodeId(static_cast<uint32_t>(rng.Below(options->nodes)));
  full.amount = Milliseconds(rng, 200, 1'500);
  options->plan.push_back(std::move(full));
}

// A build that has begun with batches continues in parts, or one in parts continues by one sort.
void DrawBuildsInUpgrade(Random& rng, RunOptions* options) {
  DrawTinyBuildParts(rng, options);
  options->knobs.count_step_entries = static_cast<uint32_t>(rng.Between(1, 4));
  DrawQuickUpgrade(rng, options);
  const bool from_parts = options->knobs.count_step_entries % 2 == 0;
  options->version = shard::VersionWith(from_parts ? &shard::Features::whole_builds
                                                   : &shard::Features::sorted_builds) -
                     1;
}

}  // namespace graphdb::sim
