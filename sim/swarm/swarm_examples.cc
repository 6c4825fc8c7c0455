#include "sim/swarm/swarm_examples.h"

#include "core/env/random.h"

namespace graphdb::sim {
namespace {

// These runs are evenly spaced, so that a short search cannot miss them.
constexpr uint64_t kOneRunIn = 30;

}  // namespace

bool DrawExamplesRun(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.examples_only", 0));
  if (seed % kOneRunIn != kOneRunIn / 3) return false;
  options->nodes = rng.Chance(3, 4) ? 1 : 3;
  options->shards = static_cast<uint32_t>(rng.Between(1, 3));
  options->duration = Duration::Seconds(15);
  options->think_mean = Duration::Microseconds(100);
  options->worker_delay_max = Duration::Microseconds(200);
  options->workloads.push_back({"examples", 1u});
  NodeKnobs& knobs = options->knobs;
  if (rng.Chance(1, 2)) knobs.batch_rows = static_cast<uint32_t>(rng.Between(1, 5));
  if (rng.Chance(1, 2)) knobs.rows_per_response = static_cast<uint32_t>(rng.Between(1, 4));
  if (rng.Chance(1, 3)) knobs.inline_expression_work = rng.Below(5);
  if (rng.Chance(1, 3)) knobs.plans_kept = static_cast<uint32_t>(rng.Below(3));
  return true;
}

void DrawExampleClients(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.examples", 0));
  // The cases store temporal values, and assume the usual limits of a transaction.
  const bool suits = options->version == shard::kNewestClusterVersion &&
                     options->knobs.write_keys_max == NodeKnobs().write_keys_max;
  if (suits && rng.Chance(1, 8)) options->workloads.push_back({"examples", 2u});
}

}  // namespace graphdb::sim
