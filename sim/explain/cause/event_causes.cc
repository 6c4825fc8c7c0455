// The analyses that start from the last events of a run.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/env/trace_log.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/analyses.h"
#include "sim/explain/cause/versions.h"
#include "sim/explain/cause/wording.h"
#include "sim/explain/story.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim::cause {
namespace {

using MarkKind = TraceEvent::Kind;

constexpr Duration kRecent = Duration::Seconds(2);
constexpr Duration kRepetitionMin = Duration::Seconds(5);  // the shortest time that is searched
constexpr size_t kRepeatsMin = 3;
constexpr size_t kLinesOfOneKindMax = 3;
constexpr size_t kRepeatedProbesMax = 7;
constexpr size_t kStuckLinesMax = 6;
constexpr size_t kOperationsShown = 4;
constexpr absl::string_view kOraclesOfEvents[] = {"admission",
                                                  "damage",
                                                  "durability",
                                                  "election-safety",
                                                  "leader-completeness",
                                                  "log-matching",
                                                  "read-index",
                                                  "state-machine-safety",
                                                  "vote",
                                                  "write-stall"};
constexpr absl::string_view kOraclesOfProgress[] = {"answers", "liveness", "stalled", "storm"};

void AddLastOf(absl::string_view label, const std::vector<std::string>& texts, Cause* cause) {
  for (size_t i = texts.size() - std::min(texts.size(), kLinesOfOneKindMax); i < texts.size(); ++i)
    cause->Add(label, texts[i]);
}

template <typename Marks>
const RecordedMark* LastMark(const Marks& marks, Duration until,
                             absl::FunctionRef<bool(const RecordedMark&)> wanted) {
  const RecordedMark* last = nullptr;
  for (const RecordedMark& mark : marks) {
    if (mark.at <= until && wanted(mark)) last = &mark;
  }
  return last;
}

std::string TimedMark(const RecordedMark* mark) {
  if (mark == nullptr) return "";
  std::string text = DescribeMark(*mark);
  // A planned fault begins with its time in the scenario, which is not that of the run.
  if (absl::StartsWith(text, "at ")) text.erase(0, text.find(' ', 3) + 1);
  return Timed(mark->at, text);
}

bool IsOperatorStep(const RecordedMark& mark) {
  return mark.kind == MarkKind::kFault && absl::StartsWith(mark.text, "operator: ");
}

bool IsInjected(const RecordedMark& mark) {
  return (mark.kind == MarkKind::kFault && !IsOperatorStep(mark)) || mark.kind == MarkKind::kCrash;
}

bool IsWarning(const RecordedMark& mark) {
  return mark.kind == MarkKind::kLog && !absl::StrContains(mark.text, "world: ") &&
         (absl::StartsWith(mark.text, "ERROR ") || absl::StartsWith(mark.text, "warning "));
}

// Two texts that differ only in their numbers and hashes have the same shape.
std::string ShapeOf(absl::string_view text) {
  std::string shape;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (absl::c_none_of(word, absl::ascii_isdigit)) absl::StrAppend(&shape, word, " ");
  }
  return shape;
}

// What the node last received, wrote and reported. Returns the time of the latest of these.
Duration AddActivity(const Case& c, ActorId node, Duration at, Cause* cause) {
  Duration latest;
  MessageDescriber describe = c.describe;
  std::multimap<Duration, std::string> arrivals;
  for (const RecordedMessage& message : c.recording.messages()) {
    if (message.sent + kRecent < at || message.sent > at) continue;
    // A describer knows an answer by its question, so it sees the node's own messages too.
    if (message.to != node && message.from != node) continue;
    const std::string text = describe(message.bytes);
    if (message.to != node || message.fate != RecordedMessage::Fate::kArrived || message.until > at)
      continue;
    latest = std::max(latest, message.until);
    arrivals.emplace(message.until, absl::StrCat("from ", ActorName(message.from), ": ", text));
  }
  std::vector<std::string> received;
  for (const auto& [time, text] : arrivals) received.push_back(Timed(time, text));
  AddLastOf("Received", received, cause);
  const Write* written = nullptr;
  for (const Write& write : c.journal.writes()) {
    if (write.at <= at && ActorOf(c.journal, write.db, write.node) == node) written = &write;
  }
  if (written != nullptr) {
    latest = std::max(latest, written->at);
    cause->Add("Last write", Timed(written->at, WriteText(c.journal, *written)));
  }
  const auto recent = [&](const RecordedMark& mark) {
    return mark.actor == node && mark.at <= at && mark.at + kRecent >= at;
  };
  cause->Add("Last role", TimedMark(LastMark(c.recording.marks(), at, [&](const auto& mark) {
               return recent(mark) && mark.at > Duration() && mark.kind != MarkKind::kProbe &&
                      mark.kind != MarkKind::kHalt &&
                      (mark.kind != MarkKind::kCrash || mark.at < at);
             })));
  cause->Add("Warning", TimedMark(LastMark(c.journal.remarks(), at, [&](const auto& mark) {
               return recent(mark) && IsWarning(mark);
             })));
  cause->Add("Rare paths", LastProbes(c.journal, recent));
  return latest;
}

