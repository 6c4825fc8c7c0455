#include "sim/swarm/swarm_members.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "core/env/random.h"
#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {
namespace {

// The operator could not tell whether it is safe to destroy a disk.
bool Interferes(const FaultAction& action) {
  return action.forever.has_value() || Damages(action) || action.kind == FaultKind::kUpgrade ||
         action.kind == FaultKind::kDowngrade;
}

}  // namespace

void DrawReshaping(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.members", 0));
  DrawTransfers(rng, &options->knobs);
  if (!rng.Chance(1, 5) || options->mistake != Mistake::kNone) return;
  if (absl::c_any_of(options->plan, Interferes) ||
      absl::c_any_of(options->forming_plan, Interferes)) {
    return;
  }
  options->reshape_mean = Duration::Milliseconds(rng.Between(200, 2'000));
  if (options->migration.has_value()) return;
  options->epilogue = Epilogue::kNone;
  options->duration = std::max(options->duration, Duration::Seconds(rng.Between(8, 20)));
  options->nodes = std::max(options->nodes, static_cast<uint32_t>(rng.Between(3, 5)));
  if (rng.Chance(1, 2)) options->replication_factor = 3;
  // Some of seven nodes have no vote in the meta group.
  if (options->replication_factor == 3 && Random(StreamSeed(seed, "swarm.seven", 0)).Chance(1, 2)) {
    options->nodes = 7;
  }
  options->reshapes_founder = Random(StreamSeed(seed, "swarm.founder", 0)).Chance(2, 3);
}

void DrawTransfers(Random& rng, NodeKnobs* knobs) {
  knobs->ingests_snapshots = rng.Chance(2, 3);
  knobs->snapshot_window = static_cast<uint32_t>(1 << rng.Below(4));
  if (rng.Chance(1, 8)) knobs->transfer_bytes_per_second = uint64_t{256} << rng.Between(10, 14);
}

void DrawReshaper(Random& rng, RunOptions* options) {
  options->reshape_mean = Duration::Milliseconds(rng.Between(100, 800));
  // A replica can move only if some node lacks it.
  const bool moves = rng.Chance(3, 4);
  const auto nodes = static_cast<uint32_t>(rng.Between(moves ? 4 : 3, 5));
  options->nodes = std::max(options->nodes, nodes);
  if (moves) options->replication_factor = 3;
  if (moves && rng.Chance(1, 6)) options->nodes = 7;
  if (rng.Chance(1, 2)) DrawShortPlan({FaultKind::kTransfer, FaultKind::kCut}, rng, options);
  options->reshapes_founder = rng.Chance(2, 3);
}

}  // namespace graphdb::sim
