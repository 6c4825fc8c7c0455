#include "sim/explain/cause/evidence.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/analyses.h"
#include "sim/explain/cause/facts.h"
#include "sim/explain/cause/subjects.h"
#include "sim/explain/cause/versions.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim::cause {
namespace {

using Kind = Subject::Kind;

constexpr size_t kSubjectsMax = 10;
constexpr size_t kFactsMax = 16;
constexpr size_t kFactsBesideWitnessMax = 6;
constexpr size_t kSideFactsMax = 3;  // of one kind, unless they touched the main subject
constexpr size_t kChangesMax = 3;    // of one fact
constexpr size_t kContextFactsMax = 4;
constexpr Duration kPlaceContextMax = Duration::Seconds(3);
constexpr size_t kPartBytesMax = 130;

struct Query {
  Names names;
  std::vector<Subject> subjects;
  std::string topic;  // The oracle's name, which the probes and the state of its feature contain.
  Duration focus;
  Duration until;
  // Only facts that name a subject count, not those of the topic or of a floor that passes it.
  bool strict = false;

  void Add(absl::string_view text, bool of_source = false) {
    for (const Subject& subject : SubjectsIn(text, names, of_source)) {
      if (subjects.size() < kSubjectsMax && !absl::c_linear_search(subjects, subject))
        subjects.push_back(subject);
    }
  }

  std::vector<uint64_t> Numbers(Kind kind) const {
    std::vector<uint64_t> numbers;
    for (const Subject& subject : subjects) {
      if (subject.kind == kind) numbers.push_back(subject.number);
    }
    return numbers;
  }

  bool IsSpecific(size_t i) const {
    return i < subjects.size() && subjects[i].kind != Kind::kPlace;
  }

