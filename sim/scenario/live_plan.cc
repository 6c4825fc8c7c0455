#include "sim/scenario/live_plan.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;
using Who = LiveStep::Who;
using Pair = std::pair<absl::string_view, absl::string_view>;

constexpr size_t kStepsMax = 1000;
constexpr uint32_t kMsMax = 60'000;
constexpr uint32_t kAny = ~uint32_t{0};

// A fault has the name of its kind.
constexpr absl::string_view kActionNames[] = {
    "start",    "pause",   "resume",       "throttle", "shift",    "schedule", "cutover",
    "rollback", "dry-run", "repair",       "abort",    "finalize", "wait",     "sync",
    "verify",   "import",  "release",      "occupy",   "damage",   "reuse",    "misuse",
    "",         "cut",     "lose-cluster", "replace"};
constexpr absl::string_view kWhoNames[] = {"source", "leader", "other",   "cluster", "proxy1",
                                           "proxy2", "proxy3", "clients", "operator"};

struct Number {
  absl::string_view name;
  uint32_t LivePlan::* member;
  uint32_t least;
  uint32_t most;
};

constexpr Number kNumbers[] = {{"proxies", &LivePlan::proxies, 1, kProxiesMax},
                               {"cluster_nodes", &LivePlan::cluster_nodes, 1, 3},
                               {"held_max", &LivePlan::held_max, 1, kAny},
                               {"stray_proxy", &LivePlan::stray_proxy, 0, 1},
                               {"ask_laggard", &LivePlan::ask_laggard, 0, 1},
                               {"feed", &LivePlan::feed, 0, 2},
                               {"backup", &LivePlan::backup, 0, 3},
                               {"abandon", &LivePlan::abandon_percent, 0, 100},
                               {"pace_ms", &LivePlan::pace_ms, 1, kMsMax},
                               {"timeout_ms", &LivePlan::timeout_ms, 100, kMsMax},
                               {"read_percent", &LivePlan::read_percent, 0, 100},
                               {"direct_percent", &LivePlan::direct_percent, 0, 100},
                               {"sessionless_percent", &LivePlan::sessionless_percent, 0, 100},
                               {"impatient_percent", &LivePlan::impatient_percent, 0, 100},
                               {"tardy_percent", &LivePlan::tardy_percent, 0, 100},
                               {"late_percent", &LivePlan::late_percent, 0, 100},
                               {"broken_percent", &LivePlan::broken_percent, 0, 100},
                               {"transaction_percent", &LivePlan::transaction_percent, 0, 100},
                               {"page_keys", &LivePlan::page_keys, 1, kAny},
                               {"digest_keys", &LivePlan::digest_keys, 1, kAny},
                               {"retry_records", &LivePlan::retry_records, 1, kAny},
                               {"pull_bytes", &LivePlan::pull_bytes, 1, kAny},
                               {"pull_ms", &LivePlan::pull_ms, 1, 200},
                               {"checkpoint_ms", &LivePlan::checkpoint_ms, 1, kMsMax},
                               {"read_wait_ms", &LivePlan::read_wait_ms, 1, kMsMax},
                               {"switch_ms", &LivePlan::switch_ms, 1, kMsMax},
                               {"dedupe_periods", &LivePlan::dedupe_periods, 0, kAny},
                               {"source_oracle", &LivePlan::source_oracle, 0, kAny},
                               {"cluster_oracle", &LivePlan::cluster_oracle, 0, kAny}};

// The largest number that the action takes; 0 if it takes none.
uint32_t NumberMax(Action action) {
  switch (action) {
    case Action::kThrottle:
      return kAny;
    case Action::kShift:
      return 100;
    case Action::kSchedule:
      return kMsMax;
    case Action::kDamage:
      return 2;
    default:
      return 0;
  }
}

// `pause` is a command here.
absl::string_view FaultName(PlannedFault::Kind kind) {
  return kind == PlannedFault::Kind::kPause ? "stall" : PlannedFaultName(kind);
}

absl::string_view WhoName(Who who) { return kWhoNames[static_cast<size_t>(who)]; }

bool ParseWho(absl::string_view text, Who* who) {
  const auto* const found = std::find(std::begin(kWhoNames), std::end(kWhoNames), text);
  if (found == std::end(kWhoNames)) return false;
  *who = static_cast<Who>(found - std::begin(kWhoNames));
  return true;
}

// Removes `mark` and the number behind it from the end of `text`, if they are there.
bool TakeSuffix(char mark, absl::string_view* text, uint32_t* number) {
  const size_t at = text->rfind(mark);
  if (at == absl::string_view::npos) return true;
  const absl::string_view digits = text->substr(at + 1);
  *text = text->substr(0, at);
  return absl::SimpleAtoi(digits, number) && *number <= kMsMax;
}

