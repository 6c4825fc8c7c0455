#include "sim/tool/shrink_run.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/tool/campaign.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/stop_signal.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

constexpr char kCheckBegins[] = "CHECK failed: ";

// Of the time limit, for the last passes.
constexpr double kReserveShare = 0.2;

// Runs candidates in worker processes.
class ProcessJudge final : public ShrinkJudge {
 public:
  ProcessJudge(const ShrinkLimits& limits, uint64_t first_seed, const ProgramFactory& factory)
      : limits_(limits), factory_(factory), first_seed_(first_seed), started_(WallSeconds()) {}

  std::optional<Found> FirstFailing(const std::vector<RunOptions>& candidates,
                                    uint32_t fresh_seeds) override {
    std::vector<RunOptions> attempts = candidates;
    for (uint32_t fresh = 1; fresh <= fresh_seeds; ++fresh) {
      for (const RunOptions& candidate : candidates) {
        attempts.push_back(candidate);
        attempts.back().seed = first_seed_ + fresh;
      }
    }
    std::optional<Found> found;
    Each(attempts, /*moments=*/false, [&](size_t attempt, const RunResult& result) {
      const bool fails = result.verdict == RunResult::Verdict::kViolation;
      const std::string signature = fails ? SignatureOf(result.oracle, result.message) : "";
      if (signature.empty() || (!signature_.empty() && signature != signature_)) return !TimeIsUp();
      signature_ = signature;
      oracle_ = result.oracle;
      message_ = result.message;
      found.emplace();
      found->candidate = attempt % candidates.size();
      found->state = StateOf(attempts[attempt], result);
      return false;
    });
    return found;
  }

  std::vector<FaultMoment> Moments(const RunOptions& options) override {
    std::vector<FaultMoment> moments;
    Each({options}, /*moments=*/true, [&](size_t, const RunResult& result) {
      moments = result.moments;
      return false;
    });
    return moments;
  }

  bool TimeIsUp() const override {
    if (StopAsked()) return true;
    return limits_.seconds != 0 && seconds() > limits_.seconds * (1 - reserve_share_);
  }
  void ReleaseReserve() override { reserve_share_ = 0; }

  double seconds() const { return WallSeconds() - started_; }
  uint64_t runs() const { return runs_; }
  const std::string& oracle() const { return oracle_; }
  const std::string& message() const { return message_; }

 private:
  void Each(const std::vector<RunOptions>& attempts, bool moments,
            const std::function<bool(size_t, const RunResult&)>& report) {
    CampaignOptions campaign;
    for (size_t i = 0; i < attempts.size(); ++i) campaign.seeds.push_back(i);
    campaign.jobs = static_cast<uint32_t>(std::min<size_t>(limits_.jobs, campaign.seeds.size()));
    campaign.seed_timeout_s = kShrinkRunSecondsMax;
    size_t reported = 0;
    RunCampaign(
        campaign,
        [&](uint64_t attempt) {
          RunTrace trace;
          trace.tape = true;
          trace.moments = moments;
          SetCostlyChecks(true);
          TripwireArmed armed;
          return ExecuteRun(attempts[attempt], factory_, std::move(trace));
        },
        [&](const RunResult& result) {
          ++runs_;
          return report(reported++, result);
        });
  }

  static ShrinkState StateOf(const RunOptions& options, const RunResult& result) {
    ShrinkState state;
    state.options = options;
    state.events = result.events;
    state.operations = result.operations;
    for (const ClientOperations& only : options.operations) {
      if (only.client >= state.operations.size()) continue;
      uint64_t& count = state.operations[only.client];
      const auto end = std::lower_bound(only.numbers.begin(), only.numbers.end(), count);
      count = static_cast<uint64_t>(end - only.numbers.begin());
    }
    // Who died without a word recorded nothing.
    if (result.events != 0) state.tape = result.tape;
    return state;
  }

  const ShrinkLimits& limits_;
  const ProgramFactory& factory_;
  const uint64_t first_seed_;
  const double started_;
  double reserve_share_ = kReserveShare;
  uint64_t runs_ = 0;
  std::string signature_;
  std::string oracle_;
  std::string message_;
};

std::string FirstLine(absl::string_view text) {
  return std::string(text.substr(0, std::min<size_t>(text.find('\n'), 200)));
}

void TellStep(const ProcessJudge& judge, const ShrinkState& state, const char* pass) {
  std::fprintf(stderr,
               "shrink: %4.0f s, %5llu runs: %s; %llu faults, %llu recorded choices, "
               "%llu operations, %s\n",
               judge.seconds(), static_cast<unsigned long long>(judge.runs()), pass,
               static_cast<unsigned long long>(state.planned_count()),
               static_cast<unsigned long long>(state.exception_count()),
               static_cast<unsigned long long>(state.operation_count()),
               DurationText(state.options.duration).c_str());
}

}  // namespace

std::string SignatureOf(const std::string& oracle, const std::string& message) {
  const size_t begin = message.find(kCheckBegins);
  if (oracle != "check" || begin == std::string::npos) return oracle;
  const size_t place = message.find(" at ", begin);
  const size_t end = message.find(": ", place);
  return absl::StrCat("check ", message.substr(begin, end - begin));
}

std::optional<Shrunk> ShrinkRun(const RunOptions& options, const ShrinkLimits& limits,
                                const ProgramFactory& factory, bool tell) {
  ProcessJudge judge(limits, options.seed, factory);
  Shrinker shrinker(judge, [&judge, tell](const ShrinkState& state, const char* pass) {
    if (tell) TellStep(judge, state, pass);
  });
  std::optional<ShrinkState> smallest = shrinker.Run(options);
  if (!smallest) return std::nullopt;
  Shrunk shrunk;
  shrunk.first = shrinker.first();
  shrunk.smallest = *std::move(smallest);
  shrunk.oracle = judge.oracle();
  shrunk.message = judge.message();
  shrunk.seconds = judge.seconds();
  shrunk.runs = judge.runs();
  return shrunk;
}

std::string ShrunkFile(const Shrunk& shrunk, std::string found, std::string name,
                       std::string file) {
  Scenario scenario;
  scenario.options = shrunk.smallest.options;
  scenario.mutant = std::exchange(scenario.options.mutant, "");
  scenario.oracle = shrunk.oracle;
  scenario.found = std::move(found);
  scenario.about = absl::StrCat("shrunk: ", FirstLine(shrunk.message));
  if (name.empty()) {
    name = absl::StrReplaceAll(
        absl::StrCat(scenario.mutant.empty() ? "found" : scenario.mutant, "_", shrunk.oracle),
        {{".", "_"}, {"-", "_"}});
  }
  scenario.options.name = name;
  if (file.empty()) file = absl::StrCat(name, ".txt");
  const std::string mutate =
      scenario.mutant.empty() ? "" : absl::StrCat(" --mutate=", scenario.mutant);
  return WriteScenario(scenario, absl::StrCat(ReplayProgram(), " run --scenario ", ShellWord(file),
                                              " --seed ", scenario.options.seed, mutate));
}

}  // namespace graphdb::sim