// The message is "CHECK failed: CONDITION at FILE:LINE: DETAILS\n  in seed 3, node2 at ...".
Diagnosis DescribeCheck(const Case& c) {
  const absl::string_view message = c.result.message;
  const Duration at = c.result.virtual_time;
  Cause cause{.summary = "an internal check failed in this step, but the wrong value may be older"};
  const size_t file_end = c.headline.find(": ", c.headline.find(" at "));
  if (absl::StartsWith(c.headline, "CHECK failed: ")) {
    const size_t begin = c.headline.find(": ") + 2;
    cause.subject = "the check " + c.headline.substr(begin, file_end - begin);
    cause.expected = "it holds";
    cause.observed =
        absl::StrCat("it fails", file_end == message.npos ? "" : c.headline.substr(file_end));
  }
  const size_t where = message.rfind("in seed ");
  if (where == message.npos) return {std::move(cause)};
  const absl::string_view place = message.substr(where);
  const std::optional<uint64_t> number = NumberAfter(", node", place);
  cause.step = Timed(at, "an event outside the nodes");
  if (!number || *number == 0 || *number > kNodeCountMax) return {std::move(cause)};
  // The message does not say to which database of a migration the node belongs.
  const auto index = static_cast<uint32_t>(*number - 1);
  ActorId node = NodeActor(NodeId(index));
  Cause on_source = cause;
  const Duration active = AddActivity(c, node, at, &cause);
  if (c.journal.source() && AddActivity(c, SourceActor(index), at, &on_source) > active) {
    node = SourceActor(index);
    cause = std::move(on_source);
  }
  cause.step = Timed(at, absl::StrCat("an event of ", ActorName(node),
                                      c.journal.source() ? ", judging by its last activity" : ""));
  return {std::move(cause)};
}

struct Series {
  size_t count = 0;
  bool is_new = true;  // It did not occur before the time that is searched.
  Duration first;
  Duration last;
  std::string text;
};

// The facts that recur from `since` until the end. New ones come first, and then rare ones, because
// the most frequent belong to heartbeats and other work that never stops.
std::vector<Series> Recurring(const Case& c, Duration since,
                              absl::FunctionRef<bool(const Fact&)> wanted) {
  std::map<std::string, Series> shapes;
  for (const Fact& fact : c.facts) {
    if (!wanted(fact)) continue;
    Series& series = shapes[ShapeOf(fact.parts[0].text)];
    series.is_new = series.is_new && fact.at >= since;
    if (fact.at < since) continue;
    if (series.count++ == 0) series.first = fact.at;
    series.last = fact.at;
    series.text = fact.parts[0].text;
  }
  const Duration end = c.result.virtual_time;
  std::vector<Series> recurring;
  for (auto& [shape, series] : shapes) {
    if (series.count >= kRepeatsMin && (end - series.last) * 2 <= end - since)
      recurring.push_back(std::move(series));
  }
  absl::c_stable_sort(recurring, [](const Series& a, const Series& b) {
    return std::tuple(!a.is_new, a.count) < std::tuple(!b.is_new, b.count);
  });
  return recurring;
}

void AddRepeats(const Case& c, Duration since, Cause* cause) {
  using FactKind = Fact::Kind;
  for (const FactKind kind : {FactKind::kLine, FactKind::kReplica, FactKind::kState}) {
    std::vector<Series> all = Recurring(c, since, [kind](const Fact& f) { return f.kind == kind; });
    all.resize(std::min(all.size(), kind == FactKind::kLine ? kLinesOfOneKindMax : 1));
    for (const Series& series : all) {
      cause->Add("Repeats", absl::StrCat(series.count, " times since ", FormatTime(series.first),
                                         ": ", series.text));
    }
  }
  std::vector<Series> probes =
      Recurring(c, since, [](const Fact& fact) { return fact.kind == FactKind::kProbe; });
  probes.resize(std::min(probes.size(), kRepeatedProbesMax));
  cause->Add("Repeats", absl::StrJoin(probes, ", ", [](std::string* out, const Series& series) {
               absl::StrAppend(out, series.text.substr(series.text.rfind(' ') + 1), " (",
                               series.count, ")");
             }));
}

