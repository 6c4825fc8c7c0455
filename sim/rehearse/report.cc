#include "sim/rehearse/report.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr uint64_t kRequestsListedMax = 20;
// With fewer requests, a statement may have had no effect by chance.
constexpr uint64_t kRequestsToWarn = 10;
// Steps and faults that began this long before a write pause may have caused it.
constexpr Duration kPauseLead = Duration::Seconds(1);

std::string Counted(uint64_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string SecondsText(Duration time) {
  return absl::StrFormat("%d.%03d s", time.milliseconds() / 1000, time.milliseconds() % 1000);
}

uint64_t CountOf(const Timeline& timeline, Entry::Kind kind) {
  return static_cast<uint64_t>(
      absl::c_count_if(timeline, [kind](const Entry& entry) { return entry.kind == kind; }));
}

std::string EntryLine(const Entry& entry) {
  const std::string time = absl::StrFormat("%10s  ", SecondsText(entry.at));
  if (entry.kind == Entry::Kind::kStep) return absl::StrCat(time, "operator: ", entry.text, "\n");
  if (entry.kind == Entry::Kind::kFault) {
    return absl::StrCat(time, "fault ", entry.number, ": ", entry.text, "\n");
  }
  const std::string outcome = !entry.answered       ? "no answer yet"
                              : entry.error.empty() ? "ok"
                                                    : entry.error;
  return absl::StrCat(time, "request ", entry.number, ": ", entry.text, " -> ", outcome, "\n");
}

bool IsStepOrFault(const Entry& entry) {
  return entry.kind == Entry::Kind::kStep || entry.kind == Entry::Kind::kFault;
}

// XML does not allow U+FFFE and U+FFFF, even as references.
std::string XmlText(absl::string_view text) {
  return absl::StrReplaceAll(text, {{"&", "&amp;"},
                                    {"<", "&lt;"},
                                    {">", "&gt;"},
                                    {"\"", "&quot;"},
                                    {"\xef\xbf\xbe", "\\ufffe"},
                                    {"\xef\xbf\xbf", "\\uffff"}});
}

}  // namespace

std::string DescribeSystem(const System& system, Change change) {
  const Layout& cluster = system.cluster;
  std::string text = absl::StrCat(
      "change: ", ChangeName(change), IsMigration(change) ? ", from a single node to " : ", on ",
      Counted(cluster.size(), "node"), " with ", Counted(cluster.shards, "shard"), "\n");
  if (!system.graph.has_value()) return text;
  const GraphSample& graph = *system.graph;
  absl::StrAppend(&text, "graph: ", Counted(graph.nodes, "node"), " and ",
                  Counted(graph.relationships, "relationship"));
  if (graph.complete()) return text + ", the whole snapshot\n";
  return absl::StrCat(text, ", sampled as ", Counted(graph.parts, "connected part"),
                      " of the snapshot's ", graph.file_nodes, " and ", graph.file_relationships,
                      "; --sample sets the size\n");
}

std::string DescribeSize(const Timeline& timeline) {
  return absl::StrCat(Counted(CountOf(timeline, Entry::Kind::kFault), "fault"), " and ",
                      Counted(CountOf(timeline, Entry::Kind::kRequest), "request"));
}

std::string DescribeTimeline(const Timeline& timeline) {
  const bool few = CountOf(timeline, Entry::Kind::kRequest) <= kRequestsListedMax;
  std::string text;
  for (const Entry& entry : timeline) {
    if (IsStepOrFault(entry) || (few && entry.kind == Entry::Kind::kRequest))
      text += EntryLine(entry);
  }
  return text;
}

