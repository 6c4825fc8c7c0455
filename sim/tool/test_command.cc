#include "sim/tool/test_command.h"

#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/stop_signal.h"
#include "sim/tool/test_report.h"
#include "sim/tool/test_run.h"
#include "sim/tool/user_files/user_files.h"
#include "sim/tool/user_output.h"
#include "sim/trial/early_reads.h"
#include "sim/trial/kinds.h"
#include "sim/trial/remedies.h"
#include "sim/trial/retry_check.h"
#include "sim/trial/split_writes.h"
#include "sim/trial/unknown_outcome.h"

namespace graphdb::sim {
namespace {

using trial::Findings;

constexpr uint32_t kFirstRunSeconds = 600;
// A run with a fault may take this much longer than three runs without, for a driver's retries.
constexpr uint32_t kRetrySeconds = 45;
constexpr uint64_t kTestSnapshotElementsMax = 100'000;
// Further runs that must repeat a finding that could be chance.
constexpr int kConfirmations = 2;

void AddFindings(const Findings& more, Findings* all) {
  all->insert(all->end(), more.begin(), more.end());
}

bool HasFailure(const Findings& findings) {
  return absl::c_any_of(findings, [](const trial::Finding& one) { return one.fails; });
}

std::vector<const trial::Observed*> HitsOf(const TestRun& run, bool requested) {
  std::vector<const trial::Observed*> hits;
  for (const trial::Observed& one : run.observed) {
    if (one.sent->fault && one.sent->fault_was_requested == requested) hits.push_back(&one);
  }
  return hits;
}

// `reference` may be null if the faults were requested.
Findings JudgeRun(const TestRun& run, const TestRun* reference, bool requested,
                  const TestArguments& arguments) {
  Findings findings;
  trial::Finding failure{
      true, "command", "the command " + run.failure + " before it met a fault", "",
      "The test may be flaky, or may depend on files that an earlier run has left."};
  trial::Circumstances given{nullptr, run.completed(), arguments.ignored_properties};
  if (reference != nullptr) {
    given.reference = &reference->observed;
    given.reference_history = reference->history.get();
  }
  for (const trial::Observed* const hit : HitsOf(run, requested)) {
    const trial::Reaction reaction = JudgeReaction(run.observed, *hit, given, *run.history);
    AddFindings(reaction.findings, &findings);
    failure = {true, "command", "the command " + run.failure, reaction.attempts,
               trial::FailedCommandRemedy(*hit->sent, reaction.was_retried)};
    if (reaction.left_unknown && !requested && !run.timed_out && !run.completed()) {
      failure = JudgeUnknownOutcome(run.observed, *hit, given, *run.history);
      failure.title.insert(0, "the command " + run.failure);
    }
  }
  if (HasFailure(findings)) failure.details = failure.remedy = "";
  if (failure.fails) failure.details += run.output;
  AddFindings(run.findings, &findings);
  if (!run.completed()) findings.push_back(failure);
  return findings;
}

class TestCommand {
 public:
  TestCommand(TestRunner runner, TestReport& report)
      : runner_(std::move(runner)), report_(report) {}

  // An error means that the application could not be judged.
  absl::Status Main() {
    GRAPHDB_ASSIGN_OR_RETURN(const bool may_go_on, Learn());
    for (const trial::Kind& kind : kinds_) {
      if (may_go_on && IsSelected(kind)) GRAPHDB_RETURN_IF_ERROR(AimAt(kind));
    }
    ListSpared();
    report_.Print(report_.Summary());
    const auto was_tested = [this](const trial::Kind& kind) {
      return (kind.writes || !arguments_.only.empty()) &&
             (met_fault_.contains(kind.id) || arguments_.faults.empty());
    };
    if (report_.has_failed() || absl::c_any_of(kinds_, was_tested)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "nothing was tested, because ",
        kinds_.empty()
            ? "the command sent no statement to the address in NEO4J_URI"
            : "no transaction that writes met a fault; auto-commit statements need --auto-commit"));
  }

