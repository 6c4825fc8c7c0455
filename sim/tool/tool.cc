#include "sim/tool/tool.h"

#include <unistd.h>  // LINT-OK(include): ends a run that can not go on

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/check/history_edn.h"
#include "sim/explain/cause/evidence.h"
#include "sim/explain/page.h"
#include "sim/explain/recording.h"
#include "sim/explain/story.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/tool/arguments.h"
#include "sim/tool/bisect_command.h"
#include "sim/tool/campaign.h"
#include "sim/tool/check_command.h"
#include "sim/tool/command_line.h"
#include "sim/tool/diverge_command.h"
#include "sim/tool/exhaust_command.h"
#include "sim/tool/explore_command.h"
#include "sim/tool/hang_watch.h"
#include "sim/tool/memory_limit.h"
#include "sim/tool/migrate_command.h"
#include "sim/tool/mutants_command.h"
#include "sim/tool/rehearse_command.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/report.h"
#include "sim/tool/run_apart.h"
#include "sim/tool/run_spec.h"
#include "sim/tool/serve_command.h"
#include "sim/tool/shrink_command.h"
#include "sim/tool/test_command.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

enum ExitStatus { kClean = 0, kFailed = 1, kUsage = 2, kUndecided = 3, kNotDeterministic = 4 };

// The hooks of a process that dies take plain functions.
std::string g_replay;  // LINT-OK(mutable-global): of the one run, read when it dies
// Says what is still to be said of it, and gives the exit status.
std::function<int(const RunResult&)> g_conclude;  // LINT-OK(mutable-global): as above

// The context of a failed check: it ends the run as the failure of any oracle does.
[[noreturn]] std::string EndOfCheck() {
  SetCheckContext(nullptr);  // one more that fails on the way just ends the process
  TripwireSafe outside_the_world;
  RunResult result = PresentResult();
  result.verdict = RunResult::Verdict::kViolation;
  result.oracle = "check";
  result.message =
      absl::StrCat("an internal check failed (see standard error) in ", DescribePresentRun());
  const int status = g_conclude(result);
  std::fflush(stdout);
  _exit(status);
}

int Complain(absl::string_view message) {
  std::fprintf(stderr, "graphdb-sim: %s\n", std::string(message).c_str());
  return kUsage;
}

// Of one run: a worker tells its parent.
[[noreturn]] void EndOfMemory() {
  std::printf("verdict: FAILED memory: %s\nreplay: %s\n", MemoryMessage().c_str(),
              g_replay.c_str());
  std::fflush(stdout);
  _exit(kFailed);
}

std::string EscapedBytes(absl::string_view bytes) { return absl::CHexEscape(bytes); }

// For --break-on: rare paths are in no line of the trace.
class ProbeWatch final : public Recorder {
 public:
  // Both outlive it.
  ProbeWatch(const std::string& text, bool* reached) : text_(text), reached_(reached) {}
  void On(const TraceEvent& event) override {
    if (event.kind != TraceEvent::Kind::kProbe || *reached_) return;
    if (!absl::StrContains(event.text, text_)) return;
    *reached_ = true;
    std::printf("%12s %-8s reaches %s\n", FormatTime(event.at).c_str(),
                ActorName(event.actor).c_str(), std::string(event.text).c_str());
  }

 private:
  const std::string& text_;
  bool* const reached_;
};

class Tool {
 public:
  Tool(RunSpec spec, const ProgramFactory& factory, const MessageDescriber& describe)
      : spec_(std::move(spec)),
        arguments_(spec_.arguments),
        factory_(factory),
        describe_(describe) {}

  int Main() {
    g_replay = ReplayLine(arguments_, arguments_.seed);
    if (arguments_.explain) return ExplainOne();
    return arguments_.many ? Many() : One();
  }

 private:
  RunOptions OptionsFor(uint64_t seed) const { return spec_.OptionsFor(seed); }

  RunResult RunOnce(const RunOptions& options, RunTrace trace) const {
    SetCostlyChecks(true);
    TripwireArmed armed;
    return ExecuteRun(options, factory_, std::move(trace));
  }

