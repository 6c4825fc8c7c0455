#include "sim/scenario/combinations.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {

absl::Status CheckCombination(const RunOptions& options) {
  const bool migrates = options.migration.has_value();
  const MigrationPlan plan = options.migration.value_or(MigrationPlan());
  const bool loses = absl::c_any_of(LivePlanOf(plan).steps, [](const LiveStep& step) {
    return step.action == LiveStep::Action::kLoseCluster;
  });
  const bool needs_calm = absl::c_any_of(options.workloads, [](const WorkloadSpec& spec) {
    return spec.name.starts_with("pace") || spec.name == "contention" || spec.name == "examples";
  });
  const std::pair<bool, const char*> rules[] = {
      {loses && !options.workloads.empty(),
       "a workload cannot run with the step lose-cluster, which loses acknowledged writes"},
      {migrates && needs_calm,
       "the workloads pace, pace-handover, contention and examples cannot run with a migration, "
       "which delays or refuses requests"},
      {options.backup_keep != Duration() && plan.hold_bytes != 0,
       "backup cannot run with hold_bytes, which ends the backup's hold"},
      {migrates && (options.drill != Drill::kNone || options.epilogue != Epilogue::kNone),
       "a drill or an epilogue cannot run with a migration; use two scenarios"},
      {options.users && options.version < shard::kHistoryClusterVersion,
       "users need version 6 or later"},
  };
  for (const auto& [broken, message] : rules) {
    if (broken) return absl::InvalidArgumentError(message);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::sim
