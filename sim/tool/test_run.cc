#include "sim/tool/test_run.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "sim/tool/campaign.h"
#include "sim/tool/command_process.h"
#include "sim/tool/port/port_loop.h"
#include "sim/tool/serving.h"
#include "sim/tool/stop_signal.h"
#include "sim/tool/user_output.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

constexpr size_t kOutputBytesKept = 32 << 10;
constexpr size_t kOutputLinesShown = 40;

std::string LastLines(const std::string& output) {
  std::vector<absl::string_view> lines =
      absl::StrSplit(output, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  // A stack trace of JavaScript or Java keeps only its first frame.
  const auto is_frame = [](absl::string_view line) {
    return absl::StartsWith(absl::StripLeadingAsciiWhitespace(line), "at ");
  };
  lines.erase(std::unique(lines.begin(), lines.end(),
                          [&](auto a, auto b) { return is_frame(a) && is_frame(b); }),
              lines.end());
  std::string text = lines.empty() ? "" : "  the command's last output:\n";
  for (size_t i = lines.size() - std::min(lines.size(), kOutputLinesShown); i < lines.size(); ++i) {
    absl::StrAppend(&text, "    | ", lines[i], "\n");
  }
  return text;
}

TestRun ServeCommand(const TestRunner& runner, TcpPort& port, ServedRun& served,
                     RecordingWriter& writer) {
  CommandProcess process(runner.arguments.command, {{"NEO4J_URI", "bolt://" + port.address()},
                                                    {"NEO4J_USERNAME", "neo4j"},
                                                    {"NEO4J_PASSWORD", "simulated"},
                                                    {"GRAPHDB_SIM_TEST", "1"}});
  const double begun = WallSeconds();
  TestRun run;
  std::optional<int> status;
  const auto is_over = [&] {
    constexpr double kPollSeconds = 0.005;
    if (WallSeconds() - begun < run.seconds + kPollSeconds) return false;
    run.seconds = WallSeconds() - begun;
    status = process.Status();
    const std::string output = process.TakeOutput();
    if (runner.arguments.verbose) PrintEscaped(output);
    run.output += output;
    run.output.erase(0, run.output.size() - std::min(run.output.size(), kOutputBytesKept));
    return status.has_value() || StopAsked() || run.seconds > runner.timeout_seconds;
  };
  RunPortLoop(port, served, is_over, std::bind_front(&RecordingWriter::Add, &writer));
  run.output = LastLines(run.output);
  run.timed_out = !status.has_value() && !served.ended();
  if (run.timed_out)
    run.failure = absl::StrCat("was stopped after ", runner.timeout_seconds, " s (see --timeout)");
  if (status.value_or(0) != 0)
    run.failure = absl::StrCat("exited with status ", status.value_or(0));
  return run;
}

}  // namespace

absl::StatusOr<TestRun> TestRunner::Run(uint64_t seed, TestHooks hooks, const std::string& record) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<TcpPort> port, ListenForBolt(arguments.bolt));
  const ServeSettings settings{seed, FaultLevel::kNone,          WallClockUnixMs(), port->address(),
                               "",   arguments.checks_statements};
  RecordingWriter writer(record.empty() ? std::nullopt : std::optional(record), settings);
  GRAPHDB_RETURN_IF_ERROR(writer.status());
  hooks.snapshot = snapshot;
  if (!hooks.aim) hooks.aim = [](const ClientTransaction&) { return std::nullopt; };
  const auto log = [this](const std::string& line) {
    if (arguments.verbose) PrintEscaped(line + "\n");
  };
  ServedRun served(settings,
                   {.write = std::bind_front(&TcpPort::Write, port.get()),
                    .close = std::bind_front(&TcpPort::Close, port.get()),
                    .log = log,
                    .logs_statements = arguments.verbose},
                   std::move(hooks));
  {
    const TripwireArmed armed;
    served.Start();
  }
  TestRun run = ServeCommand(*this, *port, served, writer);
  if (StopAsked()) return absl::CancelledError("interrupted");
  GRAPHDB_RETURN_IF_ERROR(writer.status());
  const TripwireArmed armed;
  if (const RunResult result = served.Finish(); result.verdict != RunResult::Verdict::kOk) {
    run.findings = {{true, "database", absl::StrCat(result.oracle, ": ", result.message), "",
                     "This is a bug in GraphDB and not in the application. Please report it."}};
    return run;
  }
  run.history = std::make_unique<trial::StoredHistory>(trial::HistoryOf(served.deployment()));
  run.observed = trial::Observe(served.traffic().log(), *run.history);
  run.findings = invariants.AfterCommits(run.observed, *run.history);
  const trial::Findings at_end = invariants.AtEnd(served.deployment());
  if (!at_end.empty() && (run.findings.empty() || !run.findings[0].fails)) run.findings = at_end;
  return run;
}

}  // namespace graphdb::sim
