#include "sim/tool/serve_command.h"

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sim/mutants/known_mutants.h"
#include "sim/serve/recording_file.h"
#include "sim/serve/served_run.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/port/port_loop.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/report.h"
#include "sim/tool/serving.h"
#include "sim/tool/stop_signal.h"
#include "sim/tool/user_output.h"
#include "sim/trial/retry_check.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

enum ServeStatus { kServePassed = 0, kServeFailed = 1, kServeUsage = 2, kServeDiverged = 4 };

struct ServeArguments {
  ServeSettings settings;
  std::string bolt = "127.0.0.1:7687";
  std::optional<std::string> record;
  std::optional<std::string> replay;
  bool verbose = false;
};

absl::Status TakeServeOption(const GivenOption& option, ServeArguments* parsed) {
  const auto& [name, value] = option;
  if (name == "--bolt") parsed->bolt = value;
  if (name == "--record") parsed->record = value;
  if (name == "--replay") parsed->replay = value;
  if (name == "--verbose") parsed->verbose = true;
  if (name == "--seed" && !absl::SimpleAtoi(value, &parsed->settings.seed)) {
    return Expected(name, value, "a whole number that is not negative");
  }
  if (name == "--faults") {
    const std::optional<FaultLevel> level = ParseFaultLevel(value);
    if (!level.has_value()) return Expected(name, value, "none, mild or harsh");
    parsed->settings.faults = *level;
  }
  if (name == "--check-constraints") {
    const std::optional<bool> checks = ParseChecksStatements(value);
    if (!checks.has_value()) return Expected(name, value, "commit or statement");
    parsed->settings.checks_statements = *checks;
  }
  if (name == "--mutate") {
    GRAPHDB_ASSIGN_OR_RETURN(parsed->settings.mutant, MutantId(value));
  }
  return absl::OkStatus();
}

// A replay accepts the options of the recorded command, so that --record can be changed to
// --replay.
absl::Status CheckAgreement(const GivenOptions& options, const ServeSettings& given,
                            const ServeSettings& recorded) {
  for (const auto& [name, value] : options) {
    if (name == "--record") {
      return absl::InvalidArgumentError("--record and --replay cannot be used together");
    }
    if ((name == "--seed" && given.seed != recorded.seed) ||
        (name == "--faults" && given.faults != recorded.faults) ||
        (name == "--check-constraints" && given.checks_statements != recorded.checks_statements) ||
        (name == "--mutate" && given.mutant != recorded.mutant)) {
      return Expected(name, value, "the value in the recording; --replay needs no other option");
    }
  }
  return absl::OkStatus();
}

void PrintNow(const std::string& line) { PrintEscaped(line + "\n"); }

// The verdict concerns only the database, so these keep it from being taken for more.
void WarnAboutApplication(ServedRun& run) {
  if (run.traffic().faults().empty()) return PrintNow("warning: no transaction met a fault");
  trial::StoredHistory history = trial::HistoryOf(run.deployment());
  const trial::ObservedRun observed = trial::Observe(run.traffic().log(), history);
  constexpr int kJudgedPerKind = 10;
  std::map<std::string, int> judged;
  for (const trial::Observed& one : observed) {
    if (one.sent->fault != CommitFault::kLostAnswer || judged[one.kind]++ >= kJudgedPerKind)
      continue;
    for (const trial::Finding& finding : JudgeReaction(observed, one, {}, history).findings) {
      PrintEscaped(finding.Text());
      judged[one.kind] = kJudgedPerKind;
    }
  }
  PrintNow("note: the verdict is on the database; graphdb-sim test judges the application");
}

ServeStatus ConcludeRun(ServedRun& run) {
  const TripwireArmed armed;
  const RunResult result = run.Finish();
  if (result.verdict == RunResult::Verdict::kOk) WarnAboutApplication(run);
  PrintNow(absl::StrCat(run.Summary(), VerdictLine(result), "events=", result.events,
                        " trace=", TraceHash::HexOf(result.trace_hash)));
  return result.verdict == RunResult::Verdict::kOk ? kServePassed : kServeFailed;
}

absl::StatusOr<ServeStatus> ServePort(const ServeArguments& arguments) {
  WatchForStop();
  GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<TcpPort> listening, ListenForBolt(arguments.bolt));
  TcpPort& port = *listening;
  ServeSettings settings = arguments.settings;
  settings.address = port.address();
  settings.clock_unix_ms = WallClockUnixMs();
  RecordingWriter writer(arguments.record, settings);
  GRAPHDB_RETURN_IF_ERROR(writer.status());
  ServedRun run(settings, {.write = std::bind_front(&TcpPort::Write, &port),
                           .close = std::bind_front(&TcpPort::Close, &port),
                           .log = &PrintNow,
                           .logs_statements = arguments.verbose});
  {
    const TripwireArmed armed;
    run.Start();
  }
  PrintNow(absl::StrCat("listening on bolt://", port.address(), " (seed ", settings.seed,
                        ", faults ", FaultLevelName(settings.faults), "); stop with Ctrl-C"));
  RunPortLoop(
      port, run, [&writer] { return StopAsked() || !writer.status().ok(); },
      [&writer](const RecordedInput& input) { writer.Add(input); });
  const ServeStatus status = ConcludeRun(run);
  GRAPHDB_RETURN_IF_ERROR(writer.status());
  if (arguments.record.has_value()) {
    PrintNow(absl::StrCat("replay: ", ReplayProgram(), " serve --replay ",
                          ShellWord(*arguments.record)));
  }
  return status;
}

ServeStatus ReplayRecording(const ServeRecording& recording, const ServeArguments& arguments) {
  const TripwireArmed armed;
  ServedRun run(recording.settings, {.write = [](uint64_t, const std::string&) {},
                                     .close = [](uint64_t) {},
                                     .log = &PrintNow,
                                     .logs_statements = arguments.verbose});
  run.Start();
  for (const RecordedInput& recorded : recording.inputs) {
    run.AdvanceTo(recorded.at);
    if (run.trace_hash() != recorded.trace) {
      PrintProblem(
          absl::StrCat(*arguments.replay, ":", recorded.line,
                       ": the replay differs from the recorded run; the file was changed "
                       "at or before this line, or another version of graphdb-sim wrote it"));
      return kServeDiverged;
    }
    run.Take(recorded.input);
  }
  if (recording.inputs.empty() || recording.inputs.back().input.kind != ServeInput::Kind::kEnd) {
    PrintProblem(absl::StrCat("warning: ", *arguments.replay,
                              " has no line 'end'; it was cut short, or its program was killed"));
    run.AdvanceTo(run.now() + kServeGapMax);  // to repeat a crash after the last input
  }
  return ConcludeRun(run);
}

absl::StatusOr<ServeStatus> ServeOrReplay(const GivenOptions& options) {
  ServeArguments arguments;
  for (const GivenOption& option : options) {
    GRAPHDB_RETURN_IF_ERROR(TakeServeOption(option, &arguments));
  }
  if (!arguments.replay.has_value()) return ServePort(arguments);
  GRAPHDB_ASSIGN_OR_RETURN(const ServeRecording recording,
                           ReadRecording("--replay", *arguments.replay));
  GRAPHDB_RETURN_IF_ERROR(CheckAgreement(options, arguments.settings, recording.settings));
  return ReplayRecording(recording, arguments);
}

}  // namespace

int ServeMain(const GivenOptions& options) {
  const absl::StatusOr<ServeStatus> status = ServeOrReplay(options);
  if (!status.ok()) PrintProblem(status.status().message());
  return status.value_or(kServeUsage);
}

}  // namespace graphdb::sim
