// The swarm's crashes during writes of the identity file, its long stalls, its backups and its
// drills.
#include <algorithm>
#include <iterator>

#include "absl/algorithm/container.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_members.h"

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

void DrawHistory(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.history", 0));
  if (options->version < shard::kNewestClusterVersion || !rng.Chance(1, 4)) return;
  DrawBackup(rng, options);
  // Some runs only record the time marks, as every server does.
  if (rng.Chance(1, 5)) options->backup_keep = Duration();
}

// Zones and repair need more than three nodes to have a choice. Some faults depend on the number.
void AddNodesForZones(Random& rng, RunOptions* options) {
  const auto depends = [](const FaultAction& action) {
    return action.forever.has_value() || Damages(action) || action.kind == FaultKind::kUpgrade;
  };
  if (options->mistake != Mistake::kNone || absl::c_any_of(options->plan, depends) ||
      absl::c_any_of(options->forming_plan, depends)) {
    return;
  }
  options->nodes = std::max(options->nodes, static_cast<uint32_t>(rng.Between(4, 5)));
}

void DrawDrill(uint64_t seed, RunOptions* options) {
  constexpr Drill kDrills[] = {Drill::kUsers,   Drill::kMembers,  Drill::kRecover,
                               Drill::kRebuild, Drill::kTransfer, Drill::kStatements};
  Random rng(StreamSeed(seed, "swarm.drill", 0));
  const bool wipes =
      options->epilogue != Epilogue::kNone && options->epilogue != Epilogue::kRestore;
  if (wipes || options->version < shard::kNewestClusterVersion || rng.Chance(2, 3)) return;
  Drill drill = kDrills[rng.Below(std::size(kDrills))];
  constexpr Drill kLaterDrills[] = {Drill::kBackup, Drill::kZones, Drill::kUpgrade,
                                    Drill::kAbandon};
  if (rng.Chance(1, 4)) drill = kLaterDrills[rng.Below(std::size(kLaterDrills))];
  if (drill == Drill::kZones) AddNodesForZones(rng, options);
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
  DrawHistory(seed, options);
  DrawDrill(seed, options);
}

void DrawMistake(Random& rng, RunOptions* options) {
  constexpr Mistake kMistakes[] = {Mistake::kPeers, Mistake::kShards, Mistake::kBootstrap};
  options->warm_up = false;
  options->mistake = kMistakes[rng.Below(std::size(kMistakes))];
  options->founder = static_cast<uint32_t>(1 + rng.Below(options->nodes));
}

void DrawBackup(Random& rng, RunOptions* options) {
  NodeKnobs& knobs = options->knobs;
  knobs.history_seconds = rng.Chance(1, 2) ? 600 : static_cast<uint32_t>(rng.Between(2, 10));
  options->backup_keep =
      rng.Chance(1, 3) ? Duration::Seconds(3600) : Milliseconds(rng, 2'000, 8'000);
  if (rng.Chance(3, 4))
    options->bucket_fault_ppm = static_cast<uint32_t>(rng.Between(10'000, 150'000));
  if (rng.Chance(2, 3)) knobs.backup_part_bytes = uint64_t{1} << rng.Between(8, 14);
  if (rng.Chance(1, 3)) knobs.changes_seconds = 1;
  if (rng.Chance(1, 2)) knobs.feed_buffer_bytes = uint64_t{1} << rng.Between(9, 13);
  if (rng.Chance(1, 2)) knobs.hold_budget_bytes *= 2;  // for FileClient
}

}  // namespace graphdb::sim
