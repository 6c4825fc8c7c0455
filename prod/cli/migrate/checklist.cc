#include "prod/cli/migrate/checklist.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/status_report.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

const char* VerdictText(Verdict verdict) {
  switch (verdict) {
    case Verdict::kPassed:
      return "passed";
    case Verdict::kFailed:
      return "failed";
    case Verdict::kSkipped:
      return "skipped";
    case Verdict::kNotMeasured:
      break;
  }
  return "not measured";
}

bool NeedsAttention(Verdict verdict) {
  return verdict == Verdict::kFailed || verdict == Verdict::kNotMeasured;
}

std::string LineText(const ChecklistLine& line, const Finding& finding) {
  const bool failed = finding.verdict == Verdict::kFailed;
  std::string text = absl::StrFormat(
      "%-14s%s: %s\n", failed ? "FAILED" : VerdictText(finding.verdict), line.name, line.title);
  if (finding.verdict == Verdict::kSkipped) return text;
  const auto add = [&text](const char* label, const std::string& value) {
    absl::StrAppendFormat(&text, "%16s%-8s%s\n", "", label, EscapeControl(value));
  };
  add("value:", finding.value);
  add("limit:", line.limit);
  if (NeedsAttention(finding.verdict)) add("remedy:", line.remedy);
  return text;
}

absl::Status CheckNames(const std::vector<ChecklistLine>& lines,
                        const std::vector<std::string>& skip) {
  std::vector<std::string> names;
  names.reserve(lines.size());
  for (const ChecklistLine& line : lines) names.push_back(line.name);
  for (const std::string& name : skip) {
    if (absl::c_linear_search(names, name)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--skip: got '", name, "', expected one of ", absl::StrJoin(names, ", ")));
  }
  return absl::OkStatus();
}

// Names a node that has been running for less than `window`. Empty if there is none.
absl::StatusOr<std::string> FindYoungNode(NodePoller* poller, Duration window) {
  v1::OperatorQuestion question;
  question.mutable_metrics();
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<NodeReply> replies, AskAllNodes(poller, question));
  for (const NodeReply& reply : replies) {
    const uint64_t uptime_ms = reply.answer.metrics().uptime_ms();
    if (uptime_ms >= static_cast<uint64_t>(window.milliseconds())) continue;
    return absl::StrCat(reply.node, " has been running for only ", ElapsedText(uptime_ms));
  }
  return std::string();
}

}  // namespace

Finding Judge(bool passed, std::string value) {
  return {passed ? Verdict::kPassed : Verdict::kFailed, std::move(value)};
}
Finding NotMeasured(std::string reason) { return {Verdict::kNotMeasured, std::move(reason)}; }
Finding NotMeasured(const absl::Status& error) { return NotMeasured(std::string(error.message())); }

Option SkipOption(std::vector<std::string>* names) {
  return {"--skip", "Leave out the line with this name; may be repeated", names, "NAME"};
}

ExitCode RunChecklist(const std::vector<ChecklistLine>& lines, const std::vector<std::string>& skip,
                      const Console& console) {
  if (const absl::Status known = CheckNames(lines, skip); !known.ok()) {
    return Fail(kUsage, known.message(), console);
  }
  std::map<Verdict, int> counts;
  Json checks = Json::array();
  for (const ChecklistLine& line : lines) {
    const Finding finding =
        absl::c_linear_search(skip, line.name) ? Finding{Verdict::kSkipped, ""} : line.measure();
    ++counts[finding.verdict];
    checks.push_back({{"name", line.name},
                      {"title", line.title},
                      {"value", finding.value},
                      {"limit", line.limit},
                      {"verdict", VerdictText(finding.verdict)},
                      {"remedy", NeedsAttention(finding.verdict) ? Json(line.remedy) : Json()}});
    if (console.format == Format::kTable) console.out << LineText(line, finding) << std::flush;
  }
  const bool passed = counts[Verdict::kFailed] + counts[Verdict::kNotMeasured] == 0;
  if (console.format == Format::kTable) {
    console.out << counts[Verdict::kPassed] << " passed, " << counts[Verdict::kFailed]
                << " failed, " << counts[Verdict::kNotMeasured] << " not measured, "
                << counts[Verdict::kSkipped] << " skipped\n";
  } else {
    PrintJson({{"passed", passed}, {"checks", std::move(checks)}}, console);
  }
  return passed ? kOk : kRefused;
}

Finding MeasureHealth(client::Client* client) {
  const absl::StatusOr<v1::ClusterStatus> status = ClusterStatusOf(client);
  if (!status.ok()) return Judge(false, std::string(status.status().message()));
  int healthy = 0;
  std::string others;
  for (const v1::NodeStatus& node : status->nodes()) {
    if (node.health() == v1::HEALTHY) {
      ++healthy;
    } else {
      absl::StrAppend(&others, "; ", node.name(), " is ", HealthText(node.health()));
    }
  }
  const bool formed = !status->cluster_id().empty() && status->voters() >= status->configured();
  return Judge(formed && healthy > 0 && others.empty(),
               absl::StrCat(healthy, " of ", CountText(status->nodes_size(), "node"), " healthy",
                            others, formed ? "" : "; the cluster has not formed"));
}

absl::StatusOr<std::vector<NodeReply>> AskAllNodes(NodePoller* poller,
                                                   const v1::OperatorQuestion& question) {
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<NodeReply> replies, poller->Ask(question));
  poller->AskMissingDirectly(question, &replies);
  for (const NodeReply& reply : replies) {
    if (reply.error.empty()) continue;
    return absl::UnavailableError(absl::StrCat("no answer from ", reply.node, ": ", reply.error));
  }
  return replies;
}

Finding MeasureLogs(NodePoller* poller, Duration window, bool whole_window) {
  v1::OperatorQuestion question;
  question.mutable_logs()->set_least(v1::SEVERITY_ERROR);
  question.mutable_logs()->set_since_unix_us(
      absl::ToUnixMicros(absl::Now() - absl::Milliseconds(window.milliseconds())));
  const absl::StatusOr<std::vector<NodeReply>> replies = poller->Ask(question);
  if (!replies.ok()) return NotMeasured(replies.status());
  int64_t errors = 0;
  std::string example;
  std::string gap;
  for (const NodeReply& reply : *replies) {
    const v1::LogsAnswer& logs = reply.answer.logs();
    errors += logs.entries_size();
    if (!logs.entries().empty()) example = reply.node + ": " + logs.entries().rbegin()->text();
    if (logs.incomplete()) gap = reply.node + " has dropped some of its lines from memory";
    if (!reply.error.empty()) gap = absl::StrCat("no logs from ", reply.node, ": ", reply.error);
  }
  if (errors > 0) {
    return Judge(false, absl::StrCat(CountText(errors, "error"), " logged, such as ", example));
  }
  if (!gap.empty()) return NotMeasured(gap);
  const absl::StatusOr<std::string> young = FindYoungNode(poller, window);
  if (!young.ok()) return NotMeasured(young.status());
  if (young->empty()) return Judge(true, "0 errors logged");
  const std::string value = "0 errors logged, but " + *young;
  return whole_window ? NotMeasured(value) : Judge(true, value);
}

}  // namespace graphdb::cli