void ClientReport::Add(uint64_t seed, const Timeline& timeline) {
  for (const Entry& entry : timeline) {
    if (entry.kind == Entry::Kind::kRetry) ++retries_[entry.error];
    if (!entry.answered) continue;
    StatementCounts& counts = statements_[entry.statement];
    ++counts.sent;
    counts.succeeded += entry.error.empty();
    counts.effective += entry.effective;
    counts.compared += entry.compared;
    if (entry.error.empty() || errors_[entry.error].count++ > 0) continue;
    errors_[entry.error].example =
        absl::StrCat("seed ", seed, ", ", entry.text, ": ", entry.message);
  }
  const WritePause pause = LongestWritePause(timeline);
  if (pause.length > Duration()) pauses_.push_back(pause.length);
  if (pause.length <= longest_pause_) return;
  longest_pause_ = pause.length;
  longest_pause_context_ = absl::StrCat("in seed ", seed, " at ", SecondsText(pause.begin), "\n");
  for (const Entry& entry : timeline) {
    const bool near = entry.at + kPauseLead >= pause.begin && entry.at < pause.begin + pause.length;
    if (near && IsStepOrFault(entry)) longest_pause_context_ += EntryLine(entry);
  }
}

std::string ClientReport::StatementTable() const {
  std::string table = "  Requests  Succeeded  Effective   Compared  Statement\n";
  std::string warnings;
  for (size_t i = 0; i < statements_.size(); ++i) {
    const Statement& statement = system_.statements[i];
    const StatementCounts& counts = statements_[i];
    if (statement.setup) continue;
    absl::StrAppendFormat(&table, "%10d %10d %10d %10d  %s\n", counts.sent, counts.succeeded,
                          counts.effective, counts.compared, statement.name);
    if (counts.sent < kRequestsToWarn || counts.effective > 0) continue;
    absl::StrAppend(&warnings, "warning: ", statement.place, ": the statement never ",
                    counts.succeeded == 0 ? "succeeded"
                    : statement.writes    ? "changed the graph"
                                          : "returned a row",
                    "\n");
  }
  return table + warnings;
}

std::string ClientReport::PauseLines() const {
  if (pauses_.empty()) return "longest write pause: not measured, because nothing was written\n";
  std::vector<Duration> sorted = pauses_;
  absl::c_sort(sorted);
  return absl::StrCat("longest write pause: ", SecondsText(longest_pause_), " (median of the runs ",
                      SecondsText(sorted[(sorted.size() - 1) / 2]), "), ", longest_pause_context_);
}

std::string ClientReport::Text() const {
  std::string text = absl::StrCat(StatementTable(), PauseLines(),
                                  "errors that clients saw:", errors_.empty() ? " none\n" : "\n");
  for (const auto& [name, error] : errors_) {
    absl::StrAppendFormat(&text, "%10d  %s, first in %s\n", error.count, name, error.example);
  }
  const std::string retries = absl::StrJoin(retries_, ", ", absl::PairFormatter(" "));
  return absl::StrCat(text, "attempts that were retried: ", retries.empty() ? "none" : retries,
                      "\n");
}

std::string JunitXml(Change change, const std::vector<TestCase>& cases, const std::string& output) {
  using Status = TestCase::Status;
  const auto count = [&cases](Status status) {
    return absl::c_count_if(cases, [status](const TestCase& one) { return one.status == status; });
  };
  const std::string suite = absl::StrCat("rehearse.", ChangeName(change));
  std::string xml = absl::StrFormat(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
      "<testsuite name=\"%s\" tests=\"%d\" failures=\"%d\" errors=\"%d\">\n",
      suite, cases.size(), count(Status::kFailed), count(Status::kUndecided));
  for (const TestCase& one : cases) {
    absl::StrAppendFormat(&xml, "<testcase classname=\"%s\" name=\"%s\">", suite, one.name);
    if (one.status != Status::kPassed) {
      const char* const tag = one.status == Status::kFailed ? "failure" : "error";
      const std::string details = XmlText(one.details);
      absl::StrAppendFormat(&xml, "<%s type=\"%s\" message=\"%s\">%s</%s>", tag, one.oracle,
                            details.substr(0, details.find('\n')), details, tag);
    }
    xml += "</testcase>\n";
  }
  return absl::StrCat(xml, "<system-out>", XmlText(output),
                      "</system-out>\n</testsuite>\n</testsuites>\n");
}

}  // namespace graphdb::sim::rehearse
