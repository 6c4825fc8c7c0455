#include "sim/procedures/drills/side_cluster.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/shard/cluster_version.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim {

RunOptions SideClusterOptions(const RunOptions& run, const std::string& name) {
  RunOptions options;
  options.name = name;
  options.seed = StreamSeed(run.seed, name, 0);
  options.nodes = 1;
  options.shards = 1 + static_cast<uint32_t>(options.seed % 4);
  options.knobs = run.knobs;
  // An abort then takes many pages, and is often interrupted.
  if (StreamSeed(options.seed, "pages", 0) % 2 == 0) options.knobs.collect_entries_max = 2;
  options.buggify = run.buggify;
  // The trials run jobs of many steps, each of which must report a call that fails.
  for (const char* const site : {"cluster.call_fails", "live.shard_call_fails"}) {
    if (StreamSeed(options.seed, site, 0) % 3 != 0) continue;
    if (!absl::c_linear_search(options.buggify, site)) options.buggify.emplace_back(site);
  }
  options.version = shard::kNewestClusterVersion;  // the graph may have indexes
  return options;
}

bool RunSideTrial(Deployment& deployment, const char* name, const char* oracle,
                  absl::FunctionRef<SideResult()> trial) {
  WorldWatcher* const watcher = std::exchange(ActiveWorldWatcher(), nullptr);
  SideResult result = trial();
  ActiveWorldWatcher() = watcher;
  deployment.stepper(Side::kCluster).Activate(&deployment);
  deployment.outside().loop().FoldIntoTrace(name, result.run.trace_hash);
  if (result.run.verdict != RunResult::Verdict::kOk) {
    result.violation = Violation{
        oracle,
        absl::StrCat("on the ", name, " cluster: ", result.run.oracle, ": ", result.run.message)};
  }
  return deployment.Check(Side::kCluster, result.violation);
}

}  // namespace graphdb::sim
