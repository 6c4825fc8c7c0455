#include "sim/procedures/live/live_run.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "sim/procedures/live/deferred_steps.h"
#include "sim/procedures/live/inspections.h"
#include "sim/procedures/live/live_ending.h"
#include "sim/procedures/live/operator_tasks.h"
#include "sim/procedures/live/stray_proxy.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

constexpr Duration kSyncLimit = Duration::Seconds(3);
// Before a command, so that transactions are under way when it takes effect.
constexpr Duration kRunUp = Duration::Milliseconds(15);

bool Form(LiveParts& parts) {
  const bool formed = parts.deployment.Form();
  parts.proxies.StartAll();
  return formed && parts.clients.SetUp();
}

void Perform(const LiveStep& step, LiveParts& parts, DeferredSteps& deferred) {
  if (step.is_fault() || step.after != 0 || step.at_ms != 0) return deferred.Add(step);
  switch (step.action) {
    case Action::kWait:
      parts.deployment.For(Duration::Milliseconds(step.for_ms));
      return;
    case Action::kSync:
      AwaitSync(parts, kSyncLimit);
      return;
    case Action::kVerify:
      parts.clients.Hurry();
      Verify(parts);
      return;
    case Action::kImport:
      return ImportSnapshot(parts);
    case Action::kRelease:
      return ReleaseHolds(parts);
    case Action::kOccupy:
      return StartOnOccupiedCluster(parts);
    case Action::kMisuse:
      MisuseCommands(parts);
      return;
    case Action::kDamage:
      return DamageFollower(parts, step.number);
    default:
      parts.clients.Hurry();
      if (parts.deployment.For(kRunUp)) parts.terminals.Command(step);
  }
}

// Returns the number of steps that were still waiting at the end.
size_t PlaySteps(LiveParts& parts, DeferredSteps& deferred) {
  if (parts.migration.hold_bytes != 0) parts.watch.AllowExceededBudget();
  if (parts.migration.lease_ms != 0) parts.watch.AllowExpiredBase();
  parts.deployment.SayPhase(DescribePhase(parts.watch.state()));
  parts.clients.Start();
  parts.schema.Start();
  // The members of a cluster that is gone cannot be changed.
  const auto loses = [](const LiveStep& step) { return step.action == Action::kLoseCluster; };
  if (absl::c_none_of(parts.plan.steps, loses)) parts.reshaper.Start();
  parts.clients.Hurry();
  parts.deployment.For(Duration::Milliseconds(parts.migration.load_ms));
  for (const LiveStep& step : parts.plan.steps) {
    if (parts.deployment.ended() || parts.terminals.cluster_lost()) break;
    if (step.action == Action::kReuse) break;  // EndMigration performs it
    Perform(step, parts, deferred);
  }
  const size_t not_reached = deferred.waiting();
  parts.deployment.Until("the faults to end",
                         [&] { return parts.deployment.now() >= deferred.faults_until(); });
  return not_reached;
}

}  // namespace

LiveResult RunLiveMigration(const RunOptions& source, const RunOptions& cluster, RunTrace trace) {
  LiveParts parts(source, cluster, std::move(trace));
  DeferredSteps deferred(parts);
  StrayProxy stray(parts.deployment, parts.network);
  const bool formed = Form(parts);
  if (formed && parts.plan.stray_proxy != 0) stray.Start();
  const size_t not_reached = formed ? PlaySteps(parts, deferred) : 0;
  if (!parts.deployment.ended()) {
    parts.deployment.EndFaults();
    parts.proxies.StartAll();
    const bool passed = parts.reshaper.Finish() && EndMigration(parts);
    GRAPHDB_CHECK(passed != parts.deployment.ended()) << "a step failed without a verdict";
  }
  RunResult result = parts.deployment.SoFar();
  result.clients = parts.clients.counters();
  result.operations = {result.clients.requests};
  result.faults.insert(deferred.counts().begin(), deferred.counts().end());
  result.faults.insert(parts.network.fault_counts().begin(), parts.network.fault_counts().end());
  return {std::move(result), not_reached};
}

}  // namespace graphdb::sim