  // Returns indexes of `subjects`. The one past their end stands for the topic.
  std::set<size_t> TouchedBy(const Fact& fact, const Fact::Part& part) const {
    const std::vector<Subject> mentioned = SubjectsIn(part.text, names, IsSourceActor(fact.actor));
    std::set<size_t> touched;
    for (size_t i = 0; i < subjects.size(); ++i) {
      const Subject& subject = subjects[i];
      // In a state record, "node 2" is a server.
      if (subject.kind == Kind::kElement && fact.kind == Fact::Kind::kState) continue;
      const bool passed = subject.kind == Kind::kTimestamp && part.above < subject.number &&
                          subject.number <= part.through &&
                          (!strict || fact.kind == Fact::Kind::kObject);
      if (passed || absl::c_linear_search(mentioned, subject)) touched.insert(i);
    }
    if (!strict && fact.kind != Fact::Kind::kData && absl::StrContains(part.text, " " + topic))
      touched.insert(subjects.size());
    return touched;
  }
};

void AddSubjects(const Failure& failure, const Recording& recording, absl::string_view message,
                 Query* query) {
  const Clue& clue = failure.clue;
  const bool of_source = absl::ConsumePrefix(&message, "on the source: ");
  for (const uint64_t id : failure.elements) query->Add(absl::StrCat("element ", id));
  if (clue.txn != Timestamp()) query->Add(absl::StrCat("transaction ", clue.txn.value()));
  query->Add(message.substr(0, message.find('\n')), of_source);
  for (const NodeId node : clue.nodes) query->Add(NodeName(node), of_source);
  for (const ShardId group : clue.groups) query->Add(GroupName(group), of_source);
  query->Add(absl::StrCat(clue.expected, "; ", clue.observed), of_source);
  // The details of a message often list every server and group.
  const size_t leading = query->subjects.size();
  for (const Subject& subject : SubjectsIn(message, query->names)) {
    if (subject.kind != Kind::kPlace || leading == 0) query->Add(subject.text, of_source);
  }
  for (const size_t i : failure.witness) {
    const RecordedOp& op = recording.ops()[i];
    if (failure.elements.empty()) query->Add(Brief(op.text));
    if (op.request.sequence == 0) continue;
    query->Add(absl::StrCat("request ", op.request.sequence, " of session ", op.request.session));
  }
}

// The fact with those of its changes that touched the most subjects, or else its first changes.
std::string TextOf(const Fact& fact, const Query& query) {
  std::multimap<size_t, absl::string_view, std::greater<>> changes;
  for (size_t i = 1; i < fact.parts.size(); ++i) {
    changes.emplace(query.TouchedBy(fact, fact.parts[i]).size(), fact.parts[i].text);
  }
  std::string text =
      Shorten(fact.parts[0].text, changes.empty() ? 2 * kPartBytesMax : kPartBytesMax);
  size_t shown = 0;
  for (const auto& [touched, change] : changes) {
    if (touched == 0 && (shown > 0 || fact.kind != Fact::Kind::kData)) break;
    if (++shown > kChangesMax || text.size() > 2 * kPartBytesMax) return text + "; ...";
    absl::StrAppend(&text, "; ", Shorten(change, kPartBytesMax));
  }
  return text;
}

// Each pair of a subject and a kind of fact has a queue. It begins nearest to the focus.
// Places count only if there is no other subject. They share their queues, in which the facts that
// touched two of them come first.
using Rank = std::tuple<int, Duration, size_t>;
using Queues = std::map<std::pair<size_t, Fact::Kind>, std::set<Rank>>;

Queues QueuesOf(const std::vector<Fact>& facts, const Query& query) {
  const bool only_places = query.Numbers(Kind::kPlace).size() == query.subjects.size();
  Queues queues;
  for (size_t i = 0; i < facts.size(); ++i) {
    const Fact& fact = facts[i];
    if (fact.at > query.until) continue;
    std::set<size_t> touched;
    for (const Fact::Part& part : fact.parts) touched.merge(query.TouchedBy(fact, part));
    const Duration distance = std::max(fact.at, query.focus) - std::min(fact.at, query.focus);
    const int weight = static_cast<int>(std::min<size_t>(touched.size(), only_places ? 2 : 1));
    for (const size_t subject : touched) {
      const bool place = subject < query.subjects.size() && !query.IsSpecific(subject);
      if (place && (!only_places || fact.kind == Fact::Kind::kProbe)) continue;
      queues[{place ? 0 : subject, fact.kind}].emplace(-weight, distance, i);
    }
  }
  return queues;
}

// The queues take turns, so that the many writes to one element do not displace a rare event.
std::vector<Step> Select(const std::vector<Fact>& facts, const Query& query, size_t count) {
  Queues queues = QueuesOf(facts, query);
  std::map<size_t, Step> chosen;
  std::set<std::string> texts;
  for (size_t round = 0; round < count; ++round) {
    for (auto& [key, queue] : queues) {
      const bool topic = key.first == query.subjects.size() && key.first > 0;
      if (round >= (key.first == 0 && query.IsSpecific(0) ? count : topic ? 1 : kSideFactsMax))
        continue;
      while (!queue.empty() && chosen.size() < count) {
        const size_t i = std::get<size_t>(queue.extract(queue.begin()).value());
        if (chosen.contains(i)) break;
        const auto [text, fresh] = texts.insert(TextOf(facts[i], query));
        if (!fresh) continue;
        chosen[i] = {facts[i].at, facts[i].actor, true, *text};
        break;
      }
    }
  }
  std::vector<Step> steps;
  for (auto& [i, step] : chosen) steps.push_back(std::move(step));
  return steps;
}

// The time at which the stored versions reached the first timestamp among the subjects.
std::optional<Duration> TimeOfTimestamp(const std::vector<Fact>& facts, const Query& query) {
  const std::vector<uint64_t> named = query.Numbers(Kind::kTimestamp);
  for (const Fact& fact : facts) {
    if (!named.empty() && fact.newest.value() >= named[0]) return fact.at;
  }
  return std::nullopt;
}

// The last facts about the subjects, for the block. A place counts if there is no other subject.
void AddContext(const std::vector<Fact>& facts, Query query, Duration until, Cause* cause) {
  query.focus = query.until = until;
  query.strict = true;
  std::vector<Step> steps = Select(facts, query, kContextFactsMax);
  absl::c_stable_sort(steps, [](const Step& a, const Step& b) { return a.at < b.at; });
  const bool only_places = query.Numbers(Kind::kPlace).size() == query.subjects.size();
  for (const Step& step : steps) {
    if (!only_places || step.at + kPlaceContextMax >= until)
      cause->Add("Earlier", Timed(step.at, step.text));
  }
}

// For an oracle that gives no values: what its message names, as the message calls it.
std::string SubjectText(const Query& query, absl::string_view headline) {
  std::vector<std::string> names;
  for (const Subject& subject : SubjectsIn(headline, query.names)) {
    const std::string txn = absl::StrCat("transaction ", subject.number);
    const bool is_txn = subject.kind == Kind::kTimestamp && absl::StrContains(headline, txn);
    names.push_back(is_txn ? txn : subject.text);
  }
  for (const Subject& subject : query.subjects) {
    if (names.empty() && subject.kind != Kind::kTimestamp) names.push_back(subject.text);
  }
  return absl::StrJoin(names, ", ");
}

// The more specific analyses come first.
Diagnosis Diagnose(const Case& c) {
  for (const auto analysis :
       {FindFailingEvent, RepeatCheck, FindRepetition, FindOtherVersion, CompareDatabases,
        FindWrongAnswer, FindRejectedEntry, FindWrongSnapshot, FindMissedConflict}) {
    if (std::optional<Diagnosis> found = analysis(c)) return *std::move(found);
  }
  return DescribeSurroundings(c);
}

Db FailingDatabase(const Journal& journal, absl::string_view message) {
  if (!journal.source()) return 0;
  if (absl::StartsWith(message, "on the source: ")) return *journal.source();
  return journal.source() == 0 ? 1 : 0;
}

}  // namespace