  // The run as a file. Before it runs: it may die.
  bool Write(const RunOptions& options) const {
    Scenario scenario = spec_.scenario;
    scenario.options = options;
    std::ofstream out(arguments_.write_scenario);
    out << WriteScenario(scenario, absl::StrCat(ReplayProgram(), " run --scenario ",
                                                ShellWord(arguments_.write_scenario)));
    out.close();
    if (out.good()) return true;
    Complain(absl::StrCat("--write-scenario '", arguments_.write_scenario,
                          "': expected a file that can be written"));
    return false;
  }

  // Lines to standard output; `reached` where one has the text of --break-on.
  void Print(RunTrace* trace, bool* reached) const {
    const bool quiet = arguments_.log == LogDetail::kNone;
    if (quiet && arguments_.break_on.empty()) return;
    trace->detail =
        arguments_.log == LogDetail::kFull ? TraceLog::Detail::kFull : TraceLog::Detail::kShort;
    trace->sink = [this, quiet, reached](absl::string_view line) {
      if (!quiet) std::printf("%.*s\n", static_cast<int>(line.size()), line.data());
      const std::string& text = arguments_.break_on;
      if (!text.empty() && absl::StrContains(line, text)) *reached = true;
    };
  }

  // At --until, or once `reached` is set.
  void StopWhere(RunTrace* trace, bool* reached) const {
    if (arguments_.until_event != 0) {
      // Counted here: the second world of a migration has a loop of its own.
      trace->after_event = [this, reached, events = uint64_t{0}](EventLoop&) mutable {
        *reached = ++events >= arguments_.until_event || *reached;
      };
    }
    trace->stop = [this, reached](Duration now) {
      return *reached || (arguments_.until > Duration() && now >= arguments_.until);
    };
  }

  // In this process, for a debugger's sake.
  int One() {
    std::setvbuf(stdout, nullptr, _IOLBF, 0);  // whatever ends the process, the trace is out
    const RunOptions options = OptionsFor(arguments_.seed);
    if (!arguments_.write_scenario.empty() && !Write(options)) return kUsage;
    std::printf("run: %s seed %llu\noptions: %s\n", options.name.c_str(),
                static_cast<unsigned long long>(options.seed), ToText(options).c_str());
    RunTrace trace;
    bool reached = false;
    Print(&trace, &reached);
    ProbeWatch probes(arguments_.break_on, &reached);
    if (!arguments_.break_on.empty()) trace.recorder = &probes;
    StopWhere(&trace, &reached);
    trace.tape = arguments_.tape;
    g_conclude = [&](const RunResult& result) { return Conclude(options, result, reached); };
    SetCheckContext(&EndOfCheck);
    WatchForHangs();
    LimitMemory(kRunMemoryMbMax, &EndOfMemory);
    bool written = true;
    if (!arguments_.history.empty()) {
      trace.history = [&](absl::string_view workload, const History& history) {
        written = WriteHistory(workload, history) && written;
      };
    }
    const RunResult result = RunOnce(options, std::move(trace));
    if (!written) {
      return Complain(absl::StrCat("--history '", arguments_.history,
                                   "': expected a folder that files can be written to"));
    }
    return Conclude(options, result, reached);
  }

  // `reached`: what --break-on waits for.
  int Conclude(const RunOptions& options, const RunResult& result, bool reached) const {
    if (arguments_.tape) {
      RunOptions taped = options;
      taped.tape = result.tape;
      if (!Write(taped)) return kUsage;
    }
    std::printf("%smemory: at most %lld MB\n%s", VerdictLine(result).c_str(),
                static_cast<long long>(PeakMemoryKb() / 1024), StatsLines(result).c_str());
    if (result.oracle == "stopped") return kClean;
    if (!arguments_.break_on.empty() && !reached) {
      std::fprintf(stderr,
                   "graphdb-sim: --break-on '%s': no trace line or probe contained this text\n",
                   arguments_.break_on.c_str());
    }
    const int status = StatusOf(result);
    if (status != kClean) std::printf("replay: %s\n", g_replay.c_str());
    return status;
  }

