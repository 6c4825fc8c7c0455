#include "sim/scenario/combinations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {
namespace {

// A cluster of fewer nodes cannot do without one.
constexpr uint32_t kNodesForRepairs = 3;
constexpr uint32_t kNodesForOutage = 5;

// Removes the options that have no effect, and remembers the first. A removal may leave another
// option without effect, so the order of the rules matters.
class OptionSieve {
 public:
  explicit OptionSieve(RunOptions options) : options_(std::move(options)) {
    if (options_.migration) {
      SiftPlan();
      SiftClients();
      SiftFaults();
    }
    SiftProcedures();
  }

  RunOptions& options() { return options_; }
  const std::optional<IgnoredOption>& first() const { return first_; }

 private:
  void SiftPlan();
  void SiftClients();
  void SiftFaults();
  void SiftProcedures();

  void Note(bool removed, absl::string_view directive, absl::string_view reason) {
    if (removed && !first_) first_ = {directive, reason};
  }
  template <typename T>
  void ResetIf(bool ignored, T* option, absl::string_view directive, absl::string_view reason) {
    if (ignored) Note(!(std::exchange(*option, T()) == T()), directive, reason);
  }
  bool Plans(LiveStep::Action action) const {
    return absl::c_any_of(live_.steps,
                          [action](const LiveStep& step) { return step.action == action; });
  }
  bool LosesCluster() const { return Plans(LiveStep::Action::kLoseCluster); }
  uint32_t ClusterNodes() const {
    return options_.migration ? live_.cluster_nodes : options_.nodes;
  }

  RunOptions options_;
  LivePlan live_ = LivePlanOf(options_.migration.value_or(MigrationPlan()));
  std::optional<IgnoredOption> first_;
};

void OptionSieve::SiftPlan() {
  MigrationPlan& plan = *options_.migration;
  ResetIf(plan.transfer != MigrationPlan::Transfer::kLive, &live_.steps, "migration",
          "only a live migration has steps; add transfer=live");
  if (ClusterNodes() < kNodesForRepairs || LosesCluster() || options_.reshape_mean != Duration()) {
    const auto replaces = [](const LiveStep& step) {
      return step.action == LiveStep::Action::kReplace;
    };
    Note(std::erase_if(live_.steps, replaces) != 0, "migration",
         "the step replace needs a cluster of three nodes, without lose-cluster or `reshape`");
  }
  if (first_) plan.live = LivePlanText(live_);
  ResetIf(plan.hold_bytes != 0, &options_.backup_keep, "backup",
          "the migration's hold_bytes would end the backup's hold; remove one of the two");
}

void OptionSieve::SiftClients() {
  ResetIf(LosesCluster(), &options_.workloads, "workload",
          "the step lose-cluster loses acknowledged writes; remove one of the two");
  const auto needs_calm = [](const WorkloadSpec& spec) {
    return spec.name == "contention" || spec.name == "turns" || spec.name == "examples";
  };
  Note(std::erase_if(options_.workloads, needs_calm) != 0, "workload",
       "contention, turns and examples allow no refused request, so they cannot cross a migration");
  for (uint32_t* const rate : {&options_.clients.lost_ppm, &options_.clients.late_ppm}) {
    ResetIf(true, rate, "clients",
            "a migration takes lost= and late= from its own lost_percent and late_percent");
  }
  ResetIf(true, &options_.lull, "lull", "the clients of a migration do not rest; remove the line");
}

void OptionSieve::SiftFaults() {
  ResetIf(true, &options_.forming_plan, "forming",
          "a migration forms its cluster itself; use `at`, or the migration's field forming");
  const bool fits =
      options_.nodes <= ClusterNodes() && options_.shards <= options_.migration->shards;
  ResetIf(!fits, &options_.plan, "at",
          "faults strike the migration's cluster; lower `nodes` and `shards` to its size");
  ResetIf(LosesCluster(), &options_.plan, "at",
          "the step lose-cluster ends all faults; remove one of the two");
  const auto lasts = [](const FaultAction& action) { return action.forever || Damages(action); };
  Note(std::erase_if(options_.plan, lasts) != 0, "at",
       "a migration needs all nodes in the end; use a temporary fault, or the step replace");
}

void OptionSieve::SiftProcedures() {
  using Action = LiveStep::Action;
  const bool whole = ClusterNodes() >= kNodesForRepairs && !LosesCluster();
  static constexpr char kNeedsNodes[] =
      "it needs a cluster of at least three nodes that is not lost";
  ResetIf(!whole, &options_.reshape_mean, "reshape", kNeedsNodes);
  ResetIf(options_.reshape_mean == Duration(), &options_.reshapes_founder, "reshape-founder",
          "only the operator of `reshape` replaces the founder; add that line");
  ResetIf(!whole, &options_.drill, "drill", kNeedsNodes);
  const bool has_spare = ClusterNodes() >= kNodesForOutage && options_.shards > 1;
  ResetIf(options_.drill == Drill::kOutage && !has_spare, &options_.drill, "drill",
          "outage needs a cluster of at least five nodes and two shards");
  const bool aborts =
      live_.end_abort || Plans(Action::kAbort) || Plans(Action::kReuse) || LosesCluster();
  static constexpr char kNeedsCluster[] =
      "it follows the migration, which must therefore not be aborted";
  ResetIf(aborts && !RunsDuringMigration(options_.drill), &options_.drill, "drill", kNeedsCluster);
  ResetIf(aborts, &options_.epilogue, "epilogue", kNeedsCluster);
  ResetIf(options_.backup_keep == Duration() && live_.backup == 0, &options_.bucket_fault_ppm,
          "bucket-faults", "no backup runs while the faults last; add a line `backup`");
}

}  // namespace

std::optional<IgnoredOption> FindIgnoredOption(const RunOptions& options) {
  return OptionSieve(options).first();
}

RunOptions WithoutIgnoredOptions(RunOptions options) {
  return std::move(OptionSieve(std::move(options)).options());
}

bool RunsDuringMigration(Drill drill) {
  constexpr Drill kLater[] = {Drill::kUsers,   Drill::kBackup, Drill::kAbandon,
                              Drill::kRecover, Drill::kScrub,  Drill::kBackground};
  return !absl::c_linear_search(kLater, drill);
}

absl::Status CheckCombination(const RunOptions& options) {
  if (!options.users || shard::Features{options.version}.histories) return absl::OkStatus();
  return absl::InvalidArgumentError("users need version 6 or later");
}

}  // namespace graphdb::sim
