#include "sim/explain/story.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sim/env/trace_log.h"
#include "sim/explain/brief.h"
#include "sim/explain/node_events.h"
#include "sim/model/batches.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

using Kind = TraceEvent::Kind;

constexpr size_t kBriefMax = 160;
constexpr size_t kAttemptsMax = 4;  // told one by one
// Before the failure: messages that bear on it; links that carried nothing.
constexpr Duration kMessagesBefore = Duration::Seconds(2);
constexpr Duration kSilence = Duration::Milliseconds(1'000);
constexpr size_t kMessagesMax = 30;
constexpr size_t kShardEventsMax = 10;  // on either side of the failure's time
constexpr size_t kHaltsMax = 5;
constexpr size_t kLogLinesMax = 5;  // of a node before it halts
constexpr Duration kLogLinesBefore = Duration::Seconds(5);
constexpr size_t kResultMax = 60;  // of a write that is not in the witness
constexpr size_t kScreenSteps = 26;
// Observer::Describe begins with this.
constexpr absl::string_view kClusterState = "\n    cluster state: ";

// "at 915ms drain node1": the time is the scenario's, not the run's.
absl::string_view WithoutMoment(absl::string_view fault) {
  if (!absl::StartsWith(fault, "at ")) return fault;
  const size_t end = fault.find(' ', 3);
  return end == absl::string_view::npos ? fault : fault.substr(end + 1);
}

std::string FateText(RecordedMessage::Fate fate) {
  switch (fate) {
    case RecordedMessage::Fate::kUnderWay:
      return "in flight";
    case RecordedMessage::Fate::kArrived:
      return "arrives";
    case RecordedMessage::Fate::kDropped:
      return "lost";
    case RecordedMessage::Fate::kCut:
      return "lost: the link is cut";
    case RecordedMessage::Fate::kOverflowed:
      return "lost: the queue is full";
    case RecordedMessage::Fate::kReceiverDown:
      return "lost: the receiver is down";
    case RecordedMessage::Fate::kReset:
      return "lost: the connection is reset";
  }
  return "?";
}

std::string EntryText(const RecordedEntry& entry, absl::string_view client) {
  const std::string txn =
      absl::StrCat("transaction ", entry.txn.value(), client.empty() ? "" : " of ", client);
  const std::string at = absl::StrCat(" at timestamp ", entry.commit.value());
  std::string text = absl::StrCat(GroupName(entry.group), " commits entry ", entry.index.value(),
                                  " of term ", entry.term.value());
  if (entry.what == "commit") return absl::StrCat(text, ": ", txn, " takes effect", at);
  if (entry.what == "prepare") return absl::StrCat(text, ": ", txn, " is prepared here");
  if (entry.what == "decide") return absl::StrCat(text, ": ", txn, " is decided: commit", at);
  if (entry.what != "resolve") return text;
  const bool aborted = entry.commit == Timestamp();
  return absl::StrCat(text, ": ", txn, aborted ? " is aborted here" : " takes effect here",
                      aborted ? "" : at);
}

// Replaces consecutive steps with the same text by the first of them.
std::vector<Step> FoldRepeats(std::vector<Step> steps) {
  std::vector<Step> folded;
  for (size_t begin = 0, end = 0; begin < steps.size(); begin = end) {
    while (end < steps.size() && steps[end].text == steps[begin].text) ++end;
    const Duration last = steps[end - 1].at;
    folded.push_back(std::move(steps[begin]));
    if (end - begin == 1) continue;
    absl::StrAppend(&folded.back().text, " (", end - begin, " times, until ", FormatTime(last),
                    ")");
  }
  return folded;
}

class Teller {
 public:
  Teller(const Recording& recording, const Failure& failure)
      : recording_(recording), failure_(failure) {}

  void TellOperation(const RecordedOp& op) {
    const std::string client = ActorName(op.client);
    const std::string what = Shorten(Brief(op.text), kBriefMax);
    for (size_t i = 0; i < op.attempts.size(); ++i) {
      const RecordedOp::Attempt& attempt = op.attempts[i];
      const std::string node = ActorName(attempt.gateway);
      if (i == 0) {
        Add(attempt.at, op.client, true, absl::StrCat(client, " sends to ", node, ": ", what));
      } else if (i < kAttemptsMax || i + 1 == op.attempts.size()) {
        const size_t left_out = i < kAttemptsMax ? 0 : op.attempts.size() - 1 - kAttemptsMax;
        Add(attempt.at, op.client, true,
            absl::StrCat(client, " retries on ", node,
                         left_out == 0 ? "" : absl::StrCat(", after ", left_out, " more retries")));
      }
    }
    if (op.done) {
      Add(op.completed, op.client, true,
          absl::StrCat(client, " receives: ", Shorten(Brief(op.result), kBriefMax)));
    }
  }

  void TellEntries() {
    std::map<TraceEvent::Request, ActorId> senders;
    for (const RecordedOp& op : recording_.ops()) {
      if (op.request.sequence != 0) senders.emplace(op.request, op.client);
    }
    std::map<Timestamp, std::string>
        clients;  // Only some entries of a transaction name its request.
    for (const RecordedEntry& entry : recording_.entries()) {
      if (!failure_.Names(entry)) continue;
      const auto sender = senders.find(entry.request);
      if (sender != senders.end()) clients[entry.txn] = ActorName(sender->second);
      Add(entry.at, entry.node, true, EntryText(entry, clients[entry.txn]));
    }
  }

  void TellWrites() {
    for (const size_t i : failure_.writes) {
      const RecordedOp& op = recording_.ops()[i];
      const std::string outcome = op.done ? absl::StrCat(Shorten(Brief(op.result), kResultMax),
                                                         " at ", FormatTime(op.completed))
                                          : "no answer";
      Add(op.invoked, op.client, failure_.key_writes.count(i) > 0,
          absl::StrCat(ActorName(op.client), " writes: ", Shorten(Brief(op.text), kBriefMax),
                       " -> ", outcome));
    }
  }

  void TellFaults() {
    for (const RecordedMark& mark : recording_.marks()) {
      if (mark.at > failure_.until) break;
      if (mark.kind == Kind::kFault && ConcernsFault(mark.text)) AddFault(mark);
    }
  }

  void TellNodes() {
    std::vector<Step> halts;
    std::vector<Step> first_halts;
    for (const NodeEvent& event : FoldNodeEvents(recording_)) {
      const RecordedMark& mark = *event.mark;
      const bool boot = mark.kind == Kind::kStart && mark.at == Duration();
      if (mark.at > failure_.until || boot) continue;
      Step step{mark.at, mark.actor, false, DescribeMark(mark)};
      if (event.count > 1) {
        absl::StrAppend(&step.text, " (", event.count, " times, restarted in between, until ",
                        FormatTime(event.last), ")");
      }
      const bool named = mark.kind == Kind::kHalt && failure_.Names(NodeOf(mark.actor));
      step.named =
          named && failure_.clue.halted_at && (mark.at == failure_.to || mark.at == failure_.until);
      (step.named ? first_halts : named ? halts : others_).push_back(std::move(step));
    }
    AddLast(std::move(halts), kHaltsMax);
    AddLast(std::move(first_halts), kHaltsMax);
  }

  // Leader changes and snapshot installs: the last ones before the failure's time, and the first
  // ones after it if the story goes on.
  void TellShards() {
    std::vector<Step> before;
    size_t after = 0;
    for (const RecordedMark& mark : recording_.marks()) {
      if (mark.at > failure_.until) break;
      if (!ConcernsShard(mark)) continue;
      const bool named = mark.kind == Kind::kLeads && failure_.Names(mark.group) &&
                         mark.term == failure_.clue.term;
      Step step{mark.at, mark.actor, named, DescribeMark(mark)};
      if (!named && mark.at <= failure_.to) {
        before.push_back(std::move(step));
      } else if (named || after++ < kShardEventsMax) {
        steps_.push_back(std::move(step));
      }
    }
    AddLast(std::move(before), kShardEventsMax);
  }

  // The warnings and errors that a node logged before it halted.
  void TellLastLogLines() {
    const Clue& clue = failure_.clue;
    if (!clue.halted_at || clue.nodes.empty()) return;
    std::vector<Step> lines;
    for (const RecordedMark& line : recording_.lines()) {
      if (line.at > failure_.to) break;
      if (line.at + kLogLinesBefore < failure_.to) continue;
      const bool severe =
          absl::StartsWith(line.text, "ERROR ") || absl::StartsWith(line.text, "warning ");
      const bool own =
          line.actor == NodeActor(clue.nodes.front()) && !absl::StrContains(line.text, " world: ");
      if (!severe || !own) continue;
      lines.push_back(
          {line.at, line.actor, false,
           absl::StrCat(ActorName(line.actor), " logs: ", Shorten(line.text, kBriefMax))});
    }
    AddLast(std::move(lines), kLogLinesMax);
  }

  // Those that carry the entry that is named, or the votes for the term.
  void TellMessages(MessageDescriber describe) {
    const Clue& clue = failure_.clue;
    if (clue.groups.empty() || (clue.index == LogIndex() && clue.term == Term())) return;
    const Duration begin = failure_.to - std::min(kMessagesBefore, failure_.to);
    const std::string group = absl::StrCat(GroupName(clue.groups.front()), ": ");
    std::vector<Step> told;
    for (const RecordedMessage& message : recording_.messages()) {
      if (message.sent < begin || message.sent > failure_.to) continue;
      for (const absl::string_view part : absl::StrSplit(describe(message.bytes), "; ")) {
        if (!absl::StartsWith(part, group) || !BearsOnIt(part.substr(group.size()))) continue;
        told.push_back({message.sent, message.from, true,
                        absl::StrCat(ActorName(message.from), " to ", ActorName(message.to), ": ",
                                     Shorten(WithoutBytes(part), kBriefMax), " (",
                                     FateText(message.fate), ")")});
      }
    }
    const size_t first = told.size() > kMessagesMax ? told.size() - kMessagesMax : 0;
    steps_.insert(steps_.end(), told.begin() + static_cast<std::ptrdiff_t>(first), told.end());
  }

  std::vector<Step> Take(size_t others_max, const std::vector<Step>& facts) {
    for (const Step& fact : facts) {
      std::erase_if(others_, [&](const Step& other) {
        return other.at == fact.at && absl::EndsWith(other.text, fact.text);
      });
      // The requests of the witness are there already.
      const auto same = [&](size_t i) {
        return recording_.ops()[i].invoked == fact.at && recording_.ops()[i].client == fact.actor;
      };
      if (std::none_of(failure_.witness.begin(), failure_.witness.end(), same))
        steps_.push_back(fact);
    }
    const auto earlier = [](const Step& a, const Step& b) { return a.at < b.at; };
    std::stable_sort(others_.begin(), others_.end(), earlier);
    // Among events of one instant, a fault comes before what it causes.
    std::vector<Step> effects = std::exchange(steps_, {});
    AddLast(std::move(others_), others_max);
    steps_.insert(steps_.end(), effects.begin(), effects.end());
    std::stable_sort(steps_.begin(), steps_.end(), earlier);
    return FoldRepeats(std::move(steps_));
  }

 private:
  void Add(Duration at, ActorId actor, bool named, std::string text) {
    steps_.push_back({at, actor, named, std::move(text)});
  }

  void AddLast(std::vector<Step> steps, size_t count) {
    for (size_t i = steps.size() - std::min(count, steps.size()); i < steps.size(); ++i) {
      steps_.push_back(std::move(steps[i]));
    }
  }

  // Many links are often cut or healed in one moment.
  void AddFault(const RecordedMark& mark) {
    const absl::string_view text = WithoutMoment(mark.text);
    // What the operator does is recorded among the faults.
    if (absl::StartsWith(text, "operator: ")) {
      return others_.push_back({mark.at, kWorldActor, false, DescribeMark(mark)});
    }
    const absl::string_view verb = text.substr(0, text.find(' '));
    const std::string begin = absl::StrCat("fault: ", verb, " ");
    const bool same = !others_.empty() && others_.back().at == mark.at &&
                      absl::StartsWith(others_.back().text, begin) && text.size() > verb.size();
    if (same) {
      absl::StrAppend(&others_.back().text, ", ", text.substr(verb.size() + 1));
    } else {
      others_.push_back({mark.at, kWorldActor, false, absl::StrCat("fault: ", text)});
    }
  }

  bool ConcernsShard(const RecordedMark& mark) const {
    const bool install = mark.kind == Kind::kInstall;
    if (!install && mark.kind != Kind::kLeads && mark.kind != Kind::kFollows) return false;
    if (failure_.groups.count(mark.group) > 0) return true;
    return install && failure_.groups.empty() && failure_.Names(NodeOf(mark.actor));
  }

  // One that names nodes, and none of those that matter, is somebody else's.
  bool ConcernsFault(absl::string_view text) const {
    if (absl::StartsWith(text, "operator: ")) return true;
    if (failure_.nodes.empty() || !absl::StrContains(text, "node")) return true;
    const std::string padded = absl::StrCat(text, " ");
    return std::any_of(failure_.nodes.begin(), failure_.nodes.end(), [&](NodeId node) {
      return absl::StrContains(padded, absl::StrCat(NodeName(node), " ")) ||
             absl::StrContains(padded, absl::StrCat(NodeName(node), "}"));
    });
  }

  // "Append t7 log 7/8 commit 8 [7/9 noop]", "AppendReply t7 index 9", "Vote t7 log 6/8".
  bool BearsOnIt(absl::string_view part) const {
    const Clue& clue = failure_.clue;
    const std::string term = absl::StrCat(" t", clue.term.value(), " ");
    const bool of_term = clue.term == Term() || absl::StrContains(absl::StrCat(part, " "), term);
    if (clue.index == LogIndex()) return of_term && absl::StrContains(part, "Vote");
    const std::string index = absl::StrCat(clue.index.value());
    if (absl::StartsWith(part, "AppendReply")) {
      return absl::StrContains(absl::StrCat(part, " "), absl::StrCat(" index ", index, " "));
    }
    const size_t entries = part.find('[');
    return entries != absl::string_view::npos &&
           absl::StrContains(part.substr(entries), absl::StrCat("/", index, " "));
  }

  const Recording& recording_;
  const Failure& failure_;
  std::vector<Step> steps_;
  std::vector<Step> others_;  // Only the last of these are kept.
};

void AddSilentLinks(const Recording& recording, Duration at, std::vector<std::string>* lines) {
  struct Traffic {
    uint32_t arrived = 0;
    uint32_t lost = 0;
    RecordedMessage::Fate fate = RecordedMessage::Fate::kUnderWay;
  };
  std::map<std::pair<ActorId, ActorId>, Traffic> links;
  for (const RecordedMessage& message : recording.messages()) {
    if (message.sent + kSilence < at || message.sent > at) continue;
    Traffic& traffic = links[{message.from, message.to}];
    if (message.fate == RecordedMessage::Fate::kArrived) ++traffic.arrived;
    if (message.fate <= RecordedMessage::Fate::kArrived) continue;
    ++traffic.lost;
    traffic.fate = message.fate;
  }
  for (const auto& [ends, traffic] : links) {
    if (traffic.arrived > 0 || traffic.lost == 0) continue;
    if (traffic.fate == RecordedMessage::Fate::kReceiverDown) continue;
    lines->push_back(absl::StrCat(ActorName(ends.first), " -> ", ActorName(ends.second),
                                  ": no message arrives (", FateText(traffic.fate), ")"));
  }
}

std::string Headline(const RunResult& result, absl::string_view message) {
  if (result.verdict == RunResult::Verdict::kOk) return "No oracle failed.\n";
  const bool failed = result.verdict == RunResult::Verdict::kViolation;
  return absl::StrCat(failed ? "FAILED " : "undecided ", result.oracle, ": ", message, "\n");
}

// What the oracle names beside operations.
std::string NamedText(const Failure& failure, uint32_t shards, const Evidence& evidence) {
  const Clue& clue = failure.clue;
  std::vector<std::string> names;
  for (const NodeId node : clue.nodes) names.push_back(NodeName(node));
  for (const ShardId group : clue.groups) names.push_back(GroupName(group));
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  if (clue.term != Term()) names.push_back(absl::StrCat("term ", clue.term.value()));
  if (clue.index != LogIndex()) names.push_back(absl::StrCat("entry ", clue.index.value()));
  if (clue.txn != Timestamp()) names.push_back(absl::StrCat("transaction ", clue.txn.value()));
  for (const uint64_t id : failure.elements) {
    names.push_back(absl::StrCat("element ", id));
    if (shards != 0) absl::StrAppend(&names.back(), " (shard=", ShardOf(id, shards), ")");
  }
  for (const std::string& subject : evidence.subjects) {
    const auto same = [&](const std::string& name) {
      return name.substr(0, name.find(" (")) == subject;
    };
    if (std::none_of(names.begin(), names.end(), same)) names.push_back(subject);
  }
  return names.empty() ? "none" : absl::StrJoin(names, ", ");
}

// The marked steps come first, with as many of their nearest neighbors as fit on one screen.
std::string StoryText(const std::vector<Step>& steps, const Failure& failure) {
  std::multimap<Duration, size_t> by_distance;
  for (size_t i = steps.size(); i-- > 0;) {
    const auto distance = [&](Duration at) {
      return std::max(at, steps[i].at) - std::min(at, steps[i].at);
    };
    Duration nearest = distance(failure.to);
    for (const Step& step : steps) {
      if (step.named) nearest = std::min(nearest, distance(step.at));
    }
    if (!steps[i].named && failure.failed) by_distance.emplace(nearest, i);
  }
  std::set<size_t> deferred;
  for (auto it = by_distance.rbegin(); it != by_distance.rend(); ++it) {
    if (steps.size() - deferred.size() > kScreenSteps) deferred.insert(it->second);
  }
  std::string first =
      failure.failed
          ? "\nEvents that led to the failure (> marks those that touched its subject):\n"
          : "\nEvents:\n";
  std::string others = deferred.empty() ? "" : "\nOther events:\n";
  for (size_t i = 0; i < steps.size(); ++i) {
    absl::StrAppendFormat(deferred.contains(i) ? &others : &first, "%s%12s  %s\n",
                          steps[i].named ? ">" : " ", FormatTime(steps[i].at), steps[i].text);
  }
  return absl::StrCat(first, steps.empty() ? "  none\n" : "", others);
}

// Where the state of the cluster, or of both databases, begins in a message.
size_t StateOffset(absl::string_view message) {
  return std::min(
      {message.find(kClusterState), message.find("\n    on the source:\n"), message.size()});
}

// Rare paths say which corner of the program the run was in.
std::string RarePaths(const Recording& recording, Duration end) {
  std::map<std::string, uint32_t> hits;
  for (const RecordedMark& mark : recording.marks()) {
    const bool near = mark.at <= end && mark.at + Duration::Seconds(1) >= end;
    if (mark.kind == Kind::kProbe && near) ++hits[mark.text];
  }
  return absl::StrJoin(hits, ", ", [](std::string* out, const auto& hit) {
    absl::StrAppend(out, hit.first, hit.second > 1 ? absl::StrCat(" (", hit.second, ")") : "");
  });
}

}  // namespace