  bool WriteHistory(absl::string_view workload, const History& history) const {
    History in_time = history;
    std::stable_sort(in_time.begin(), in_time.end(),
                     [](const Op& a, const Op& b) { return a.invoked < b.invoked; });
    std::ofstream out(absl::StrCat(arguments_.history, "/", workload, ".edn"));
    out << WriteEdn(in_time);
    return static_cast<bool>(out.flush());
  }

  // Apart, for the text of a failed check belongs into the story and onto the page.
  int ExplainOne() const {
    const RunOptions options = OptionsFor(arguments_.seed);
    const uint32_t shards = options.migration ? options.migration->shards : options.shards;
    Recording recording(shards);
    RunTrace trace;
    cause::Journal journal(recording);
    trace.recorder = &journal;
    ActiveWorldWatcher() = &journal;
    const Apart apart = RunApart(options, factory_, std::move(trace), [&](const RunResult& result) {
      const Evidence evidence =
          cause::FindEvidence(journal, recording, result, describe_, g_replay);
      const PageTitle title{options.name,  ToText(options), g_replay,
                            options.nodes, shards,          evidence};
      return Notes{Explain(recording, result, describe_, arguments_.lines, evidence),
                   arguments_.html.empty() ? "" : HtmlPage(title, recording, result, describe_)};
    });
    ActiveWorldWatcher() = nullptr;
    const RunResult& result = apart.result;
    const bool told = apart.notes.size() == 2;
    std::printf("%srun: %s seed %llu\n%s", (told ? apart.notes[0] : VerdictLine(result)).c_str(),
                options.name.c_str(), static_cast<unsigned long long>(options.seed),
                StatsLines(result).c_str());
    if (result.verdict != RunResult::Verdict::kOk) std::printf("replay: %s\n", g_replay.c_str());
    if (arguments_.html.empty() || !told) return StatusOf(result);
    std::ofstream out(arguments_.html);
    if (!(out << apart.notes[1]).flush()) {
      return Complain(
          absl::StrCat("--html '", arguments_.html, "': expected a file that can be written"));
    }
    std::printf("page: %s\n", arguments_.html.c_str());
    return StatusOf(result);
  }

  int StatusOf(const RunResult& result) const {
    if (result.verdict == RunResult::Verdict::kUndecided) return kUndecided;
    const bool violated = result.verdict == RunResult::Verdict::kViolation;
    if (violated == spec_.ExpectsViolation()) return kClean;
    if (!violated) std::printf("the scenario expected a violation, but no oracle failed\n");
    return kFailed;
  }

  int Many() {
    CampaignOptions campaign;
    for (uint64_t s = arguments_.first_seed; s <= arguments_.last_seed; ++s) {
      campaign.seeds.push_back(s);
    }
    if (arguments_.reverse) std::reverse(campaign.seeds.begin(), campaign.seeds.end());
    campaign.jobs = arguments_.jobs != 0 ? arguments_.jobs : Cores();
    campaign.seed_timeout_s = arguments_.seed_timeout_s;
    std::map<uint64_t, std::string> expected;
    if (!arguments_.check_hashes.empty() && !ReadHashes(&expected)) return kUsage;
    std::ofstream hashes;
    if (!arguments_.hashes.empty()) {
      hashes.open(arguments_.hashes);
      if (!hashes) {
        return Complain(absl::StrCat("--hashes '", arguments_.hashes,
                                     "': expected a file that can be written"));
      }
    }
    std::printf("seeds %llu..%llu of %s on %u processes\n",
                static_cast<unsigned long long>(arguments_.first_seed),
                static_cast<unsigned long long>(arguments_.last_seed),
                arguments_.live               ? "live migrations"
                : arguments_.scenario.empty() ? "the swarm"
                                              : arguments_.scenario.c_str(),
                campaign.jobs);
    const double started = WallSeconds();
    Totals totals;
    uint64_t differing = 0;
    bool clean = true;
    RunCampaign(
        campaign, [this](uint64_t seed) { return RunOnce(OptionsFor(seed), {}); },
        [&](const RunResult& result) {
          totals.Add(result);
          const std::string hash = TraceHash::HexOf(result.trace_hash);
          if (hashes.is_open()) hashes << result.seed << "," << hash << "\n";
          const auto known = expected.find(result.seed);
          if (known != expected.end() && known->second != hash) {
            ++differing;
            std::printf("seed %llu: NOT deterministic: trace=%s, was %s\n",
                        static_cast<unsigned long long>(result.seed), hash.c_str(),
                        known->second.c_str());
          }
          const bool good = ReportOne(result);
          clean = clean && good;
          return good || !arguments_.fail_fast;
        });
    std::printf("%s",
                totals.Summary(WallSeconds() - started, CpuSeconds(), PeakMemoryKb(), campaign.jobs)
                    .c_str());
    if (hashes.is_open() && !hashes.flush())
      return Complain("cannot write to the --hashes file; it is incomplete");
    if (differing > 0) return kNotDeterministic;
    if (!clean && totals.undecided() > 0 && totals.failed() == 0) return kUndecided;
    return clean ? kClean : kFailed;
  }