bool ParseFault(absl::string_view name, absl::string_view argument, LiveStep* step) {
  step->action = Action::kFault;
  for (int kind = 0; kind < kPlannedFaultKinds; ++kind) {
    step->fault = static_cast<PlannedFault::Kind>(kind);
    if (name != FaultName(step->fault)) continue;
    if (!ParseWho(argument, &step->who) || step->who == Who::kClients) return false;
    // Only nodes have disks and peers.
    const bool stalls = step->fault == PlannedFault::Kind::kPause && step->who != Who::kOperator;
    return step->who <= Who::kCluster || step->fault == PlannedFault::Kind::kKill || stalls;
  }
  return false;
}

bool ParseStep(absl::string_view text, LiveStep* step) {
  if (!TakeSuffix('+', &text, &step->for_ms) || !TakeSuffix('@', &text, &step->at_ms) ||
      !TakeSuffix('/', &text, &step->after)) {
    return false;
  }
  const auto [name, argument] = Pair(absl::StrSplit(text, absl::MaxSplits(':', 1)));
  const auto* const found = std::find(std::begin(kActionNames), std::end(kActionNames), name);
  if (name.empty() || found == std::end(kActionNames)) return ParseFault(name, argument, step);
  step->action = static_cast<Action>(found - std::begin(kActionNames));
  const bool deferred = step->after != 0 || step->at_ms != 0;
  if (deferred && !step->is_command() && !step->is_fault()) return false;
  if (step->action == Action::kCut) {
    const auto [from, to] = Pair(absl::StrSplit(argument, absl::MaxSplits('-', 1)));
    return ParseWho(from, &step->who) && ParseWho(to, &step->to);
  }
  if (step->action == Action::kReplace) {
    return ParseWho(argument, &step->who) &&
           (step->who == Who::kLeader || step->who == Who::kOther);
  }
  if (NumberMax(step->action) == 0) return argument.empty();
  return absl::SimpleAtoi(argument, &step->number) && step->number <= NumberMax(step->action) &&
         (step->action != Action::kSchedule || step->number > 0);
}

}  // namespace

std::string StepText(const LiveStep& step) {
  std::string text(kActionNames[static_cast<size_t>(step.action)]);
  if (step.action == Action::kFault) {
    absl::StrAppend(&text, FaultName(step.fault), ":", WhoName(step.who));
  } else if (step.action == Action::kReplace) {
    absl::StrAppend(&text, ":", WhoName(step.who));
  } else if (step.action == Action::kCut) {
    absl::StrAppend(&text, ":", WhoName(step.who), "-", WhoName(step.to));
  } else if (NumberMax(step.action) != 0) {
    absl::StrAppend(&text, ":", step.number);
  }
  if (step.after != 0) absl::StrAppend(&text, "/", step.after);
  if (step.at_ms != 0) absl::StrAppend(&text, "@", step.at_ms);
  if (step.for_ms != 0) absl::StrAppend(&text, "+", step.for_ms);
  return text;
}

std::string LivePlanText(const LivePlan& plan) {
  const LivePlan defaults;
  std::vector<std::string> fields;
  for (const Number& number : kNumbers) {
    if (plan.*number.member == defaults.*number.member) continue;
    fields.push_back(absl::StrCat(number.name, "=", plan.*number.member));
  }
  if (!plan.steps.empty()) {
    const auto append = [](std::string* out, const LiveStep& step) { *out += StepText(step); };
    fields.push_back("steps=" + absl::StrJoin(plan.steps, ",", append));
  }
  if (plan.end_abort) fields.emplace_back("end_abort=1");
  return absl::StrJoin(fields, " ");
}

bool ParseLiveField(absl::string_view name, absl::string_view value, LivePlan* plan) {
  if (name == "end_abort") return absl::SimpleAtob(value, &plan->end_abort);
  if (name == "steps") {
    for (const absl::string_view item : absl::StrSplit(value, ',')) {
      if (plan->steps.size() == kStepsMax || !ParseStep(item, &plan->steps.emplace_back())) {
        return false;
      }
    }
    return true;
  }
  for (const Number& number : kNumbers) {
    if (name != number.name) continue;
    uint32_t& field = plan->*number.member;
    return absl::SimpleAtoi(value, &field) && field >= number.least && field <= number.most;
  }
  return false;
}

LivePlan LivePlanOf(const MigrationPlan& plan) {
  LivePlan live;
  for (const absl::string_view field : absl::StrSplit(plan.live, ' ', absl::SkipEmpty())) {
    const auto [name, value] = Pair(absl::StrSplit(field, absl::MaxSplits('=', 1)));
    GRAPHDB_CHECK(ParseLiveField(name, value, &live)) << field;
  }
  return live;
}

}  // namespace graphdb::sim
