#include "sim/scenario/combinations.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {

RunOptions WithoutIgnoredOptions(RunOptions options) {
  if (!options.migration) return options;
  const bool loses_writes = absl::c_any_of(
      LivePlanOf(*options.migration).steps,
      [](const LiveStep& step) { return step.action == LiveStep::Action::kLoseCluster; });
  std::erase_if(options.workloads, [loses_writes](const WorkloadSpec& spec) {
    return loses_writes || spec.name.starts_with("pace") || spec.name == "contention" ||
           spec.name == "turns" || spec.name == "examples";
  });
  if (options.migration->hold_bytes != 0 || !shard::Features{options.version}.operations) {
    options.backup_keep = Duration();
  }
  options.drill = Drill::kNone;
  options.epilogue = Epilogue::kNone;
  return options;
}

absl::Status CheckCombination(const RunOptions& options) {
  if (!options.users || shard::Features{options.version}.histories) return absl::OkStatus();
  return absl::InvalidArgumentError("users need version 6 or later");
}

}  // namespace graphdb::sim