  bool ReportOne(const RunResult& result) const {
    const bool violated = result.verdict == RunResult::Verdict::kViolation;
    const bool undecided = result.verdict == RunResult::Verdict::kUndecided;
    if (!undecided && violated == spec_.ExpectsViolation()) return true;
    std::printf("seed %llu: %sreplay: %s\n", static_cast<unsigned long long>(result.seed),
                VerdictLine(result).c_str(), ReplayLine(arguments_, result.seed).c_str());
    std::fflush(stdout);
    return false;
  }

  bool ReadHashes(std::map<uint64_t, std::string>* expected) const {
    std::ifstream in(arguments_.check_hashes);
    std::string line;
    size_t number = 0;
    while (std::getline(in, line)) {
      ++number;
      const size_t comma = line.find(',');
      uint64_t seed = 0;
      if (comma == std::string::npos || line.size() != comma + 17 ||
          !absl::SimpleAtoi(line.substr(0, comma), &seed)) {
        Complain(absl::StrCat(arguments_.check_hashes, ":", number, ": '", line,
                              "': expected a SEED,HASH line, as written by --hashes"));
        return false;
      }
      expected->emplace(seed, line.substr(comma + 1));
    }
    if (number > 0) return true;
    Complain(absl::StrCat("--check-hashes '", arguments_.check_hashes,
                          "': expected a file with SEED,HASH lines"));
    return false;
  }

  const RunSpec spec_;
  const Arguments& arguments_;
  const ProgramFactory& factory_;
  const MessageDescriber& describe_;
};

}  // namespace

int ToolMain(int argc, char** argv, const ProgramFactory& factory, bool statements,
             const MessageDescriber& describe) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine({argv + 1, argv + argc});
  if (!line.ok()) return Complain(line.status().message());
  if (!line->text.empty()) {
    std::printf("%s", line->text.c_str());
    std::fflush(stdout);
    std::fputs(line->note.c_str(), stderr);
    return kClean;
  }
  const MessageDescriber describer = describe ? describe : MessageDescriber(&EscapedBytes);
  const std::string& command = line->command;
  if (command == "test") return TestMain(*line);
  if (command == "rehearse") return RehearseMain(line->options);
  if (command == "explore") return ExploreMain(line->options, factory, statements);
  if (command == "migrate") return MigrateMain(line->options, factory);
  if (command == "diverge") return DivergeMain(*line, factory, statements, describer);
  if (command == "bisect") return BisectMain(line->options, factory, statements);
  if (command == "shrink") return ShrinkMain(line->options, factory, statements);
  if (command == "mutants") return MutantsMain(line->options, factory, statements);
  if (command == "exhaust") return ExhaustMain(line->options);
  if (command == "serve") return ServeMain(line->options);
  if (command == "check") return CheckMain(line->options);
  absl::StatusOr<Arguments> arguments = ParseArguments(command, line->options);
  if (!arguments.ok()) return Complain(arguments.status().message());
  absl::StatusOr<RunSpec> spec = LoadRunSpec(*std::move(arguments), statements);
  if (!spec.ok()) return Complain(spec.status().message());
  return Tool(*std::move(spec), factory, describer).Main();
}

}  // namespace graphdb::sim
