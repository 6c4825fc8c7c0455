#include "sim/procedures/migration/ordinary_steps.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// Above the ids that the databases, the workloads and the migration's clients choose.
constexpr uint64_t kFirstProbeId = 940'000'000;

}  // namespace

void ScenarioFaults::Start() {
  World& cluster = deployment_.world(Side::kCluster);
  const FaultPlan& plan = cluster.options().plan;
  if (plan.empty()) return;
  cluster.Play(plan);
  Duration last;
  for (const FaultAction& action : plan) last = std::max(last, action.at);
  last_at_ = deployment_.now() + last;
  // The operator could otherwise wait in vain for a node that no line restarts.
  deployment_.After(last + Deployment::kLimit / 2, "plan.end", [this] { deployment_.EndFaults(); });
}

bool ScenarioFaults::AwaitLast() {
  if (deployment_.outside().options().plan.empty()) return !deployment_.ended();
  return deployment_.For(std::max(last_at_ - deployment_.now(), Duration()) +
                         Duration::Milliseconds(1));
}

bool ProbeLiveness(Deployment& deployment, uint32_t gateways, InsistentWrite write) {
  const RunOptions& options = deployment.world(deployment.primary()).options();
  const Duration begun = deployment.now();
  Duration& slowest = deployment.stepper(Side::kCluster).result().slowest_ack;
  uint64_t id = kFirstProbeId;
  for (uint32_t gateway = 0; gateway < gateways; ++gateway) {
    for (uint32_t shard = 0; shard < options.shards; ++shard, ++id) {
      while (ShardOf(id, options.shards) != shard) ++id;
      v1::BatchRequest batch;
      AddCreateNode(&batch, id, "Probe");
      if (!write(batch, gateway)) return false;
      slowest = deployment.now() - begun;
      if (slowest <= options.ack_limit) continue;
      return deployment.FailToProgress(
          absl::StrCat("a write to shard ", shard, " through gateway ", gateway + 1,
                       " was not acknowledged within ", DurationText(options.ack_limit),
                       " of the end of the faults"),
          "an acknowledgement within " + DurationText(options.ack_limit),
          "one after " + DurationText(slowest));
    }
  }
  return true;
}

}  // namespace graphdb::sim
