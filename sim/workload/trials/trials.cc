#include "sim/workload/trials/trials.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim {
namespace {

struct ComponentTrial {
  const char* name;
  void (*run)(Random& rng, TrialReport& report);
  const char* oracle;
  const char* workloads;
  uint64_t one_run_in = 1;  // of those with such a workload
};

constexpr ComponentTrial kComponentTrials[] = {
    {"records", &TryRecords, "elements", "elements identities"},
    {"validation", &TryValidation, "elements", "elements identities"},
    {"index-keys", &TryIndexKeys, "searches", "indexes ties search"},
    {"notations", &TryNotations, "elements", "elements identities"},
    {"texts", &TryTexts, "searches", "indexes ties search"},
    {"transactions", &TryTransactions, "searches", "indexes ties search"},
    {"visits", &TryVisits, "phantoms", "visits transactions phantoms rewrites"},
    {"saved-images", &TrySavedImages, "image", "visits transactions phantoms rewrites"},
    {"batch-limits", &TryBatchLimits, "elements", "elements identities"},
    {"key-builds", &TryKeyBuilds, "unique-keys", "indexes ties search"},
    {"repairs", &TryRepairs, "elements", "elements identities"},
    {"endings", &TryRareEndings, "elements", "elements identities"},
    {"memory-budget", &TryMemoryBudget, "statements", "cypher"},
    {"bolt-input", &TryBoltInput, "bolt", "bolt protocol", 2},
    {"bolt-requests", &TryBoltRequests, "bolt", "bolt protocol", 2},
    {"bolt-answers", &TryBoltAnswers, "bolt", "bolt protocol", 2},
};

}  // namespace

MaybeViolation RunTrialsOf(absl::string_view workload, uint64_t seed) {
  for (const ComponentTrial& trial : kComponentTrials) {
    if (!absl::c_linear_search(absl::StrSplit(trial.workloads, ' '), workload)) continue;
    Random rng(StreamSeed(seed, trial.name, 0));
    if (rng.Below(trial.one_run_in) != 0) continue;
    TrialReport report(trial.oracle);
    trial.run(rng, report);
    if (!report.ok()) return report.violation();
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
