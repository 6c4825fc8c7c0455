// Runs swarm seeds in an instrumented build, with one condition forced or none. make_map.py is its
// only user.
//
// It first prints `NAME SCOPE` for each record of sim/tool/conditions.h, and an empty line. Each
// line of input is `SEED RECORD VALUE CPU_MS_MAX`, in which the record -1 forces nothing. The
// answer is `ORACLE CPU_MS FEATURES SEEN`, with the oracle `ok` if the run has passed.
#include <sys/time.h>

#include <cinttypes>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "sim/explore/reach.h"
#include "sim/swarm/features.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/campaign.h"
#include "sim/tool/conditions.h"
#include "sim/tool/text_file.h"
#include "sim/tripwire/tripwire.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

struct ForcedRun {
  uint64_t seed = 0;
  int record = -1;
  int value = 0;
  int cpu_ms_max = 0;
};

void PrintRecords() {
  std::map<std::string, std::vector<std::string>> scopes;
  for (const ConditionRecord& record : ConditionRecords()) {
    const auto [entry, fresh] = scopes.try_emplace(record.file());
    if (fresh) {
      const auto source = ReadTextFile("source", entry->first, kHistoryBytesMax);
      GRAPHDB_CHECK_OK(source.status());
      entry->second = ScopesOfLines(*source);
    }
    std::printf("%s %s\n", record.name, entry->second.at(record.line() - 1).c_str());
  }
  std::printf("\n");
}

// Runs in a process of its own, which SIGPROF ends at the limit.
RunResult Execute(const ForcedRun& run, const ProgramFactory& factory) {
  RunOptions options = DrawSwarmOptions(run.seed);
  options.seed = run.seed;
  const itimerval limit{{0, 0}, {run.cpu_ms_max / 1'000, run.cpu_ms_max % 1'000 * 1'000}};
  GRAPHDB_CHECK(setitimer(ITIMER_PROF, &limit, nullptr) == 0);
  if (run.record >= 0) {
    ConditionRecord& record = ConditionRecords().at(static_cast<size_t>(run.record));
    record.outcome[0] = record.outcome[1] = static_cast<uint8_t>(run.value);
  }
  SetCostlyChecks(true);
  TripwireArmed armed;
  RunResult result = ExecuteRun(options, factory, {});
  if (run.record < 0) result.attachment = SeenConditions();
  return result;
}

void Answer(const ForcedRun& run, const ProgramFactory& factory) {
  CampaignOptions campaign;
  campaign.seeds = {run.seed};
  RunResult result;
  const double before = CpuSeconds();
  RunCampaign(
      campaign, [&](uint64_t) { return Execute(run, factory); },
      [&](const RunResult& reported) {
        result = reported;
        return true;
      });
  const std::string features = absl::StrJoin(
      FeaturesOfSeed(run.seed), ",",
      [](std::string* out, const Feature* feature) { absl::StrAppend(out, feature->name); });
  std::printf("%s %.0f %s %s\n",
              result.verdict == RunResult::Verdict::kOk ? "ok" : result.oracle.c_str(),
              (CpuSeconds() - before) * 1e3, features.c_str(), result.attachment.c_str());
}

}  // namespace
}  // namespace graphdb::sim

int main() {
  const graphdb::sim::ProgramFactory factory = graphdb::sim::ClusterProgramFactory();
  graphdb::sim::PrintRecords();
  graphdb::sim::ForcedRun run;
  while (std::fflush(stdout) == 0 && std::scanf("%" SCNu64 " %d %d %d", &run.seed, &run.record,
                                                &run.value, &run.cpu_ms_max) == 4) {
    graphdb::sim::Answer(run, factory);
  }
}
