// The swarm's crashes during writes of the identity file, its long stalls and its drills.
#include <algorithm>
#include <iterator>

#include "sim/world/swarm_draw.h"
#include "sim/world/swarm_members.h"

namespace graphdb::sim {
namespace {

void DrawIdentityCrashes(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.identity", 0));
  // A second founder founds another cluster if it cannot reach the first one.
  if (!rng.Chance(1, 4) || options->mistake == Mistake::kBootstrap) return;
  options->identity_crashes = static_cast<uint32_t>(rng.Between(1, 3));
}

// A node stands still for longer than the timeouts of requests and the life of transactions. The
// added time is a lull, which costs few events.
void DrawLongStall(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.long_stall", 0));
  if (!rng.Chance(1, 12) || options->plan.empty()) return;
  const Draw draw{*options, {}, rng, &options->plan};
  const Duration load = options->duration - std::min(options->lull, options->duration);
  FaultAction stall = ActionAt(Milliseconds(rng, 0, load.milliseconds()), FaultKind::kPause);
  stall.target = DrawTarget(draw);
  stall.amount = Milliseconds(rng, 11'000, 35'000);
  const Duration added = stall.at + stall.amount - options->duration;
  if (added > Duration()) {
    options->duration = options->duration + added;
    options->lull = options->lull + added;
  }
  options->plan.push_back(stall);
  SortPlan(&options->plan);
}

void DrawDrill(uint64_t seed, RunOptions* options) {
  constexpr Drill kDrills[] = {Drill::kUsers,   Drill::kMembers,  Drill::kRecover,
                               Drill::kRebuild, Drill::kTransfer, Drill::kStatements};
  Random rng(StreamSeed(seed, "swarm.drill", 0));
  const bool wipes =
      options->epilogue != Epilogue::kNone && options->epilogue != Epilogue::kRestore;
  if (wipes || options->version < shard::kNewestClusterVersion) return;
  const Drill drill = kDrills[rng.Below(std::size(kDrills))];
  // A page of `shard repair` exceeds lowered limits of transactions.
  if (drill == Drill::kRecover && options->knobs.read_keys_max < NodeKnobs().read_keys_max) return;
  // This drill expects a statement to begin promptly.
  if (drill == Drill::kStatements && options->worker_delay_max > RunOptions().worker_delay_max)
    return;
  options->drill = drill;
}

}  // namespace

void DrawOperations(uint64_t seed, RunOptions* options) {
  DrawIdentityCrashes(seed, options);
  DrawLongStall(seed, options);
  DrawDrill(seed, options);
}

}  // namespace graphdb::sim