std::string VerdictText(const RunResult& result) {
  return BriefWithin(result.message.substr(0, StateOffset(result.message)));
}

std::string DescribeMark(const RecordedMark& mark) {
  const std::string actor = ActorName(mark.actor);
  switch (mark.kind) {
    case Kind::kLeads:
      return absl::StrCat(actor, " becomes leader of ", GroupName(mark.group), " in term ",
                          mark.term.value());
    case Kind::kFollows:
      return absl::StrCat(actor, " steps down as leader of ", GroupName(mark.group));
    case Kind::kStart:
      return absl::StrCat(actor, " starts");
    case Kind::kCrash:
      return absl::StrCat(actor, " crashes: ", mark.text);
    case Kind::kHalt:
      return absl::StrCat(actor, " halts: ", mark.text);
    case Kind::kInstall:
      return absl::StrCat(actor, " installs a snapshot of ", GroupName(mark.group), " at index ",
                          mark.text);
    case Kind::kProbe:
      return absl::StrCat(actor, " reaches ", mark.text);
    case Kind::kLog:
      return absl::StrCat(actor, " logs: ", mark.text);
    default:
      return BriefWithin(mark.text);
  }
}

std::vector<Step> TellStory(const Recording& recording, const Failure& failure,
                            const MessageDescriber& describe, size_t others_max,
                            const Evidence& evidence) {
  Teller teller(recording, failure);
  teller.TellFaults();
  teller.TellLastLogLines();
  teller.TellShards();
  teller.TellNodes();
  teller.TellWrites();
  for (const size_t i : failure.witness) teller.TellOperation(recording.ops()[i]);
  teller.TellEntries();
  teller.TellMessages(describe);
  return teller.Take(others_max, evidence.steps);
}