Evidence FindEvidence(const Journal& journal, const Recording& recording, const RunResult& result,
                      const MessageDescriber& describe, absl::string_view replay) {
  if (result.verdict != RunResult::Verdict::kViolation) return {};
  if (!journal.complete())
    return {.cause = {.summary = "the run is too long for the journal. Shrink it first"}};
  const Failure failure = FindFailure(recording, result);
  const std::string message = VerdictText(result);
  const std::vector<Fact> facts = ListFacts(journal, recording);
  Query query{{},
              {},
              absl::StrReplaceAll(absl::StripSuffix(result.oracle, "s"), {{"-", "_"}}),
              failure.to,
              failure.until};
  for (const Fact& fact : facts) {
    if (fact.kind != Fact::Kind::kState) continue;
    for (const Fact::Part& part : fact.parts) CollectNames(part.text, &query.names);
  }
  AddSubjects(failure, recording, message, &query);
  Case c{journal, recording, result, failure, facts, describe, {}, {}, {}};
  c.headline = message.substr(0, message.find('\n'));
  c.db = FailingDatabase(journal, message);
  if (const auto ids = query.Numbers(Kind::kElement); !ids.empty()) c.element = ids.front();
  Diagnosis found = Diagnose(c);
  Evidence evidence{.cause = std::move(found.cause)};
  Cause& cause = evidence.cause;
  // The story itself has the last log lines and the halts of a server that has halted.
  if (result.clue.halted_at) return evidence;
  if (failure.witness.empty()) query.focus = TimeOfTimestamp(facts, query).value_or(failure.to);
  if (found.write != nullptr) {
    cause.stop = absl::StrCat(replay, " --until event:", found.write->event);
    query.Add(cause.subject.substr(0, cause.subject.find('(')),
              found.write->db == journal.source());
    query.focus = found.write->at;
  }
  if (found.context_until) AddContext(facts, query, *found.context_until, &cause);
  for (const Subject& subject : query.subjects) evidence.subjects.push_back(subject.text);
  if (cause.subject.empty() && cause.observed.empty() && result.clue.observed.empty())
    cause.subject = SubjectText(query, c.headline);
  const bool told = !failure.witness.empty() && !journal.source();
  evidence.steps = Select(facts, query, told ? kFactsBesideWitnessMax : kFactsMax);
  return evidence;
}

}  // namespace graphdb::sim::cause
