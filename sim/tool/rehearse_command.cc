#include "sim/tool/rehearse_command.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/moment.h"
#include "sim/env/trace_hash.h"
#include "sim/rehearse/junit.h"
#include "sim/rehearse/recorded_workload.h"
#include "sim/rehearse/rehearsal.h"
#include "sim/rehearse/report.h"
#include "sim/rehearse/shrink_case.h"
#include "sim/tool/campaign.h"
#include "sim/tool/rehearse_arguments.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/serving.h"
#include "sim/tool/user_files/user_files.h"
#include "sim/tool/user_output.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace rehearse {
namespace {

constexpr uint32_t kDefaultSampleElements = 5'000;
// Up to this size, the whole graph replaces a default sample on which the setup fails.
constexpr uint64_t kFallbackElementsMax = 100'000;
// All replicas and oracles together take less for a node or relationship with a few properties.
constexpr uint64_t kElementsPerMegabyte = 20;
constexpr uint64_t kFailuresPrintedMax = 3;

// A snapshot does not say when it was taken, but nothing in it was written after its file.
int64_t TimeOfFile(const std::string& path) {
  struct stat file{};
  if (stat(path.c_str(), &file) != 0) return kDefaultClockUnixMs;
  return std::max(kDefaultClockUnixMs, (int64_t{file.st_mtime} + 1) * 1000);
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
    GRAPHDB_RETURN_IF_ERROR(Load());
    GRAPHDB_RETURN_IF_ERROR(WriteJunit(arguments_.junit, ""));
    ClientReport clients(system_);
    absl::Status status = RunSeeds(&clients);
    if (!status.ok() && MayTakeWholeGraph()) {
      arguments_.sample = kWholeGraph;
      GRAPHDB_RETURN_IF_ERROR(Load());
      status = RunSeeds(&clients);
    }
    GRAPHDB_RETURN_IF_ERROR(status);
    const std::string gaps = failed_ + undecided_ > 0 && !clients.HasTested() ? "" : clients.Gaps();
    PrintEscaped(gaps + std::exchange(unprinted_, {}) + clients.Text());
    if (first_failure_ && common_.many && arguments_.shrink_seconds > 0) ShrinkFirstFailure();
    PrintEscaped(absl::StrCat("runs: ", cases_.size() - failed_ - undecided_, " passed, ", failed_,
                              " failed, ", undecided_, " undecided\n"));
    if (const std::string all = gaps + InvariantGaps(system_); arguments_.strict && !all.empty()) {
      PrintEscaped("FAILED strict: a statement or an invariant has tested nothing\n");
      cases_.push_back({"strict", TestCase::Status::kFailed, "untested", all});
      ++failed_;
    }
    const std::string suite = absl::StrCat("rehearse.", ChangeName(arguments_.run.change));
    GRAPHDB_RETURN_IF_ERROR(
        WriteJunit(arguments_.junit, JunitXml(suite, cases_, gaps + head_ + clients.Text())));
    return failed_ > 0 ? 1 : undecided_ > 0 ? 3 : 0;
  }

 private:
  // An invariant that adds values up cannot hold on a sample.
  bool MayTakeWholeGraph() const {
    return cases_.empty() && !arguments_.sample && system_.graph && !system_.graph->complete() &&
           system_.graph->file_nodes + system_.graph->file_relationships <= kFallbackElementsMax;
  }

  // Returns lines for the head of the report.
  absl::StatusOr<std::string> LoadStatements() {
    if (arguments_.recording.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(system_.statements,
                               arguments_.statements.empty()
                                   ? DefaultStatements()
                                   : ReadScript(arguments_.statements, ScriptKind::kStatements));
      return "";
    }
    GRAPHDB_ASSIGN_OR_RETURN(const ServeRecording recording,
                             ReadRecording("--recording", arguments_.recording));
    const Duration length = recording.inputs.empty() ? Duration() : recording.inputs.back().at;
    system_.clock_unix_ms = recording.settings.clock_unix_ms + length.milliseconds();
    GRAPHDB_ASSIGN_OR_RETURN(const std::string line,
                             TakeRecording(recording, arguments_.recording, &system_));
    return line + "\n";
  }

