#include "sim/tool/migrate_command.h"

#include <cstdio>
#include <fstream>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "sim/run/run.h"
#include "sim/tool/campaign.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/report.h"
#include "sim/tool/run_spec.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

using Json = nlohmann::json;
using Counts = std::map<std::string, uint64_t>;

constexpr int kClean = 0, kFailed = 1, kUsage = 2, kUndecided = 3;
constexpr uint64_t kPlansMax = 100'000'000;

struct MigrateArguments {
  uint64_t plans = 0;
  std::string json;
  bool fail_fast = false;
  RunSpec spec;
};

absl::StatusOr<MigrateArguments> Parse(const GivenOptions& args) {
  MigrateArguments parsed;
  const auto take = [&parsed](const std::string& option, const std::string& value) {
    if (option == "--json") parsed.json = value;
    if (option == "--fail-fast") parsed.fail_fast = true;
    const bool good = option != "--plans" || (absl::SimpleAtoi(value, &parsed.plans) &&
                                              parsed.plans >= 1 && parsed.plans <= kPlansMax);
    return good ? absl::OkStatus()
                : Expected(option, value, absl::StrCat("a number from 1 to ", kPlansMax));
  };
  GRAPHDB_ASSIGN_OR_RETURN(GivenOptions of_run,
                           TakeOptions(args, {"--plans", "--json", "--fail-fast"}, take));
  if (parsed.plans == 0) return absl::InvalidArgumentError("migrate requires --plans N");
  of_run.push_back({"--live", ""});
  GRAPHDB_ASSIGN_OR_RETURN(parsed.spec, LoadWholeRun("migrate", of_run, /*statements=*/true));
  return parsed;
}

int Complain(absl::string_view message) {
  std::fprintf(stderr, "graphdb-sim: %s\n", std::string(message).c_str());
  return kUsage;
}

class Report {
 public:
  explicit Report(const RunSpec& spec) : spec_(spec) {}

  // Prints a failure at once. Returns whether the plan passed.
  bool Add(const RunResult& result) {
    totals_.Add(result);
    acknowledged_ += result.clients.acknowledged;
    for (const auto& [kind, count] : result.faults) faults_[kind] += count;
    for (const auto& [probe, count] : result.cover) {
      if (absl::StartsWith(probe, "live.")) ++reached_[probe];
    }
    if (result.verdict == RunResult::Verdict::kOk) return true;
    const std::string replay = ReplayLine(spec_.arguments, result.seed);
    std::printf("seed %llu: %sreplay: %s\n", static_cast<unsigned long long>(result.seed),
                VerdictLine(result).c_str(), replay.c_str());
    std::fflush(stdout);
    failures_.push_back({{"seed", result.seed},
                         {"undecided", result.verdict == RunResult::Verdict::kUndecided},
                         {"oracle", result.oracle},
                         {"message", result.message},
                         {"plan", PlanFields(*spec_.OptionsFor(result.seed).migration)},
                         {"replay", replay}});
    return false;
  }

  std::string Text(double seconds) const {
    return absl::StrCat(totals_.runs(), " plans, ", totals_.failed(), " failed, ",
                        totals_.undecided(), " undecided; ", acknowledged_,
                        " requests acknowledged; ", static_cast<int64_t>(seconds), " s, ",
                        static_cast<int64_t>(CpuSeconds()), " s of CPU\nfaults: ", Joined(faults_),
                        "\nplans that reached: ", Joined(reached_), "\n");
  }

  std::string JsonText(double seconds) const {
    const Json report = {{"commit", spec_.arguments.commit},
                         {"first_seed", spec_.arguments.seed},
                         {"mutant", spec_.arguments.mutant},
                         {"plans", totals_.runs()},
                         {"failed", totals_.failed()},
                         {"undecided", totals_.undecided()},
                         {"requests_acknowledged", acknowledged_},
                         {"seconds", seconds},
                         {"cpu_seconds", CpuSeconds()},
                         {"faults", faults_},
                         {"reached", reached_},
                         {"failures", failures_}};
    return report.dump(2, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace) + "\n";
  }

  int status() const {
    return totals_.failed() > 0 ? kFailed : totals_.undecided() > 0 ? kUndecided : kClean;
  }

 private:
  static std::string Joined(const Counts& counts) {
    return counts.empty() ? "none" : absl::StrJoin(counts, " ", absl::PairFormatter("="));
  }

  const RunSpec& spec_;
  Totals totals_;
  uint64_t acknowledged_ = 0;
  Counts faults_;
  Counts reached_;  // the number of plans for each probe
  Json failures_ = Json::array();
};

}  // namespace

int MigrateMain(const GivenOptions& args, const ProgramFactory& factory) {
  const absl::StatusOr<MigrateArguments> arguments = Parse(args);
  if (!arguments.ok()) return Complain(arguments.status().message());
  const RunSpec& spec = arguments->spec;
  const std::string unwritable(
      Expected("--json", arguments->json, "a file that can be written").message());
  std::ofstream json;
  if (!arguments->json.empty()) json.open(arguments->json);
  if (!json) return Complain(unwritable);
  CampaignOptions campaign;
  campaign.jobs = spec.arguments.jobs;
  for (uint64_t i = 0; i < arguments->plans; ++i) campaign.seeds.push_back(spec.arguments.seed + i);
  const double started = WallSeconds();
  Report report(spec);
  RunCampaign(
      campaign,
      [&](uint64_t seed) {
        const TripwireArmed armed;
        return ExecuteRun(spec.OptionsFor(seed), factory, {});
      },
      [&](const RunResult& result) { return report.Add(result) || !arguments->fail_fast; });
  const double seconds = WallSeconds() - started;
  std::printf("%s", report.Text(seconds).c_str());
  if (json.is_open() && !(json << report.JsonText(seconds)).flush()) return Complain(unwritable);
  return report.status();
}

}  // namespace graphdb::sim