 private:
  // The first run has only the faults that the command requests. Returns whether it can serve as
  // the reference for the others.
  absl::StatusOr<bool> Learn() {
    const uint64_t seed = arguments_.first_seed;
    runner_.timeout_seconds = arguments_.timeout_seconds.value_or(kFirstRunSeconds);
    GRAPHDB_ASSIGN_OR_RETURN(TestRun run, runner_.Run(seed, {}, arguments_.record));
    runner_.timeout_seconds =
        arguments_.timeout_seconds.value_or(kRetrySeconds + static_cast<uint32_t>(3 * run.seconds));
    for (const trial::Observed* const hit : HitsOf(run, true)) met_fault_.insert(hit->kind);
    const bool has_faults = !met_fault_.empty();
    Findings findings = run.findings;
    if (has_faults) {
      GRAPHDB_ASSIGN_OR_RETURN(const TestRun calm, runner_.Run(seed, {.ignores_requests = true}));
      GRAPHDB_ASSIGN_OR_RETURN(findings,
                               JudgeAndConfirm(run, calm.completed() ? &calm : nullptr, seed, {}));
    } else if (!run.completed()) {
      findings.push_back({true, "command", "the command " + run.failure, run.output});
    }
    const bool passed = !HasFailure(findings);
    if (run.history != nullptr) AddFindings(CheckEarlyReads(run.observed, *run.history), &findings);
    AddFindings(CheckSplitWrites(run.observed), &findings);
    if (passed)
      AddFindings(runner_.invariants.UnknownNames(run.observed, runner_.snapshot), &findings);
    kinds_ = KindsOf(run.observed, arguments_.auto_commit);
    report_.Print(
        absl::StrFormat("the command took %.2f s; transactions over Bolt: %d, kinds: %d\n",
                        run.seconds, run.observed.size(), kinds_.size()));
    report_.Add({has_faults ? "with the requested faults" : "without faults", "",
                 arguments_.RepeatLine(seed, "--faults none")},
                findings);
    if (!passed && !has_faults)
      return absl::FailedPreconditionError("the run without faults failed");
    for (const std::string& id : arguments_.only) {
      if (absl::c_any_of(kinds_, [&id](const trial::Kind& kind) { return kind.id == id; }))
        continue;
      return Expected("--only", id,
                      "a kind of transaction of this command; its ID changes with its statements");
    }
    reference_ = std::move(run);
    return passed;
  }

  // `run` had the given seed and hooks.
  absl::StatusOr<Findings> JudgeAndConfirm(const TestRun& run, const TestRun* reference,
                                           uint64_t seed, const TestHooks& hooks) {
    const bool requested = hooks.aim == nullptr;
    Findings findings = JudgeRun(run, reference, requested, arguments_);
    const auto is_open = [this](const trial::Finding& one) {
      return one.needs_confirmation && !confirmed_.contains(one.title);
    };
    for (int i = 0; i < kConfirmations && absl::c_any_of(findings, is_open); ++i) {
      GRAPHDB_ASSIGN_OR_RETURN(const TestRun again, runner_.Run(seed, hooks));
      std::set<std::string> titles;
      for (const trial::Finding& one : JudgeRun(again, reference, requested, arguments_)) {
        titles.insert(one.title);
      }
      std::erase_if(findings, [&](const trial::Finding& one) {
        return is_open(one) && !titles.contains(one.title);
      });
    }
    for (const trial::Finding& one : findings) confirmed_.insert(one.title);
    return findings;
  }

  bool IsSelected(const trial::Kind& kind) const {
    return (arguments_.only.empty() ? !kind.looks_like_fixture
                                    : absl::c_linear_search(arguments_.only, kind.id)) &&
           !absl::c_linear_search(arguments_.skipped, kind.id);
  }

  absl::Status AimAt(const trial::Kind& kind) {
    for (uint64_t i = 0; i <= arguments_.last_seed - arguments_.first_seed; ++i) {
      for (const CommitFault fault : arguments_.faults) {
        if (!kind.Suits(fault) || (arguments_.fail_fast && report_.has_failed())) continue;
        const bool shows_more =
            kind.OccurrenceFor(1) != kind.OccurrenceFor(2) &&
            (fault == CommitFault::kLostAnswer || fault == CommitFault::kConflict);
        if (i > 0 && !arguments_.has_seeds && !shows_more) continue;
        if (aimed_at_.insert(kind.id).second)
          report_.Print(absl::StrCat("kind ", kind.id, ": ", kind.title, "\n"));
        GRAPHDB_RETURN_IF_ERROR(RunCase(kind, fault, arguments_.first_seed + i));
      }
    }
    return absl::OkStatus();
  }