std::vector<std::string> StandingAt(const Recording& recording, Duration at) {
  std::map<ActorId, std::string> down;
  struct Leader {
    ActorId node;
    std::string text;
  };
  std::map<ShardId, Leader> leaders;
  for (const RecordedMark& mark : recording.marks()) {
    if (mark.at > at) break;
    const std::string since = absl::StrCat(" since ", FormatTime(mark.at));
    if (mark.kind == Kind::kStart) down.erase(mark.actor);
    if (mark.kind == Kind::kCrash || mark.kind == Kind::kHalt) {
      // The crash that follows a halt does not replace its reason.
      down.emplace(mark.actor,
                   absl::StrCat(ActorName(mark.actor), " is down", since, ": ", mark.text));
    }
    if (mark.kind == Kind::kLeads) {
      leaders[mark.group] = {
          mark.actor, absl::StrCat(GroupName(mark.group), " is led by ", ActorName(mark.actor),
                                   ", term ", mark.term.value(), ",", since)};
    }
    const auto led = leaders.find(mark.group);
    const bool goes = mark.kind == Kind::kFollows && led != leaders.end();
    if (!goes || led->second.node != mark.actor) continue;
    led->second.text = absl::StrCat(GroupName(mark.group), " has no leader", since);
  }
  std::vector<std::string> lines;
  for (const auto& [node, text] : down) lines.push_back(text);
  for (const auto& [group, leader] : leaders) {
    lines.push_back(
        absl::StrCat(leader.text, down.count(leader.node) > 0 ? ", which is down" : ""));
  }
  AddSilentLinks(recording, at, &lines);
  return lines;
}

