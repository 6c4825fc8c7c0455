#include "sim/rehearse/report.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/cluster/api/moment.h"
#include "sim/rehearse/value_text.h"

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
  return absl::StrCat(
      time, "request ", entry.number, ": ", entry.text, " -> ", outcome,
      entry.commits > 1 ? absl::StrCat(", committed ", entry.commits, " times") : "", "\n");
}

bool IsStepOrFault(const Entry& entry) {
  return entry.kind == Entry::Kind::kStep || entry.kind == Entry::Kind::kFault;
}

}  // namespace

std::string DescribeSystem(const System& system, Change change) {
  const Layout& cluster = system.cluster;
  std::string text = absl::StrCat(
      "change: ", ChangeName(change), IsMigration(change) ? ", from a single node to " : ", on ",
      Counted(cluster.size(), "node"), " with ", Counted(cluster.shards, "shard"), "\n");
  absl::StrAppend(
      &text, "client: ",
      system.client == ClientKind::kBolt
          ? "a Neo4j driver, which runs a transaction again after a lost answer"
          : "the C++ client, which commits exactly once; for a Neo4j driver, add --client bolt",
      "\nclock: ", cluster::MomentTimeText(system.clock_unix_ms), "\n");
  if (!system.graph.has_value()) return text;
  const GraphSample& graph = *system.graph;
  absl::StrAppend(&text, "graph: ", Counted(graph.nodes, "node"), " and ",
                  Counted(graph.relationships, "relationship"));
  if (graph.complete()) return text + ", the whole snapshot\n";
  return absl::StrCat(text, ", sampled as ", Counted(graph.parts, "connected part"),
                      " of the snapshot's ", graph.file_nodes, " and ", graph.file_relationships,
                      "; --sample sets the size\n");
}

std::string InvariantGaps(const System& system) {
  std::string words;
  for (const Statement& statement : system.statements) {
    words += WordsOf(statement.steps);
    for (const auto& [name, generator] : statement.parameters) {
      absl::StrAppend(&words, generator.query, " ");
      for (const v1::Value& value : generator.values) words += ValueText(value) + " ";
    }
  }
  for (const RecordedTransaction& recorded : system.recorded) words += WordsOf(recorded.steps);
  std::vector<absl::string_view> texts = {words};
  if (system.graph.has_value()) texts.emplace_back(system.graph->snapshot);
  std::string gaps;
  for (const std::string& gap : UnknownNames(system.invariants, texts))
    absl::StrAppend(&gaps, "warning: ", gap, "\n");
  return gaps;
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
    counts.committed_again += entry.commits > 1;
    if (counts.obstacle.empty()) counts.obstacle = entry.obstacle;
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
  std::string notes;
  for (size_t i = 0; i < statements_.size(); ++i) {
    const Statement& statement = system_.statements[i];
    const StatementCounts& counts = statements_[i];
    if (statement.when == When::kSetUp) continue;
    absl::StrAppendFormat(&table, "%10d %10d %10d %10d  %s\n", counts.sent, counts.succeeded,
                          counts.effective, counts.compared, statement.name);
    if (counts.compared * 10 < counts.succeeded * 9 && !counts.obstacle.empty()) {
      absl::StrAppend(&notes, "not compared: ", statement.name, ": ", counts.obstacle, "\n");
    }
    if (counts.committed_again == 0) continue;
    absl::StrAppend(
        &notes, "warning: ", statement.place, ": ", Counted(counts.committed_again, "request"),
        " committed a write again after a lost answer; make sure that this is harmless\n");
  }
  return table + notes;
}

bool ClientReport::HasTested() const {
  bool writes = false;
  bool has_read = false;
  for (size_t i = 0; i < statements_.size(); ++i) {
    const Statement& statement = system_.statements[i];
    if (statement.is_command || statements_[i].sent == 0) continue;
    if (statement.writes && statements_[i].effective > 0) return true;
    writes |= statement.writes;
    has_read |= statements_[i].effective > 0;
  }
  return has_read && !writes;
}

std::string ClientReport::Gaps() const {
  std::string gaps =
      HasTested() ? "" : "warning: nothing was tested, because the requests had no effect\n";
  for (size_t i = 0; i < statements_.size(); ++i) {
    const Statement& statement = system_.statements[i];
    const StatementCounts& counts = statements_[i];
    const bool was_due = counts.sent >= (statement.when == When::kOnce ? 1 : kRequestsToWarn) ||
                         (statement.when == When::kThen && counts.sent == 0 &&
                          statements_[i - 1].sent >= kRequestsToWarn);
    if (!was_due || counts.effective > 0) continue;
    absl::StrAppend(&gaps, "warning: ", statement.place, ": the statement never ",
                    counts.succeeded == 0 ? "succeeded"
                    : statement.writes    ? "changed the graph"
                                          : "returned a row",
                    "\n");
  }
  return gaps;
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

}  // namespace graphdb::sim::rehearse
