#include "sim/procedures/live/live_migration.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "sim/client/users.h"
#include "sim/env/mutants_on.h"
#include "sim/procedures/drills/proxy_trial.h"
#include "sim/procedures/live/deferred_steps.h"
#include "sim/procedures/live/inspections.h"
#include "sim/procedures/live/live_ending.h"
#include "sim/procedures/live/operator_tasks.h"
#include "sim/procedures/live/stray_proxy.h"
#include "sim/procedures/live/switch_backups.h"
#include "sim/procedures/live/trials/trials.h"
#include "sim/procedures/migration/ordinary_steps.h"
#include "sim/scenario/combinations.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

constexpr Duration kSyncLimit = Duration::Seconds(3);
// Before a command, so that transactions are under way when it takes effect.
constexpr Duration kRunUp = Duration::Milliseconds(15);

void PerformStep(const LiveStep& step, LiveParts& parts, DeferredSteps& deferred) {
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

class LiveMigration final : public Activity {
 public:
  LiveMigration(Deployment& deployment, Application& application, Backups& backups, Activity* drill,
                MigrationResult& result)
      : deployment_(deployment),
        backups_(backups),
        drill_(RunsDuringMigration(options_.drill) && options_.drill != Drill::kNone ? drill
                                                                                     : nullptr),
        result_(result),
        parts_(deployment, application) {
    if (drill != nullptr) parts_.history.AllowOtherClients();
  }

  bool SetUp() override {
    if (!deployment_.Form() || !AddUsers(deployment_, Side::kSource) ||
        !AddUsers(deployment_, Side::kCluster)) {
      return false;
    }
    parts_.proxies.StartAll();
    parts_.application.driver().ConnectTo(Gateways(parts_.network, parts_.proxies.hosts()));
    return parts_.clients.SetUp() && CreateData() && both_backups_.Start();
  }

  void Start() override {
    if (parts_.plan.stray_proxy != 0) stray_.Start();
    if (parts_.migration.hold_bytes != 0) parts_.watch.AllowExceededBudget();
    if (parts_.migration.lease_ms != 0) parts_.watch.AllowExpiredBase();
    if (parts_.plan.feed != 0 || backups_.wanted()) parts_.watch.AllowFeed();
    deployment_.SayPhase(DescribePhase(parts_.watch.state()));
    parts_.clients.Start();
    parts_.schema.Start();
    parts_.feed.Start();
    parts_.reshaper.Start();
    faults_.Start();
    parts_.clients.Hurry();
  }

  bool Perform() override {
    deployment_.For(Duration::Milliseconds(parts_.migration.load_ms));
    for (const LiveStep& step : parts_.plan.steps) {
      if (deployment_.ended() || parts_.terminals.cluster_lost()) break;
      if (step.action == Action::kReuse) break;  // EndMigration performs it
      if (PrimaryIsFinal()) backups_.StartOn(deployment_.primary());
      if (step.action == Action::kCutover || step.action == Action::kRollback) {
        both_backups_.BeforeSwitch();
      }
      PerformStep(step, parts_, deferred_);
    }
    result_.steps_not_reached = deferred_.waiting();
    return faults_.AwaitLast() && deployment_.Until("the faults to end", [this] {
      return deployment_.now() >= deferred_.faults_until();
    });
  }

  bool Finish() override {
    parts_.proxies.StartAll();
    if (!parts_.reshaper.Finish() || !ProbeProxies() || !EndMigration(parts_, drill_) ||
        !both_backups_.Finish()) {
      return false;
    }
    if (parts_.application.empty() && !backups_.wanted()) return true;
    backups_.StartOn(deployment_.primary());
    parts_.application.Start();
    return deployment_.For(deployment_.outside().options().duration);
  }

  bool Check() override { return CheckMigration(parts_) && parts_.feed.Check(); }

  bool Conclude() override {
    constexpr int kProxyTrials = 4;
    const std::map<std::string, uint64_t> before = CoverCounts();
    Random rng(StreamSeed(deployment_.seed(), "migration.trials", 0));
    const bool passed = deployment_.Check(Side::kCluster, TryProxies(kProxyTrials, rng)) &&
                        deployment_.Check(Side::kCluster, jobs::TryJobs(rng));
    probes_of_trials_ = CoverCounts();
    for (const auto& [probe, count] : before) probes_of_trials_[probe] -= count;
    return passed;
  }

  void Collect(RunResult* result) override {
    // The probes say what the migration itself has reached.
    for (const auto& [probe, count] : probes_of_trials_) {
      if ((result->cover[probe] -= count) == 0) result->cover.erase(probe);
    }
    result->AddClients(parts_.clients.counters());
    result->faults.insert(deferred_.counts().begin(), deferred_.counts().end());
    result->faults.insert(parts_.network.fault_counts().begin(),
                          parts_.network.fault_counts().end());
  }

 private:
  // Every write of a set-up has to be acknowledged. After a lost message, the answer may rightly be
  // that its outcome is no longer known.
  bool CreateData() {
    parts_.network.SetReliable(true);
    const bool created = parts_.application.CreateData();
    parts_.network.SetReliable(false);
    return created;
  }

  // Without the cluster, the source may stay fenced until the operator steps in.
  bool ProbeProxies() {
    const auto write = [this](const v1::BatchRequest& batch, uint32_t proxy) {
      return parts_.clients.Require(batch, /*write=*/true, {Host::Kind::kProxy, proxy});
    };
    return parts_.terminals.cluster_lost() ||
           ProbeLiveness(deployment_, parts_.plan.proxies, write);
  }

  bool Plans(Action action) const {
    return absl::c_any_of(parts_.plan.steps,
                          [action](const LiveStep& step) { return step.action == action; });
  }

  // Whether the primary keeps its role and its holds. A follower is not backed up.
  bool PrimaryIsFinal() const {
    if (Plans(Action::kRelease) || Plans(Action::kLoseCluster) || parts_.watch.RolesAreChanging()) {
      return false;
    }
    if (parts_.plan.abandon_percent != 0) return false;  // the opposite command may be a switch
    if (Plans(Action::kMisuse)) return false;  // a command may take effect in the next state
    if (drill_ != nullptr) return false;       // the operator may cut over and roll back for it
    const bool aborts = parts_.plan.end_abort || Plans(Action::kReuse);
    return deployment_.primary() == Side::kSource ? aborts && !Plans(Action::kCutover)
                                                  : !aborts && !Plans(Action::kRollback);
  }

  Deployment& deployment_;
  const RunOptions& options_ = deployment_.outside().options();
  Backups& backups_;
  Activity* const drill_;  // null unless a drill runs before the migration ends
  MigrationResult& result_;
  LiveParts parts_;
  DeferredSteps deferred_{parts_};
  ScenarioFaults faults_{deployment_};
  StrayProxy stray_{deployment_, parts_.network};
  SwitchBackups both_backups_{deployment_, parts_.terminals, parts_.watch, parts_.history};
  std::map<std::string, uint64_t> probes_of_trials_;
};

}  // namespace

std::unique_ptr<Activity> MakeLiveMigration(Deployment& deployment, Application& application,
                                            Backups& backups, Activity* drill,
                                            MigrationResult& result) {
  return std::make_unique<LiveMigration>(deployment, application, backups, drill, result);
}

}  // namespace graphdb::sim