std::string Explain(const Recording& recording, const RunResult& result,
                    const MessageDescriber& describe, size_t lines_max, const Evidence& evidence) {
  const Failure failure = FindFailure(recording, result);
  const absl::string_view message = result.message;
  const size_t state_at = StateOffset(message);
  std::string text = CauseBlock(result, evidence.cause);
  absl::StrAppend(&text, text.empty() ? "" : "\n", Headline(result, VerdictText(result)));
  if (failure.failed)
    absl::StrAppend(&text, "Involved: ", NamedText(failure, recording.shards(), evidence), ".\n");
  absl::StrAppend(&text,
                  StoryText(TellStory(recording, failure, describe, lines_max, evidence), failure));
  absl::StrAppend(&text, "\nState at ", FormatTime(failure.noticed), ":\n");
  for (const std::string& line : StandingAt(recording, failure.noticed)) {
    absl::StrAppend(&text, "  ", line, "\n");
  }
  const std::string paths = RarePaths(recording, failure.noticed);
  if (!paths.empty()) absl::StrAppend(&text, "  probes hit in the last second: ", paths, "\n");
  if (state_at < message.size()) {
    absl::StrAppend(
        &text, "\nState at the end of the run:",
        absl::StrReplaceAll(message.substr(state_at), {{kClusterState, "\n  "}, {"\n    ", "\n"}}),
        "\n");
  }
  return text;
}

}  // namespace graphdb::sim
