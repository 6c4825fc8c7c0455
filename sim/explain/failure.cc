#include "sim/explain/failure.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "sim/explain/element_writes.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// Of an oracle that looks after every event: what it says has just happened.
constexpr Duration kMoment = Duration::Milliseconds(400);
// Of operations that were never answered, where liveness names none.
constexpr size_t kUnansweredMax = 6;
constexpr size_t kElementsMax = 4;
constexpr size_t kNearWritesMax = 2;
constexpr size_t kOverlappingWritesMax = 6;
constexpr size_t kKeyWritesMax = 2;

struct Named {
  uint32_t client = 0;
  int64_t us = 0;
};

bool TakeNumber(absl::string_view* text, int64_t* number) {
  size_t digits = 0;
  while (digits < text->size() && absl::ascii_isdigit((*text)[digits])) ++digits;
  if (digits == 0 || !absl::SimpleAtoi(text->substr(0, digits), number)) return false;
  text->remove_prefix(digits);
  return true;
}

bool Take(absl::string_view* text, absl::string_view prefix) {
  if (!absl::StartsWith(*text, prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

// Every client3@12.345678s of the text.
std::vector<Named> OpsNamedIn(absl::string_view text) {
  std::vector<Named> named;
  for (;;) {
    const size_t at = text.find("client");
    if (at == absl::string_view::npos) return named;
    text.remove_prefix(at + 6);
    absl::string_view rest = text;
    int64_t client = 0;
    int64_t seconds = 0;
    int64_t us = 0;
    const bool good = TakeNumber(&rest, &client) && Take(&rest, "@") &&
                      TakeNumber(&rest, &seconds) && Take(&rest, ".") && TakeNumber(&rest, &us);
    if (good) named.push_back({static_cast<uint32_t>(client), seconds * 1'000'000 + us});
  }
}

// The numbers that follow the name in the text.
std::vector<int64_t> NumbersAfter(absl::string_view name, absl::string_view text) {
  std::vector<int64_t> numbers;
  for (size_t at = text.find(name); at != absl::string_view::npos; at = text.find(name)) {
    text.remove_prefix(at + name.size());
    int64_t number = 0;
    if (TakeNumber(&text, &number)) numbers.push_back(number);
  }
  return numbers;
}

// Only the first line of a message is about the failure itself.
Clue ClueIn(absl::string_view message) {
  message = message.substr(0, message.find_first_of(";\n"));
  Clue clue;
  for (const int64_t node : NumbersAfter("node", message)) {
    if (node >= 1 && node <= kNodeCountMax) {
      clue.nodes.push_back(NodeId(static_cast<uint32_t>(node - 1)));
    }
  }
  for (const absl::string_view name : {"shard=", "shard "}) {
    for (const int64_t shard : NumbersAfter(name, message)) {
      clue.groups.push_back(ShardId(static_cast<uint16_t>(shard)));
    }
  }
  return clue;
}

int64_t Microseconds(Duration time) { return time.nanoseconds() / 1'000; }

bool IsNamed(const RecordedOp& op, const std::vector<Named>& named) {
  return std::any_of(named.begin(), named.end(), [&op](const Named& name) {
    return ClientActor(name.client) == op.client && Microseconds(op.invoked) <= name.us &&
           (!op.done || name.us <= Microseconds(op.completed));
  });
}

void AddWitness(const Recording& recording, const RunResult& result, Failure* failure) {
  const std::vector<RecordedOp>& ops = recording.ops();
  const std::vector<Named> named = OpsNamedIn(result.message);
  for (size_t i = 0; i < ops.size(); ++i) {
    if (IsNamed(ops[i], named)) failure->witness.push_back(i);
  }
  if (result.oracle != "liveness" || !result.clue.groups.empty()) return;
  for (size_t i = 0; i < ops.size() && failure->witness.size() < kUnansweredMax; ++i) {
    if (!ops[i].done) failure->witness.push_back(i);
  }
}

std::vector<size_t> LastOf(std::vector<size_t> list, size_t count) {
  if (list.size() > count) list.erase(list.begin(), list.end() - static_cast<ptrdiff_t>(count));
  return list;
}

Duration EndOf(const RecordedOp& op) { return op.done ? op.completed : op.invoked; }

void AddElements(const Recording& recording, Failure* failure) {
  std::vector<uint64_t>& elements = failure->elements;
  const auto add = [&elements](const std::vector<uint64_t>& ids) {
    for (const uint64_t id : ids) {
      const bool known = std::find(elements.begin(), elements.end(), id) != elements.end();
      if (id != 0 && !known && elements.size() < kElementsMax) elements.push_back(id);
    }
  };
  add(failure->clue.elements);
  if (elements.empty()) {
    for (const size_t i : failure->witness) add(ElementsAskedBy(recording.ops()[i]));
  }
  if (recording.shards() == 0) return;
  for (const uint64_t id : elements) {
    failure->groups.insert(ShardId(static_cast<uint16_t>(ShardOf(id, recording.shards()))));
  }
}

bool IsWitness(const Failure& failure, size_t op) {
  return std::find(failure.witness.begin(), failure.witness.end(), op) != failure.witness.end();
}

// The writes that the clue identifies, of those that began no later than `until`.
std::vector<size_t> NamedWrites(const Recording& recording, const Clue& clue, Duration until) {
  if (clue.tag) return WritesWithTag(recording, *clue.tag, until);
  if (clue.elements.empty()) return {};
  return LastOf(WritesTo(recording, clue.elements.front(), until), kKeyWritesMax);
}

// For each element: the writes that overlap the failure's time, the nearest ones on either side
// of it, and those that delete it.
void AddWrites(const Recording& recording, Failure* failure) {
  const std::vector<RecordedOp>& ops = recording.ops();
  for (const uint64_t element : failure->elements) {
    std::vector<size_t> before, during, after;
    for (const size_t i : WritesTo(recording, element, failure->until)) {
      if (IsWitness(*failure, i) || absl::StartsWith(ops[i].result, "failed")) continue;
      if (Deletes(ops[i], element)) failure->writes.insert(i);
      (ops[i].invoked > failure->to                      ? after
       : ops[i].done && ops[i].completed < failure->from ? before
                                                         : during)
          .push_back(i);
    }
    std::stable_sort(before.begin(), before.end(),
                     [&ops](size_t a, size_t b) { return ops[a].completed < ops[b].completed; });
    after.resize(std::min(after.size(), kNearWritesMax));
    for (const std::vector<size_t>& writes :
         {LastOf(before, kNearWritesMax), LastOf(during, kOverlappingWritesMax), after}) {
      failure->writes.insert(writes.begin(), writes.end());
    }
  }
}

// The writes whose transactions had committed but were not finished on all shards at the failure's
// time. A read that sees only a part of a transaction sees a part of one of these.
std::vector<size_t> HalfAppliedWrites(const Recording& recording, const Failure& failure) {
  std::map<Timestamp, TraceEvent::Request> decided;
  std::set<TraceEvent::Request> unfinished;
  for (const RecordedEntry& entry : recording.entries()) {
    if (entry.what == "decide" && entry.commit != Timestamp() && entry.at <= failure.to) {
      decided.emplace(entry.txn, entry.request);
    }
    const auto txn = decided.find(entry.txn);
    if (txn != decided.end() && entry.at >= failure.from) unfinished.insert(txn->second);
  }
  std::vector<size_t> writes;
  for (const size_t i : failure.writes) {
    if (unfinished.count(recording.ops()[i].request) > 0) writes.push_back(i);
  }
  return LastOf(std::move(writes), kKeyWritesMax);
}

void AddKeyWrites(const Recording& recording, Duration end, Failure* failure) {
  // A tagged write may be acknowledged only after the read that saw it.
  std::vector<size_t> key =
      NamedWrites(recording, failure->clue, failure->clue.tag ? end : failure->until);
  const bool only_reads =
      std::none_of(failure->witness.begin(), failure->witness.end(),
                   [&](size_t i) { return recording.ops()[i].request.sequence != 0; });
  if (key.empty() && only_reads) key = HalfAppliedWrites(recording, *failure);
  std::set<TraceEvent::Request> requests;
  for (const size_t i : key) {
    if (IsWitness(*failure, i)) continue;
    failure->key_writes.insert(i);
    failure->writes.insert(i);
    if (recording.ops()[i].request.sequence != 0) requests.insert(recording.ops()[i].request);
  }
  for (const RecordedEntry& entry : recording.entries()) {
    if (entry.commit != Timestamp() && requests.count(entry.request) > 0)
      failure->txns.insert(entry.txn);
  }
}

// A halt for another reason may have interrupted the series that the verdict reports.
Duration FirstHalt(const Recording& recording, NodeId node, Duration reported) {
  std::vector<const RecordedMark*> halts;
  for (const RecordedMark& mark : recording.marks()) {
    const bool halts_here = mark.kind == TraceEvent::Kind::kHalt && mark.actor == NodeActor(node);
    if (halts_here && mark.at <= reported) halts.push_back(&mark);
  }
  for (const RecordedMark* halt : halts) {
    if (halt->text == halts.back()->text) return halt->at;
  }
  return reported;
}

void AddTouched(const Recording& recording, Failure* failure) {
  std::set<TraceEvent::Request> requests;

  for (const size_t i : failure->witness) {
    const RecordedOp& op = recording.ops()[i];
    if (op.request.sequence != 0) requests.insert(op.request);
    for (const RecordedOp::Attempt& attempt : op.attempts) {
      if (IsNodeActor(attempt.gateway)) failure->nodes.insert(NodeOf(attempt.gateway));
    }
  }
  if (failure->clue.txn != Timestamp()) failure->txns.insert(failure->clue.txn);
  for (const RecordedEntry& entry : recording.entries()) {
    if (requests.count(entry.request) > 0) failure->txns.insert(entry.txn);
    if (failure->txns.count(entry.txn) > 0) failure->groups.insert(entry.group);
  }
  failure->nodes.insert(failure->clue.nodes.begin(), failure->clue.nodes.end());
  failure->groups.insert(failure->clue.groups.begin(), failure->clue.groups.end());
}

void SetMoment(const Recording& recording, const RunResult& result, Failure* failure) {
  const Clue& clue = failure->clue;
  failure->to = clue.halted_at && !clue.nodes.empty()
                    ? FirstHalt(recording, clue.nodes.front(), *clue.halted_at)
                    : result.virtual_time;
  failure->from = failure->to - std::min(kMoment, failure->to);
  if (!failure->witness.empty()) {
    failure->from = recording.ops()[failure->witness.front()].invoked;
    failure->to = failure->from;
    for (const size_t i : failure->witness) {
      failure->to = std::max(failure->to, EndOf(recording.ops()[i]));
    }
    return;
  }
  std::vector<Duration> steps;
  for (const RecordedEntry& entry : recording.entries()) {
    if (entry.txn != Timestamp() && entry.txn == failure->clue.txn) steps.push_back(entry.at);
  }
  if (steps.empty() || steps.back() >= failure->from) return;
  failure->from = steps.front();
  failure->to = steps.back();
}

}  // namespace

bool Failure::Names(NodeId node) const {
  return std::find(clue.nodes.begin(), clue.nodes.end(), node) != clue.nodes.end();
}

bool Failure::Names(ShardId group) const {
  return std::find(clue.groups.begin(), clue.groups.end(), group) != clue.groups.end();
}

bool Failure::Names(const RecordedEntry& entry) const {
  if (entry.txn != Timestamp() && txns.count(entry.txn) > 0) return true;
  return !clue.groups.empty() && clue.groups.front() == entry.group && clue.index != LogIndex() &&
         clue.index == entry.index;
}

Failure FindFailure(const Recording& recording, const RunResult& result) {
  Failure failure;
  failure.failed = result.verdict != RunResult::Verdict::kOk;
  failure.from = result.virtual_time;
  failure.to = result.virtual_time;
  failure.until = result.virtual_time;
  failure.noticed = result.virtual_time;
  if (!failure.failed) return failure;
  failure.clue = result.clue;
  if (failure.clue.halted_at) {
    failure.clue.groups = ClueIn(result.message).groups;
  } else {
    AddWitness(recording, result, &failure);
  }
  const bool names_operation = !failure.witness.empty();
  const bool silent = failure.clue.nodes.empty() && failure.clue.groups.empty() &&
                      failure.clue.txn == Timestamp() && failure.clue.elements.empty() &&
                      !failure.clue.tag;
  if (silent && !names_operation) {
    const Clue named = ClueIn(result.message);
    failure.clue.nodes = named.nodes;
    failure.clue.groups = named.groups;
  }
  AddElements(recording, &failure);
  // An oracle that names a group or checks a node's memory fails at the end of the run.
  const bool of_memory = result.oracle == "caches" || result.oracle == "image";
  if (!names_operation && failure.clue.groups.empty() && !of_memory) {
    failure.witness = NamedWrites(recording, failure.clue, result.virtual_time);
  }
  SetMoment(recording, result, &failure);
  failure.until =
      names_operation ? failure.to : failure.clue.halted_at.value_or(result.virtual_time);
  failure.noticed = failure.clue.halted_at ? failure.to : failure.until;
  AddWrites(recording, &failure);
  AddKeyWrites(recording, result.virtual_time, &failure);
  AddTouched(recording, &failure);
  return failure;
}

}  // namespace graphdb::sim