// The state of the cluster has a line for each group, and below it one for each distinct state of
// its replicas. A group is stuck if the oracle names it or if its replicas disagree.
void AddStuckGroups(const Case& c, Cause* cause) {
  std::vector<std::vector<absl::string_view>> groups;
  for (const absl::string_view line : absl::StrSplit(c.result.message, '\n')) {
    const bool of_replicas = absl::StartsWith(line, "        ");
    if (!of_replicas && absl::StartsWith(line, "      ")) groups.emplace_back();
    if (absl::StartsWith(line, "      ") && !groups.empty())
      groups.back().push_back(absl::StripLeadingAsciiWhitespace(line));
  }
  size_t shown = 0;
  for (const std::vector<absl::string_view>& lines : groups) {
    const bool named = absl::c_any_of(c.result.clue.groups, [&](ShardId group) {
      return absl::StartsWith(lines[0], GroupName(group) + ":");
    });
    const bool agree = lines.size() == 2 && absl::StrContains(lines[1], "(leader)");
    if (c.result.clue.groups.empty() ? agree : !named) continue;
    for (const absl::string_view line : lines) {
      if (++shown <= kStuckLinesMax) cause->Add("Replicas", line);
    }
  }
}

// The last commit of the group that the oracle names, or else the last success of any client.
std::string LastProgress(const Case& c) {
  std::string text;
  if (!c.result.clue.groups.empty()) {
    for (const RecordedEntry& entry : c.recording.entries()) {
      if (entry.group != c.result.clue.groups.front()) continue;
      text = Timed(entry.at, absl::StrCat(GroupName(entry.group),
                                          " commits its last entry, number ", entry.index.value()));
    }
    return text;
  }
  Duration last;
  for (const RecordedOp& op : c.recording.ops()) {
    if (absl::StartsWith(op.result, "ok")) last = std::max(last, op.completed);
  }
  return last == Duration() ? "" : Timed(last, "the last request of a workload succeeds");
}

// A drill checks each of its steps, so the earlier ones have passed.
void AddOperatorStep(const Case& c, Cause* cause) {
  const RecordedMark* const step = LastMark(c.recording.marks(), c.failure.until, IsOperatorStep);
  if (step == nullptr) return;
  if (!absl::StrContains(c.result.message, "step: "))
    return cause->Add("Operator", TimedMark(step));
  cause->step = TimedMark(step);
  cause->last_right = "the operator's steps before " + FormatTime(step->at);
}

}  // namespace

std::optional<Diagnosis> FindFailingEvent(const Case& c) {
  const Clue& clue = c.failure.clue;
  const absl::string_view oracle = c.result.oracle;
  if (oracle == "check") return DescribeCheck(c);
  if (!clue.halted_at && !absl::c_linear_search(kOraclesOfEvents, oracle)) return std::nullopt;
  const std::optional<uint64_t> named = NumberAfter("node", c.headline);
  if (!named || *named == 0 || *named > kNodeCountMax) return std::nullopt;
  const ActorId node = ActorOf(c.journal, c.db, NodeId(static_cast<uint32_t>(*named - 1)));
  const Duration at = clue.halted_at ? c.failure.to : c.result.virtual_time;
  Cause cause{.established = true};
  if (clue.halted_at) {
    cause.summary = ActorName(node) + " halted, and no injected fault explains it";
    cause.subject = ActorName(node);
    cause.step = Timed(at, ActorName(node) + " halts");
    cause.last_right = TimedMark(LastMark(c.recording.marks(), at, [&](const auto& mark) {
      return mark.actor == node && mark.kind == MarkKind::kCrash && mark.at < at;
    }));
    if (!cause.last_right.empty()) cause.last_right.insert(0, "it ran until this: ");
  } else {
    cause.summary = "the oracle checks the nodes as they run, and first failed after this event";
    cause.step = Timed(at, "the last event of the run");
    cause.last_right = "the oracle's previous check";
  }
  AddActivity(c, node, at, &cause);
  return Diagnosis{std::move(cause)};
}

