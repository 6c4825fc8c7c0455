#include "sim/swarm/swarm.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/env/buggify.h"
#include "sim/scenario/combinations.h"
#include "sim/swarm/features.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_engine.h"
#include "sim/swarm/swarm_members.h"
#include "sim/swarm/threshold_draw.h"

namespace graphdb::sim {
namespace {

using Chosen = std::vector<const Feature*>;

void DrawMachines(const Chosen& features, Random& rng, RunOptions* options) {
  // One node has all the code of statements and transactions, at a third of the cost.
  options->nodes = rng.Chance(1, 6) ? 3 : 1;
  for (const Feature* feature : features) {
    const uint32_t more = feature->nodes_min > 1 && rng.Chance(1, 10) ? 1 + rng.Chance(2, 3) : 0;
    options->nodes = std::max(options->nodes, std::min(feature->nodes_min + more, 5u));
  }
  options->shards = static_cast<uint32_t>(rng.Chance(1, 2) ? 2 : rng.Between(1, 4));
  options->supervisor_delay = Milliseconds(rng, 50, 800);
  options->hop_max = Duration::Microseconds(rng.Between(1, rng.Chance(1, 4) ? 1'000 : 50));
  if (rng.Chance(1, 2)) options->worker_delay_max = Duration::Microseconds(rng.Between(50, 1'000));
  options->disk.sync_latency_max = Duration::Microseconds(rng.Between(100, 4'000));
  options->kv.flush_every_bytes = uint64_t{1} << rng.Between(12, 18);
  DrawSizes(rng, &options->knobs);
  DrawTransfers(rng, &options->knobs);
  if (rng.Chance(2, 3)) DrawTuning(options->seed, options);
  if (rng.Chance(2, 3)) DrawThresholds(rng, options);
  if (rng.Chance(1, 4)) options->knobs.history_seconds = 600;
}

// The cost of a run follows the number of operations, so clients think longer in a longer run.
void DrawWorkloads(const Chosen& features, Random& rng, RunOptions* options) {
  int64_t load_ms = 0;
  int64_t span_ms = 0;
  int64_t clients = 0;
  int64_t operations = 1;
  for (const Feature* feature : features) {
    load_ms = std::max(load_ms, feature->load_ms);
    span_ms = std::max(span_ms, feature->span_ms);
    if (feature->clients == 0) continue;
    const auto count =
        static_cast<uint32_t>(rng.Between(feature->clients, feature->clients * 7 / 4));
    options->workloads.push_back({std::string(feature->name), count});
    clients += count;
    operations = std::max<int64_t>(operations, feature->operations);
  }
  options->duration = Milliseconds(rng, load_ms * 3 / 4, load_ms * 5 / 4);
  if (clients == 0) return;
  options->think_mean =
      Duration::Milliseconds(std::max(load_ms, span_ms)) * clients / (operations * 2);
}

void DrawSites(const Chosen& features, Random& rng, RunOptions* options) {
  const uint64_t of_others = rng.Below(3);
  for (const char* site : BuggifySites()) {
    const auto owns = [site](const Feature* feature) {
      return StartsWithAny(site, feature->sites);
    };
    if (rng.Chance(absl::c_any_of(features, owns) ? 4 : of_others, 10)) {
      options->buggify.emplace_back(site);
    }
  }
}

}  // namespace

RunOptions DrawSwarmOptions(uint64_t seed) {
  Chosen features = FeaturesOfSeed(seed);
  absl::c_sort(features);  // into the order of the table
  Random rng(StreamSeed(seed, "swarm.narrow", 0));
  RunOptions options;
  options.seed = seed;
  options.version = shard::kNewestClusterVersion;
  // A feature without a duration draws the whole run itself.
  if (features.back()->load_ms != 0) {
    options.warm_up = true;
    DrawMachines(features, rng, &options);
    DrawWorkloads(features, rng, &options);
    DrawSites(features, rng, &options);
    options.knobs.checks_statements = Random(StreamSeed(seed, "swarm.checks", 0)).Chance(1, 3);
  }
  for (const Feature* feature : features) {
    Random own(StreamSeed(seed, absl::StrCat("swarm.feature.", feature->name), 0));
    if (feature->draw != nullptr) feature->draw(own, &options);
  }
  if (options.nodes == 1 && options.lull == Duration() && rng.Chance(1, 2)) {
    // A lease or a record that never ends shows only when the clients are silent.
    options.lull = Duration::Seconds(1);
    options.duration = options.duration + options.lull;
  }
  DrawApplying(&options);
  FitAttemptsToSites(&options);
  CompletePlans(&options);
  return WithoutIgnoredOptions(std::move(options));
}

}  // namespace graphdb::sim
