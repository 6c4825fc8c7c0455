#include "sim/run/run.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "sim/client/operator.h"
#include "sim/client/users.h"
#include "sim/env/mutants_on.h"
#include "sim/oracles/result_watch.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/reshaper.h"
#include "sim/procedures/live/live_migration.h"
#include "sim/procedures/standard/standard_migration.h"
#include "sim/run/cluster_life.h"
#include "sim/run/liveness.h"
#include "sim/run/migration_run.h"
#include "sim/scenario/combinations.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

std::optional<Deployment::Setup> SourceOf(const RunOptions& options) {
  if (!options.migration) return std::nullopt;
  return Deployment::Setup{OptionsOfSide(options, Side::kSource), nullptr};
}

class Run {
 public:
  Run(const RunOptions& options, const ProgramFactory& factory, RunTrace trace)
      : deployment_(options.seed, SourceOf(options),
                    {options.migration ? OptionsOfSide(options, Side::kCluster) : options, factory},
                    std::move(trace)) {
    deployment_.SetCollector([this](RunResult* result) { Collect(result); });
    for (const Side side : deployment_.sides()) {
      if (options.users) deployment_.world(side).LogIn(kAdminUser);
    }
    if (!options.migration) {
      procedures_.push_back(std::make_unique<ClusterLife>(deployment_, application_));
      procedures_.push_back(std::make_unique<Reshaper>(deployment_));
      if (deployment_.forms_cluster()) procedures_.push_back(MakeDrill(deployment_, factory));
      procedures_.push_back(std::make_unique<LivenessCheck>(deployment_, application_.driver()));
    } else {
      AddMigration(options, factory);
    }
    for (const auto& procedure : procedures_) activities_.push_back(procedure.get());
    activities_.insert(activities_.end(), {&application_, &backups_});
  }

  MigrationResult Execute() {
    const bool passed = Phases();
    result_.run = deployment_.SoFar();
    GRAPHDB_CHECK(passed || deployment_.ended() || !result_.run.unrecoverable.empty())
        << "a step failed without a verdict";
    auto& report = deployment_.trace().history;
    for (const Driver::Assignment& assignment : application_.driver().assignments()) {
      const History* const history = assignment.workload->history();
      if (report && history != nullptr) report(assignment.workload->name(), *history);
    }
    return std::move(result_);
  }

 private:
  // A migration changes the members and probes for liveness itself, because the time for both
  // depends on its steps.
  void AddMigration(const RunOptions& options, const ProgramFactory& factory) {
    std::unique_ptr<Activity> drill;
    if (options.drill != Drill::kNone || options.epilogue != Epilogue::kNone) {
      drill = MakeDrill(deployment_, factory);
    }
    procedures_.push_back(
        options.migration->transfer == MigrationPlan::Transfer::kLive
            ? MakeLiveMigration(deployment_, application_, backups_, drill.get(), result_)
            : MakeStandardMigration(deployment_, application_, backups_, result_));
    if (drill) procedures_.push_back(std::move(drill));
  }

  bool Phases() {
    if (!All(&Activity::SetUp)) return false;
    for (Activity* activity : activities_) activity->Start();
    if (!All(&Activity::Perform)) return false;
    deployment_.EndFaults();
    const auto locked = [this](Side side) { return CheckLoginIsRequired(deployment_, side); };
    const auto read_rightly = [this](Side side) {
      return deployment_.Check(side, ResultWatch::VerdictOn(deployment_.world(side)));
    };
    return All(&Activity::Finish) && All(&Activity::Check) &&
           absl::c_all_of(deployment_.sides(), locked) && All(&Activity::Conclude) &&
           absl::c_all_of(deployment_.sides(), read_rightly);
  }

  bool All(bool (Activity::*phase)()) {
    return absl::c_all_of(activities_, [phase](Activity* one) { return (one->*phase)(); });
  }

  void Collect(RunResult* result) {
    result->clients = application_.driver().counters();
    result->operations = application_.driver().operation_counts();
    for (Activity* activity : activities_) activity->Collect(result);
    result->conflicts = result->clients.conflicts;
    const auto retried = result->cover.find("txn.conflict_retried");
    if (retried != result->cover.end()) result->conflicts += retried->second;
  }

  MigrationResult result_;
  Deployment deployment_;
  Application application_{deployment_};
  Backups backups_{deployment_};
  std::vector<std::unique_ptr<Activity>> procedures_;
  std::vector<Activity*> activities_;
};

MigrationResult Direct(const RunOptions& options, const ProgramFactory& factory, RunTrace trace) {
  GRAPHDB_CHECK_OK(CheckCombination(options));
  ResetCoverCounts();  // they decide which paths are rare
  SetCostlyChecks(true);
  const RunOptions effective = WithoutIgnoredOptions(options);
  MigrationResult result = Run(effective, factory, std::move(trace)).Execute();
  SetCostlyChecks(false);
  return result;
}

}  // namespace

RunResult ExecuteRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace) {
  SetActiveMutant(options.mutant);
  RunResult result = Direct(options, factory, std::move(trace)).run;
  SetActiveMutant("");
  return result;
}

MigrationResult RunMigration(const RunOptions& options, RunTrace trace) {
  return Direct(options, ClusterProgramFactory(), std::move(trace));
}

}  // namespace graphdb::sim