  absl::Status Load() {
    system_ = System();
    system_.client = arguments_.client;
    GRAPHDB_ASSIGN_OR_RETURN(const std::string workload, LoadStatements());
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
      GRAPHDB_ASSIGN_OR_RETURN(
          system_.graph,
          ReadSnapshot(arguments_.snapshot, arguments_.sample.value_or(kDefaultSampleElements)));
      system_.clock_unix_ms = std::max(system_.clock_unix_ms, TimeOfFile(arguments_.snapshot));
    }
    system_.clock_unix_ms = arguments_.clock_unix_ms.value_or(system_.clock_unix_ms);
    head_ = InvariantGaps(system_) + DescribeSystem(system_, arguments_.run.change) + workload;
    for (const std::string& note : notes) absl::StrAppend(&head_, note, "\n");
    unprinted_ = head_;
    return absl::OkStatus();
  }

  // Runs `run` with every seed from its own through `last_seed`.
  void RunInWorkers(Case run, uint64_t last_seed,
                    const std::function<bool(const RunResult&)>& report) const {
    CampaignOptions campaign;
    for (uint64_t i = 0; i <= last_seed - run.seed; ++i) campaign.seeds.push_back(run.seed + i);
    campaign.jobs = common_.jobs != 0 ? common_.jobs : Cores();
    campaign.seed_timeout_s = common_.seed_timeout_s;
    if (system_.graph.has_value()) {
      campaign.memory_mb += static_cast<uint32_t>(
          (system_.graph->nodes + system_.graph->relationships) / kElementsPerMegabyte);
    }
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
        input = absl::InvalidArgumentError(absl::StrCat(
            result.message,
            sampled ? "\nThe graph is only a sample; --sample all takes all of it." : ""));
        return false;
      }
      const Timeline timeline = DecodeTimeline(result.attachment);
      clients->Add(result.seed, timeline);
      if (!common_.many) {
        absl::StrAppend(&unprinted_, DescribeTimeline(timeline), "events=", result.events,
                        " trace=", TraceHash::HexOf(result.trace_hash), "\n");
      }
      run.seed = result.seed;
      AddVerdict(run, result);
      if (clients->HasTested() || failed_ > 0) PrintEscaped(std::exchange(unprinted_, {}));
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
    absl::StrAppend(&unprinted_, test.name, ": ", test.details.substr(0, shown));
  }

  void ShrinkFirstFailure() {
    const uint64_t seed = first_failure_->run.seed;
    PrintEscaped(absl::StrCat("shrinking seed ", seed, " for up to ", arguments_.shrink_seconds,
                              " s of CPU time\n"));
    const double end = CpuSeconds() + arguments_.shrink_seconds;
    const Failure small = ShrinkCase(*first_failure_, [&](const Case& run) {
      std::optional<RunResult> outcome;
      if (CpuSeconds() > end) return outcome;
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
        CpuSeconds() > end ? "; a longer --shrink may reduce it further" : "", ":\n",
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
    if (const std::optional<uint32_t> sample = arguments_.sample) {
      absl::StrAppend(&line, " --sample ", sample == kWholeGraph ? "all" : absl::StrCat(*sample));
    }
    if (system_.client == ClientKind::kBolt) line += " --client bolt";
    if (system_.graph || arguments_.clock_unix_ms)
      line += " --clock " + cluster::MomentTimeText(system_.clock_unix_ms);
    absl::StrAppend(&line, " --seed ", run.seed);
    if (run.faults) absl::StrAppend(&line, " --faults ", SelectionText(run.faults));
    if (run.requests) absl::StrAppend(&line, " --requests ", SelectionText(run.requests));
    if (!run.mutant.empty()) absl::StrAppend(&line, " --mutate ", run.mutant);
    return absl::StrCat(line, ReplayCommitOption(common_.commit), "\n");
  }

  RehearseArguments arguments_;
  const Arguments& common_ = arguments_.common;
  System system_;
  std::string head_;       // of the report
  std::string unprinted_;  // It is held back while the report may have to begin with a warning.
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
  PrintProblem(status.status().message());
  return 2;
}

}  // namespace graphdb::sim
