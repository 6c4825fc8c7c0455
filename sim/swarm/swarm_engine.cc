#include "sim/swarm/swarm_engine.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/env/random.h"
#include "sim/env/buggify.h"
#include "sim/scenario/fault_atlas.h"
#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {
namespace {

// A damaged engine, on a node of the atlas whose disk stays whole.
void DrawRottenEngine(uint64_t seed, Random& rng, RunOptions* options) {
  const Duration at = Milliseconds(rng, 500, options->duration.milliseconds() - 3'000);
  Random atlas(StreamSeed(seed, "swarm.atlas", 0));
  for (const NodeId victim : FaultAtlas::Draw(atlas, options->nodes)) {
    const bool damaged = std::any_of(options->plan.begin(), options->plan.end(),
                                     [victim](const FaultAction& action) {
                                       return Damages(action) && action.target.node == victim;
                                     });
    if (damaged) continue;
    FaultAction rot = ActionAt(at, FaultKind::kRotEngine);
    rot.target.node = victim;
    options->plan.push_back(std::move(rot));
    return SortPlan(&options->plan);
  }
}

}  // namespace

void DrawEngineFaults(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.engine", 0));
  if (rng.Chance(1, 8)) options->kv.read_error_ppm = static_cast<uint32_t>(rng.Between(1, 40));
  if (rng.Chance(1, 6)) options->kv.stall_ppm = static_cast<uint32_t>(rng.Between(100, 3'000));
  if (rng.Chance(1, 3)) options->kv.stall_max = Milliseconds(rng, 50, 3'000);
  if (rng.Chance(1, 6)) {
    options->disk.short_read_ppm = static_cast<uint32_t>(rng.Between(5'000, 100'000));
  }
  if (rng.Chance(1, 8)) DrawRottenEngine(seed, rng, options);
  if (rng.Chance(1, 5)) {
    options->kv.behind_ppm = static_cast<uint32_t>(rng.Between(500, 10'000));
    options->kv.behind_max = Milliseconds(rng, 20, 3'000);
  }
  if (rng.Chance(1, 6)) options->worker_delay_max = Milliseconds(rng, 10, 200);
}

void DrawApplying(RunOptions* options) {
  constexpr uint32_t kTableKeys[] = {0, 0, 24, 64, 200, 1'500};
  constexpr uint32_t kSamples[] = {0, 1, 1, 3, 16, 16};
  Random rng(StreamSeed(options->seed, "swarm.applying", 0));
  options->knobs.write_back_keys = kTableKeys[rng.Below(std::size(kTableKeys))];
  options->knobs.verdict_sample = kSamples[rng.Below(std::size(kSamples))];
  if (rng.Chance(2, 3)) options->knobs.log_pace_us = 2'000;
  constexpr uint32_t kGatewayLoops[] = {0, 0, 0, 1, 2, 4};
  options->knobs.gateway_loops = kGatewayLoops[rng.Below(std::size(kGatewayLoops))];
}

// Every site is off in most runs, so that each is tried beside few others.
void DrawBuggify(uint64_t seed, RunOptions* options) {
  for (const char* site : BuggifySites()) {
    Random rng(StreamSeed(seed, site, 0));
    if (rng.Chance(1, 4)) options->buggify.push_back(site);
  }
  FitAttemptsToSites(options);
}

void FitAttemptsToSites(RunOptions* options) {
  const auto on = [options](const char* site) {
    return std::count(options->buggify.begin(), options->buggify.end(), site) > 0;
  };
  uint32_t& attempts = options->knobs.commit_attempts_max;
  // A quarter of the answers is lost there: with one attempt for each, a transaction over
  // four shards may commit later than anybody remembers its request.
  if (on("txn.answer_lost")) attempts = std::max(attempts, 2u);
  // What is said of an outcome that nobody knows counts while the client still waits.
  if (on("txn.outcome_unheard")) attempts = std::min(attempts, 3u);
}

}  // namespace graphdb::sim
