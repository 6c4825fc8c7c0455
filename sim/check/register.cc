#include "sim/check/register.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "sim/check/register_zones.h"

namespace graphdb::sim {
namespace {

std::string Show(const std::optional<int64_t>& value) {
  return value ? absl::StrCat(*value) : "nothing";
}

std::string Show(const Mop& mop) {
  switch (mop.kind) {
    case Mop::Kind::kRead:
      return absl::StrCat("read ", Show(mop.value));
    case Mop::Kind::kCas:
      return absl::StrCat("cas ", Show(mop.expected), " -> ", Show(mop.value));
    case Mop::Kind::kMismatch:
      return absl::StrCat("cas ", Show(mop.expected), " -> ", Show(mop.value), " refused");
    default:
      return absl::StrCat("write ", Show(mop.value));
  }
}

std::string Show(const Op& op, const HistoryNames& names) {
  return absl::StrCat(names.Operation(op), " (", names.Answer(op), ") ", Show(op.mops[0]));
}

// One line for each; of many the first and the last.
std::string Lines(const History& history, const std::vector<size_t>& ops,
                  const HistoryNames& names) {
  constexpr size_t kEnds = 5;
  std::string lines;
  for (size_t i = 0; i < ops.size(); ++i) {
    if (i == kEnds && ops.size() > 2 * kEnds) {
      i = ops.size() - kEnds;
      absl::StrAppend(&lines, "\n    ... ", i - kEnds, " more");
    }
    absl::StrAppend(&lines, "\n    ", Show(history[ops[i]], names));
  }
  return lines;
}

struct Judged {
  LinearizeVerdict verdict = LinearizeVerdict::kLinearizable;
  std::string proof;          // kViolation
  std::string observed = {};  // likewise: the operations of the proof, in one line
};

// `ops`: those on one register.
Judged JudgeOne(const History& history, const std::vector<size_t>& ops, uint64_t budget,
                const HistoryNames& names) {
  std::vector<TimedCall<RegisterCall>> calls;
  for (const size_t i : ops) {
    const Op& op = history[i];
    const Mop& mop = op.mops[0];
    calls.push_back({op.invoked, op.completed, op.outcome == Outcome::kInfo,
                     RegisterCall{mop.kind, mop.value, mop.expected}});
  }
  const auto lines = [&](std::vector<size_t> proof) {
    for (size_t& call : proof) call = ops[call];
    return Lines(history, proof, names);
  };
  const auto in_short = [&](const std::vector<size_t>& proof) {
    return absl::StrJoin(proof, ", ", [&](std::string* out, size_t call) {
      *out += Show(history[ops[call]].mops[0]);
    });
  };
  const ZoneAnswer zones = JudgeByZones(calls);
  if (zones.verdict == LinearizeVerdict::kLinearizable) return {zones.verdict, ""};
  if (zones.verdict == LinearizeVerdict::kViolation) {
    return {zones.verdict, absl::StrCat(zones.why, lines(zones.proof)),
            absl::StrCat(zones.why, " ", in_short(zones.proof))};
  }
  const LinearizeResult search = Linearize<RegisterModel>(calls, budget);
  if (search.verdict != LinearizeVerdict::kViolation) return {search.verdict, ""};
  return {search.verdict,
          absl::StrCat("the first operation cannot be ordered after the others:\n    ",
                       Show(history[ops[search.stuck]], names), lines(search.last)),
          absl::StrCat(in_short({search.stuck}), " after ", in_short(search.last))};
}

}  // namespace

bool RegisterModel::Step(const State& state, const Call& call, State* next) {
  if (call.kind == Mop::Kind::kMismatch) {
    *next = state;
    return state != call.expected;
  }
  *next = call.value;
  if (call.kind == Mop::Kind::kRead) return state == call.value;
  return call.kind == Mop::Kind::kWrite || state == call.expected;
}

uint64_t RegisterModel::Hash(const State& state) {
  return state ? linearize_internal::Scramble(static_cast<uint64_t>(*state) + 0x51ed27) : 0;
}

RegisterVerdict CheckRegisters(const History& history, uint64_t budget_per_key,
                               const HistoryNames& names) {
  std::map<uint64_t, std::vector<size_t>> by_key;
  for (size_t i = 0; i < history.size(); ++i) {
    const Op& op = history[i];
    GRAPHDB_CHECK_EQ(op.mops.size(), 1u);
    const bool informs = op.outcome != Outcome::kFail;
    const bool unread = op.outcome == Outcome::kInfo && op.mops[0].kind == Mop::Kind::kRead;
    if (informs && !unread) by_key[op.mops[0].key].push_back(i);
  }
  RegisterVerdict verdict;
  for (const auto& [key, ops] : by_key) {
    const Judged judged = JudgeOne(history, ops, budget_per_key, names);
    if (judged.verdict == LinearizeVerdict::kUndecided) verdict.verdict = judged.verdict;
    if (judged.verdict != LinearizeVerdict::kViolation) continue;
    const std::string name = names.Key(key);  // empty in a file without keys
    verdict.verdict = judged.verdict;
    verdict.violation = Violation{"register",
                                  absl::StrCat("register", name.empty() ? "" : " ", name,
                                               " is not linearizable; ", judged.proof),
                                  WithValues("the value of the latest write", judged.observed)};
    if (!names.of_file) verdict.violation->clue.elements = {key};
    return verdict;
  }
  return verdict;
}

}  // namespace graphdb::sim