  absl::Status RunCase(const trial::Kind& kind, CommitFault fault, uint64_t seed) {
    const uint64_t occurrence = kind.OccurrenceFor(seed);
    TestHooks hooks{trial::Aim(kind.id, occurrence, fault)};
    GRAPHDB_ASSIGN_OR_RETURN(TestRun run, runner_.Run(seed, hooks));
    const auto has_missed = [&run] {
      return HitsOf(run, false).empty() && run.completed() && run.findings.empty();
    };
    // The number of transactions may vary between runs.
    if (has_missed() && occurrence > 0) {
      hooks.aim = trial::Aim(kind.id, 0, fault);
      GRAPHDB_ASSIGN_OR_RETURN(run, runner_.Run(seed, hooks));
    }
    const std::string name = absl::StrCat(kind.id, " ", CommitFaultName(fault), ", seed ", seed);
    if (has_missed()) {
      report_.Print(name + ": the transaction did not occur\n");
      return absl::OkStatus();
    }
    if (!HitsOf(run, false).empty()) met_fault_.insert(kind.id);
    const std::string selection =
        absl::StrCat("--only ", kind.id, " --faults ", CommitFaultName(fault));
    GRAPHDB_ASSIGN_OR_RETURN(Findings findings, JudgeAndConfirm(run, &reference_, seed, hooks));
    report_.Add({name, kind.id, arguments_.RepeatLine(seed, selection)}, std::move(findings));
    return absl::OkStatus();
  }

  void ListSpared() {
    std::string list;
    for (const trial::Kind& kind : kinds_) {
      if (met_fault_.contains(kind.id)) continue;
      const char* const reason = aimed_at_.contains(kind.id) ? "it did not occur again"
                                 : kind.looks_like_fixture
                                     ? "it looks like a fixture; --only tests it"
                                     : "not tried";
      absl::StrAppend(&list, "  ", kind.id, " (", kind.commits == 0 ? kind.why_spared : reason,
                      "): ", kind.title, "\n");
    }
    report_.Print("transactions that met no fault:" + (list.empty() ? " none\n" : "\n" + list));
  }

  TestRunner runner_;
  const TestArguments& arguments_ = runner_.arguments;
  TestReport& report_;
  TestRun reference_;
  std::vector<trial::Kind> kinds_;
  std::set<std::string> aimed_at_;
  std::set<std::string> met_fault_;
  std::set<std::string> confirmed_;  // titles of findings
};

absl::Status LoadAndTest(const TestArguments& arguments, TestReport& report) {
  std::vector<rehearse::Statement> invariants;
  if (!arguments.invariants.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(invariants,
                             ReadScript(arguments.invariants, rehearse::ScriptKind::kInvariants));
  }
  rehearse::GraphSample graph;
  if (!arguments.snapshot.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(
        graph, rehearse::ReadWholeSnapshot(arguments.snapshot, kTestSnapshotElementsMax));
  }
  WatchForStop();
  return TestCommand(
             {arguments, std::move(graph.snapshot), trial::InvariantCheck(std::move(invariants))},
             report)
      .Main();
}

absl::StatusOr<int> ParseAndTest(const CommandLine& line) {
  GRAPHDB_ASSIGN_OR_RETURN(const TestArguments arguments, ParseTestArguments(line));
  GRAPHDB_RETURN_IF_ERROR(WriteJunit(arguments.junit, ""));
  TestReport report(arguments.strict);
  absl::Status status = LoadAndTest(arguments, report);
  if (!status.ok()) report.AddError(std::string(status.message()));
  status.Update(WriteJunit(arguments.junit, report.Junit()));
  GRAPHDB_RETURN_IF_ERROR(status);
  return report.has_failed() ? 1 : 0;
}

}  // namespace

int TestMain(const CommandLine& line) {
  const absl::StatusOr<int> status = ParseAndTest(line);
  if (!status.ok()) PrintProblem(status.status().message());
  return status.value_or(2);
}

}  // namespace graphdb::sim