std::optional<Diagnosis> FindRejectedEntry(const Case& c) {
  const Clue& clue = c.failure.clue;
  if (clue.groups.empty()) return std::nullopt;
  const ShardId recorded = clue.groups.front();
  const LogIndex index = clue.index != LogIndex()
                             ? clue.index
                             : LogIndex(NumberAfter(" index ", c.headline).value_or(0));
  const ShardId group = c.db == c.journal.source() ? SourceGroup(recorded) : recorded;
  const raft::Entry* const entry = c.journal.EntryAt(c.db, group, index);
  if (entry == nullptr) return std::nullopt;
  Cause cause{.established = true, .summary = "the oracle rejects the log entry of this step"};
  Duration at = c.result.virtual_time;
  for (const RecordedEntry& committed : c.recording.entries()) {
    if (committed.group != recorded || committed.index != index) continue;
    at = committed.at;
    if (committed.txn != Timestamp())
      cause.Add("Request", RequestOfTransaction(c, c.db, committed.txn));
    break;
  }
  cause.last_right =
      absl::StrCat("the log of ", GroupName(recorded), " before entry ", index.value());
  cause.step = Timed(at, absl::StrCat("entry ", index.value(), " of ", GroupName(recorded), ": ",
                                      EntryText(group, *entry)));
  return Diagnosis{std::move(cause), nullptr, at - std::min(at, Duration::Nanoseconds(1))};
}

std::optional<Diagnosis> FindRepetition(const Case& c) {
  const absl::string_view oracle = c.result.oracle;
  // A drill that has waited in vain begins its message with "after 120s, ".
  const bool waited =
      absl::StartsWith(c.headline, "after ") && absl::StrContains(c.headline, "s, ");
  if (!waited && !absl::c_linear_search(kOraclesOfProgress, oracle)) return std::nullopt;
  const Duration end = c.result.virtual_time;
  Cause cause{.summary = "something did not finish in time. The lines below show what goes on",
              .subject = c.headline,
              .last_right = LastProgress(c)};
  if (waited) cause.subject = "the state for which the operator waits";
  AddOperatorStep(c, &cause);
  size_t waiting = 0;
  for (const absl::string_view line : absl::StrSplit(c.result.message, '\n')) {
    const bool waits = absl::StartsWith(line, "    ") && (absl::StrContains(line, "last error: ") ||
                                                          absl::StrContains(line, "last answer: "));
    if (waits && ++waiting == 1) cause.Add("Waiting", absl::StripLeadingAsciiWhitespace(line));
  }
  const RecordedMark* const fault = LastMark(c.recording.marks(), end, IsInjected);
  const Duration calm = fault == nullptr ? Duration() : fault->at;
  AddRepeats(c, std::min(calm, end - std::min(end, kRepetitionMin)), &cause);
  AddStuckGroups(c, &cause);
  cause.Add("Last fault", TimedMark(fault));
  return Diagnosis{std::move(cause)};
}

Diagnosis DescribeSurroundings(const Case& c) {
  const Duration end = c.failure.until;
  Diagnosis found{{}, nullptr, end};
  Cause& cause = found.cause;
  for (size_t i = 0; i < c.failure.witness.size() && i < kOperationsShown; ++i) {
    const RecordedOp& op = c.recording.ops()[c.failure.witness[i]];
    cause.Add("Operation", OperationText(op));
    if (!op.done) found.context_until = c.result.virtual_time;
  }
  if (!c.failure.witness.empty()) return found;
  AddOperatorStep(c, &cause);
  const RecordedMark* const step = LastMark(c.recording.marks(), end, IsOperatorStep);
  if (step == nullptr) return found;
  const auto during = [&](const RecordedMark& mark) { return mark.at >= step->at; };
  cause.Add("Last fault", TimedMark(LastMark(c.recording.marks(), end, [&](const auto& mark) {
              return during(mark) && IsInjected(mark);
            })));
  std::set<std::string> shapes;
  std::vector<std::string> warnings;
  for (const RecordedMark& mark : c.journal.remarks()) {
    if (during(mark) && IsWarning(mark) && shapes.insert(ShapeOf(mark.text)).second)
      warnings.push_back(TimedMark(&mark));
  }
  AddLastOf("Warning", warnings, &cause);
  return found;
}

}  // namespace graphdb::sim::cause
