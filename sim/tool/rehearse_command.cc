#include "sim/tool/rehearse_command.h"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "sim/env/trace_hash.h"
#include "sim/rehearse/rehearsal.h"
#include "sim/rehearse/report.h"
#include "sim/rehearse/shrink_case.h"
#include "sim/tool/arguments.h"
#include "sim/tool/campaign.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/user_files/user_files.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace rehearse {
namespace {

constexpr uint32_t kDefaultSampleElements = 5'000;
constexpr uint32_t kSampleElementsMax = 100'000;
constexpr uint32_t kDefaultShrinkSeconds = 30;
constexpr uint32_t kShrinkSecondsLimit = 86'400;
constexpr uint64_t kFailuresPrintedMax = 3;

struct RehearseArguments {
  Arguments common;  // the options that `run` has too
  Case run;
  std::string statements;
  std::string invariants;
  std::string snapshot;
  std::string bundle;
  std::vector<std::string> configs;
  std::string junit;
  uint32_t sample = kDefaultSampleElements;
  uint32_t shrink_seconds = kDefaultShrinkSeconds;
};

absl::Status TakeRehearseOption(const std::string& option, const std::string& value,
                                RehearseArguments* out) {
  const auto number = [&](uint32_t low, uint32_t high, uint32_t* field) {
    if (absl::SimpleAtoi(value, field) && *field >= low && *field <= high) return absl::OkStatus();
    return Expected(option, value, absl::StrCat("a number from ", low, " to ", high));
  };
  const auto selection = [&](uint32_t high, Selection* field) {
    if (ParseSelection(value, high, field)) return absl::OkStatus();
    return Expected(option, value,
                    absl::StrCat("all, none or numbers from 1 to ", high, " such as 2,5-7"));
  };
  if (option == "--sample") return number(1, kSampleElementsMax, &out->sample);
  if (option == "--shrink") return number(0, kShrinkSecondsLimit, &out->shrink_seconds);
  if (option == "--faults") return selection(kFaultsMax, &out->run.faults);
  if (option == "--requests") return selection(kRequestsMax, &out->run.requests);
  if (option == "--change") {
    const auto name = absl::c_find(kChangeNames, value);
    out->run.change = static_cast<Change>(name - kChangeNames);
    if (name != std::end(kChangeNames)) return absl::OkStatus();
    return Expected(option, value, "one of " + absl::StrJoin(kChangeNames, ", "));
  }
  if (value.empty()) return Expected(option, value, "the name of a file");
  std::string& path = option == "--statements"   ? out->statements
                      : option == "--invariants" ? out->invariants
                      : option == "--snapshot"   ? out->snapshot
                      : option == "--bundle"     ? out->bundle
                      : option == "--junit"      ? out->junit
                                                 : out->configs.emplace_back();
  if (std::exchange(path, value).empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(option + " may be given only once");
}

GivenOptions InputFilesOf(const RehearseArguments& arguments) {
  GivenOptions files = {{"--statements", arguments.statements},
                        {"--invariants", arguments.invariants},
                        {"--snapshot", arguments.snapshot},
                        {"--bundle", arguments.bundle}};
  for (const std::string& path : arguments.configs) files.push_back({"--config", path});
  std::erase_if(files, [](const GivenOption& file) { return file.value.empty(); });
  return files;
}

absl::StatusOr<RehearseArguments> ParseRehearseArguments(const GivenOptions& args) {
  RehearseArguments out;
  const std::set<std::string> own = {"--change", "--statements", "--invariants", "--snapshot",
                                     "--config", "--junit",      "--sample",     "--shrink",
                                     "--faults", "--requests",   "--bundle"};
  const auto take = [&out](const std::string& option, const std::string& value) {
    return TakeRehearseOption(option, value, &out);
  };
  GRAPHDB_ASSIGN_OR_RETURN(GivenOptions others, TakeOptions(args, own, take));
  others.insert(others.begin(), {{"--swarm", ""}, {"--log", "none"}});
  const auto is_seed = [](const GivenOption& given) {
    return given.name.starts_with("--seed") && given.name != "--seed-timeout";
  };
  if (!out.bundle.empty() && absl::c_none_of(args, is_seed)) others.push_back({"--seeds", "1..10"});
  GRAPHDB_ASSIGN_OR_RETURN(out.common, ParseArguments("run", others));
  Arguments& common = out.common;
  const bool has_change =
      absl::c_any_of(args, [](auto& given) { return given.name == "--change"; });
  if (out.bundle.empty() &&
      (!has_change || out.statements.empty() || !(common.many || common.seed_given))) {
    return absl::InvalidArgumentError(
        "rehearse requires --change, --statements and --seeds, or --bundle; see "
        "'graphdb-sim rehearse --help'");
  }
  if (common.many && common.log != LogDetail::kNone) {
    return absl::InvalidArgumentError("--log requires a single --seed");
  }
  for (const GivenOption& file : InputFilesOf(out)) {
    std::error_code missing;
    if (!std::filesystem::equivalent(file.value, out.junit, missing)) continue;
    return Expected("--junit", out.junit, "a file other than that of " + file.name);
  }
  if (!common.many) common.first_seed = common.last_seed = common.seed;
  common.commit = CommitOr(common.commit);
  out.run.mutant = common.mutant;
  GRAPHDB_RETURN_IF_ERROR(CheckCommit(common));
  return out;
}

void PrintEscaped(absl::string_view text) {
  std::fputs(Printable(text).c_str(), stdout);
  std::fflush(stdout);
}

std::string FailureText(const RunResult& result) {
  return absl::StrCat(result.verdict == RunResult::Verdict::kViolation ? "FAILED " : "undecided ",
                      result.oracle, ": ", result.message, "\n");
}

class RehearseCommand {
 public:
  explicit RehearseCommand(RehearseArguments arguments) : arguments_(std::move(arguments)) {}

  // An error means bad usage or bad input.
  absl::StatusOr<int> Main() {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string head, Load());
    // This finds a bad path early, and an interrupted rehearsal leaves no outdated report.
    GRAPHDB_RETURN_IF_ERROR(WriteJunit(""));
    PrintEscaped(head);
    ClientReport clients(system_);
    GRAPHDB_RETURN_IF_ERROR(RunSeeds(&clients));
    PrintEscaped(clients.Text());
    if (first_failure_ && common_.many && arguments_.shrink_seconds > 0) ShrinkFirstFailure();
    PrintEscaped(absl::StrCat("runs: ", cases_.size() - failed_ - undecided_, " passed, ", failed_,
                              " failed, ", undecided_, " undecided\n"));
    GRAPHDB_RETURN_IF_ERROR(
        WriteJunit(JunitXml(arguments_.run.change, cases_, head + clients.Text())));
    return failed_ > 0 ? 1 : undecided_ > 0 ? 3 : 0;
  }

 private:
  // Returns the head of the report.
  absl::StatusOr<std::string> Load() {
    GRAPHDB_ASSIGN_OR_RETURN(system_.statements,
                             arguments_.statements.empty()
                                 ? DefaultStatements()
                                 : ReadScript(arguments_.statements, ScriptKind::kStatements));
    if (!arguments_.invariants.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(system_.invariants,
                               ReadScript(arguments_.invariants, ScriptKind::kInvariants));
    }
    GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> notes,
                             ReadConfigs(arguments_.configs, arguments_.run.change, &system_));
    if (!arguments_.bundle.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> more,
                               ReadBundle(arguments_.bundle, arguments_.run.change, &system_));
      notes.insert(notes.end(), more.begin(), more.end());
    }
    if (!arguments_.snapshot.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(system_.graph, ReadSnapshot(arguments_.snapshot, arguments_.sample));
    }
    std::string head = DescribeSystem(system_, arguments_.run.change);
    for (const std::string& note : notes) absl::StrAppend(&head, note, "\n");
    return head;
  }

  absl::Status WriteJunit(const std::string& xml) const {
    if (arguments_.junit.empty()) return absl::OkStatus();
    std::ofstream file(arguments_.junit);
    if ((file << Printable(xml)).flush()) return absl::OkStatus();
    return Expected("--junit", arguments_.junit, "a file that can be written");
  }

  // Runs `run` with every seed from its own through `last_seed`.
  void RunInWorkers(Case run, uint64_t last_seed,
                    const std::function<bool(const RunResult&)>& report) const {
    CampaignOptions campaign;
    for (uint64_t i = 0; i <= last_seed - run.seed; ++i) campaign.seeds.push_back(run.seed + i);
    campaign.jobs = common_.jobs != 0 ? common_.jobs : Cores();
    campaign.seed_timeout_s = common_.seed_timeout_s;
    const auto in_worker = [&](uint64_t seed) {
      RunTrace trace;
      if (common_.log != LogDetail::kNone) {
        const bool full = common_.log == LogDetail::kFull;
        trace.detail = full ? TraceLog::Detail::kFull : TraceLog::Detail::kShort;
        trace.sink = [](absl::string_view line) { PrintEscaped(absl::StrCat(line, "\n")); };
      }
      run.seed = seed;
      TripwireArmed armed;
      return Rehearse(system_, run, std::move(trace));
    };
    RunCampaign(campaign, in_worker, report);
  }

  absl::Status RunSeeds(ClientReport* clients) {
    absl::Status input;
    Case run = arguments_.run;
    run.seed = common_.first_seed;
    RunInWorkers(run, common_.last_seed, [&](const RunResult& result) {
      if (result.oracle == "input") {
        const bool sampled = system_.graph && !system_.graph->complete();
        input = absl::InvalidArgumentError(
            absl::StrCat(result.message,
                         sampled ? "\nThe graph is only a sample; --sample sets its size." : ""));
        return false;
      }
      const Timeline timeline = DecodeTimeline(result.attachment);
      clients->Add(result.seed, timeline);
      if (!common_.many) {
        PrintEscaped(absl::StrCat(DescribeTimeline(timeline), "events=", result.events,
                                  " trace=", TraceHash::HexOf(result.trace_hash), "\n"));
      }
      run.seed = result.seed;
      AddVerdict(run, result);
      return !(common_.fail_fast && failed_ > 0);
    });
    return input;
  }

  void AddVerdict(const Case& run, const RunResult& result) {
    TestCase& test = cases_.emplace_back();
    test.name = absl::StrCat("seed ", run.seed);
    if (result.verdict == RunResult::Verdict::kOk) return;
    const bool failed = result.verdict == RunResult::Verdict::kViolation;
    test.status = failed ? TestCase::Status::kFailed : TestCase::Status::kUndecided;
    test.oracle = result.oracle;
    test.details = FailureText(result) + ReplayLineOf(run);
    if (failed && !first_failure_) first_failure_ = {run, result};
    const bool in_full = ++(failed ? failed_ : undecided_) <= kFailuresPrintedMax;
    const size_t shown = in_full ? test.details.size() : test.details.find('\n') + 1;
    PrintEscaped(absl::StrCat(test.name, ": ", test.details.substr(0, shown)));
  }

  void ShrinkFirstFailure() {
    const uint64_t seed = first_failure_->run.seed;
    PrintEscaped(
        absl::StrCat("shrinking seed ", seed, " for up to ", arguments_.shrink_seconds, " s\n"));
    const double end = WallSeconds() + arguments_.shrink_seconds;
    const Failure small = ShrinkCase(*first_failure_, [&](const Case& run) {
      std::optional<RunResult> outcome;
      if (WallSeconds() > end) return outcome;
      RunInWorkers(run, seed, [&outcome](const RunResult& result) {
        outcome = result;
        return true;
      });
      return outcome;
    });
    const Timeline timeline = DecodeTimeline(small.result.attachment);
    const std::string text = absl::StrCat(
        "shrunk case", timeline.empty() ? "" : " with " + DescribeSize(timeline),
        small.run.change == arguments_.run.change ? "" : "; it fails without the change too",
        WallSeconds() > end ? "; a longer --shrink may reduce it further" : "", ":\n",
        DescribeTimeline(timeline), FailureText(small.result), ReplayLineOf(small.run));
    PrintEscaped(text);
    cases_[seed - common_.first_seed].details += text;
  }

  std::string ReplayLineOf(const Case& run) const {
    std::string line =
        absl::StrCat("replay: ", ReplayProgram(), " rehearse --change ", ChangeName(run.change));
    for (const auto& [option, path] : InputFilesOf(arguments_)) {
      // If the shrinker has removed a migration, the source's config must not become the cluster's.
      const bool dropped =
          run.change != arguments_.run.change && IsMigration(arguments_.run.change);
      if (dropped && path == system_.source.file) continue;
      absl::StrAppend(&line, " ", option, " ", ShellWord(path));
    }
    if (arguments_.sample != kDefaultSampleElements)
      absl::StrAppend(&line, " --sample ", arguments_.sample);
    absl::StrAppend(&line, " --seed ", run.seed);
    if (run.faults) absl::StrAppend(&line, " --faults ", SelectionText(run.faults));
    if (run.requests) absl::StrAppend(&line, " --requests ", SelectionText(run.requests));
    if (!run.mutant.empty()) absl::StrAppend(&line, " --mutate ", run.mutant);
    return absl::StrCat(line, ReplayCommitOption(common_.commit), "\n");
  }

  const RehearseArguments arguments_;
  const Arguments& common_ = arguments_.common;
  System system_;
  std::vector<TestCase> cases_;  // by seed
  uint64_t failed_ = 0;
  uint64_t undecided_ = 0;
  std::optional<Failure> first_failure_;
};

absl::StatusOr<int> ParseAndRehearse(const GivenOptions& args) {
  GRAPHDB_ASSIGN_OR_RETURN(RehearseArguments arguments, ParseRehearseArguments(args));
  return RehearseCommand(std::move(arguments)).Main();
}

}  // namespace
}  // namespace rehearse

int RehearseMain(const GivenOptions& args) {
  const absl::StatusOr<int> status = rehearse::ParseAndRehearse(args);
  if (status.ok()) return *status;
  std::fprintf(stderr, "graphdb-sim: %s\n", rehearse::Printable(status.status().message()).c_str());
  return 2;
}

}  // namespace graphdb::sim
