#include "sim/scenario/migration_plan.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {
namespace {

using Kind = PlannedFault::Kind;
using Damage = MigrationPlan::Damage;

constexpr absl::string_view kDamageNames[] = {"none",     "flip",       "truncate",
                                              "dropline", "repeatline", "swaplines"};
constexpr absl::string_view kTransferNames[] = {"snapshot", "restore", "import", "restore-import",
                                                "live"};
constexpr absl::string_view kFileNames[] = {"default", "chained", "full"};
constexpr const char* kFaultNames[kPlannedFaultKinds] = {
    "power",      "kill",  "partition", "deaf",      "slow-disk", "pause",     "fail-sync",
    "fail-write", "lossy", "rare-path", "mid-write", "mid-flush", "full-disk", "upgrade"};
constexpr size_t kItemsMax = 1000;
constexpr uint32_t kTimeMsMax = 600'000;

// The numbers of a plan by their names. One table for both directions.
std::map<std::string, uint32_t*> Numbers(MigrationPlan* plan) {
  return {{"clients", &plan->clients},
          {"ids", &plan->ids},
          {"load_ms", &plan->load_ms},
          {"think_ms", &plan->think_ms},
          {"page", &plan->page},
          {"damage_at", &plan->damage_at},
          {"batch", &plan->batch},
          {"read_error_percent", &plan->read_error_percent},
          {"flush_error_percent", &plan->flush_error_percent},
          {"write_error_percent", &plan->write_error_percent},
          {"shards", &plan->shards},
          {"target_clients", &plan->target_clients},
          {"writes", &plan->writes},
          {"node2_ms", &plan->node2_ms},
          {"node3_ms", &plan->node3_ms},
          {"lost_percent", &plan->lost_percent},
          {"retention_periods", &plan->retention_periods},
          {"schema_ms", &plan->schema_ms},
          {"lease_ms", &plan->lease_ms},
          {"import_switch", &plan->import_switch},
          {"source_nodes", &plan->source_nodes},
          {"source_shards", &plan->source_shards},
          {"purge_percent", &plan->purge_percent},
          {"round_ms", &plan->round_ms},
          {"late_purge_percent", &plan->late_purge_percent},
          {"hold_ms", &plan->hold_ms},
          {"hold_bytes", &plan->hold_bytes},
          {"fence_restarts", &plan->fence_restarts}};
}

template <typename T>
struct Field {
  absl::string_view name;
  T MigrationPlan::* member;
};

constexpr Field<bool> kFlags[] = {{"start_unfinished", &MigrationPlan::start_unfinished},
                                  {"restore_derives", &MigrationPlan::restore_derives},
                                  {"buggify", &MigrationPlan::buggify},
                                  {"inspect", &MigrationPlan::inspect},
                                  {"abandon_commands", &MigrationPlan::abandon_commands},
                                  {"release_hold", &MigrationPlan::release_hold},
                                  {"wrong_files", &MigrationPlan::wrong_files},
                                  {"read_only_first", &MigrationPlan::read_only_first},
                                  {"import_abort", &MigrationPlan::import_abort},
                                  {"repair", &MigrationPlan::repair},
                                  {"rollback", &MigrationPlan::rollback}};

constexpr Field<std::vector<uint32_t>> kInterruptions[] = {
    {"snapshot_crashes", &MigrationPlan::snapshot_crashes},
    {"restore_crashes", &MigrationPlan::restore_crashes},
    {"import_stops", &MigrationPlan::import_stops}};

constexpr Field<std::vector<PlannedFault>> kFaultLists[] = {
    {"source", &MigrationPlan::source},
    {"round_faults", &MigrationPlan::round_faults},
    {"fence_faults", &MigrationPlan::fence_faults},
    {"delta_faults", &MigrationPlan::delta_faults},
    {"forming", &MigrationPlan::forming},
    {"import_faults", &MigrationPlan::import_faults},
    {"compare_faults", &MigrationPlan::compare_faults},
    {"cutover_faults", &MigrationPlan::cutover_faults},
    {"rollback_faults", &MigrationPlan::rollback_faults}};

std::string FaultsText(const std::vector<PlannedFault>& faults) {
  return absl::StrJoin(faults, ",", [](std::string* out, const PlannedFault& fault) {
    absl::StrAppend(out, PlannedFaultName(fault.kind), ":", fault.node + 1, "@", fault.at_ms, "+",
                    fault.for_ms);
  });
}

bool ParseFault(absl::string_view text, PlannedFault* fault) {
  const std::pair<std::string, std::string> kind = absl::StrSplit(text, absl::MaxSplits(':', 1));
  const std::pair<std::string, std::string> node =
      absl::StrSplit(kind.second, absl::MaxSplits('@', 1));
  const std::pair<std::string, std::string> time =
      absl::StrSplit(node.second, absl::MaxSplits('+', 1));
  const auto name = std::find(std::begin(kFaultNames), std::end(kFaultNames), kind.first);
  if (name == std::end(kFaultNames)) return false;
  fault->kind = static_cast<Kind>(name - std::begin(kFaultNames));
  const bool numbers = absl::SimpleAtoi(node.first, &fault->node) &&
                       absl::SimpleAtoi(time.first, &fault->at_ms) &&
                       absl::SimpleAtoi(time.second, &fault->for_ms);
  if (!numbers || fault->node == 0) return false;
  --fault->node;
  return fault->at_ms <= kTimeMsMax && fault->for_ms <= kTimeMsMax;
}

bool ParseFaults(absl::string_view text, std::vector<PlannedFault>* out) {
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    PlannedFault fault;
    if (!ParseFault(item, &fault) || out->size() == kItemsMax) return false;
    out->push_back(fault);
  }
  return true;
}

bool ParseList(absl::string_view text, std::vector<uint32_t>* out) {
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(item, &number) || out->size() == kItemsMax) return false;
    out->push_back(number);
  }
  return true;
}

template <typename Enum>
bool ParseName(absl::Span<const absl::string_view> names, absl::string_view text, Enum* out) {
  const auto name = std::find(names.begin(), names.end(), text);
  if (name == names.end()) return false;
  *out = static_cast<Enum>(name - names.begin());
  return true;
}

bool ParseRounds(absl::string_view text, std::vector<MigrationPlan::File>* out) {
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    if (out->size() == kItemsMax || !ParseName(kFileNames, item, &out->emplace_back())) {
      return false;
    }
  }
  return true;
}

void AppendFileName(std::string* out, MigrationPlan::File file) {
  absl::StrAppend(out, kFileNames[static_cast<size_t>(file)]);
}

bool ParseField(const std::string& name, const std::string& value, MigrationPlan* plan) {
  if (name == "seed") return absl::SimpleAtoi(value, &plan->seed);
  if (name == "damage") return ParseName(kDamageNames, value, &plan->damage);
  if (name == "transfer") return ParseName(kTransferNames, value, &plan->transfer);
  if (name == "last") return ParseName(kFileNames, value, &plan->last);
  if (name == "rounds") return ParseRounds(value, &plan->rounds);
  for (const auto& field : kFlags) {
    if (name == field.name) return absl::SimpleAtob(value, &(plan->*field.member));
  }
  for (const auto& field : kInterruptions) {
    if (name == field.name) return ParseList(value, &(plan->*field.member));
  }
  for (const auto& field : kFaultLists) {
    if (name == field.name) return ParseFaults(value, &(plan->*field.member));
  }
  const auto numbers = Numbers(plan);
  const auto it = numbers.find(name);
  return it != numbers.end() && absl::SimpleAtoi(value, it->second);
}

absl::Status CheckLimits(const MigrationPlan& plan) {
  const auto within = [](uint32_t value, uint32_t least, uint32_t most) {
    return value >= least && value <= most;
  };
  if (!within(plan.clients, 1, 16)) return absl::InvalidArgumentError("plan: clients: 1 to 16");
  if (plan.target_clients > 16) return absl::InvalidArgumentError("plan: target_clients: 0 to 16");
  if (!within(plan.ids, 1, 100'000)) return absl::InvalidArgumentError("plan: ids: 1 to 100000");
  if (!within(plan.shards, 1, 64)) return absl::InvalidArgumentError("plan: shards: 1 to 64");
  if (!within(plan.source_nodes, 1, 3)) {
    return absl::InvalidArgumentError("plan: source_nodes: 1 to 3");
  }
  if (!within(plan.source_shards, 1, 64)) {
    return absl::InvalidArgumentError("plan: source_shards: 1 to 64");
  }
  if (plan.fence_restarts > 100) {
    return absl::InvalidArgumentError("plan: fence_restarts: 0 to 100");
  }
  if (!within(plan.writes, 1, 100)) return absl::InvalidArgumentError("plan: writes: 1 to 100");
  if (plan.page == 0) return absl::InvalidArgumentError("plan: page: at least 1");
  if (plan.batch == 0) return absl::InvalidArgumentError("plan: batch: at least 1");
  for (const uint32_t percent :
       {plan.read_error_percent, plan.flush_error_percent, plan.write_error_percent,
        plan.lost_percent, plan.purge_percent, plan.late_purge_percent}) {
    if (percent > 100) return absl::InvalidArgumentError("plan: a percentage above 100");
  }
  for (const uint32_t ms :
       {plan.load_ms, plan.think_ms, plan.node2_ms, plan.node3_ms, plan.round_ms, plan.hold_ms}) {
    if (ms > kTimeMsMax) return absl::InvalidArgumentError("plan: a time above 600000 ms");
  }
  return absl::OkStatus();
}

FaultAction ActionAt(uint32_t ms, FaultKind kind, NodeId node) {
  FaultAction action;
  action.at = Duration::Milliseconds(ms);
  action.kind = kind;
  action.target.node = node;
  return action;
}

// The others cut off from `node`, or only unheard by it.
void AddCut(const PlannedFault& fault, NodeId node, uint32_t nodes, FaultPlan* out) {
  for (uint32_t n = 0; n < nodes; ++n) {
    const NodeId other(n);
    if (other == node) continue;
    FaultAction cut = ActionAt(fault.at_ms, FaultKind::kCut, node);
    cut.from = other;
    cut.to = node;
    FaultAction heal = cut;
    heal.at = Duration::Milliseconds(fault.at_ms + fault.for_ms);
    heal.kind = FaultKind::kHeal;
    out->push_back(cut);
    out->push_back(heal);
    if (fault.kind == Kind::kDeaf) continue;
    std::swap(cut.from, cut.to);
    std::swap(heal.from, heal.to);
    out->push_back(cut);
    out->push_back(heal);
  }
}

void AddFault(const PlannedFault& fault, uint32_t nodes, FaultPlan* out) {
  const NodeId node(fault.node % nodes);
  const uint32_t end_ms = fault.at_ms + fault.for_ms;
  FaultAction begin = ActionAt(fault.at_ms, FaultKind::kCrash, node);
  begin.amount = Duration::Milliseconds(fault.for_ms);
  switch (fault.kind) {
    case Kind::kPowerCut:
    case Kind::kKill:
      begin.power = fault.kind == Kind::kPowerCut;
      out->push_back(begin);
      out->push_back(ActionAt(end_ms, FaultKind::kRestart, node));
      return;
    case Kind::kPartition:
    case Kind::kDeaf:
      return AddCut(fault, node, nodes, out);
    case Kind::kSlowDisk:
      begin.kind = FaultKind::kSlowDisk;
      break;
    case Kind::kPause:
      begin.kind = FaultKind::kPause;
      break;
    case Kind::kFailSync:
      begin.kind = FaultKind::kFailSync;
      break;
    case Kind::kFailWrite:
      begin.kind = FaultKind::kFailWrite;
      break;
    case Kind::kRarePath:
      begin.moment = CrashMoment::kRarePath;
      begin.power = true;
      break;
    case Kind::kMidWrite:
      begin.moment = CrashMoment::kMidWrite;
      begin.power = true;
      break;
    case Kind::kMidFlush:
      begin.moment = CrashMoment::kMidFlush;
      begin.power = true;
      break;
    case Kind::kFullDisk:
      begin.kind = FaultKind::kFullDisk;
      break;
    case Kind::kUpgrade:
      for (uint32_t n = 0; n < nodes; ++n) {
        out->push_back(ActionAt(fault.at_ms + fault.for_ms * n / nodes, FaultKind::kUpgrade,
                                NodeId((node.value() + n) % nodes)));
      }
      return;
    case Kind::kLossy: {
      begin.kind = FaultKind::kNetwork;
      FaultAction quiet = ActionAt(end_ms, FaultKind::kNetwork, node);
      begin.network.drop_ppm = 100'000;
      begin.network.duplicate_ppm = 100'000;
      begin.network.tail_ppm = 100'000;
      out->push_back(quiet);
      break;
    }
  }
  out->push_back(begin);
  // A node that is already down when its crash is armed stays down until it is restarted.
  if (begin.moment != CrashMoment::kNow) {
    out->push_back(ActionAt(end_ms, FaultKind::kRestart, node));
  }
}

}  // namespace

uint64_t MigrationPlan::fault_count() const {
  uint64_t count = fence_restarts + (damage == Damage::kNone ? 0 : 1);
  for (const auto& field : kInterruptions) count += (this->*field.member).size();
  for (const auto& field : kFaultLists) count += (this->*field.member).size();
  for (const LiveStep& step : LivePlanOf(*this).steps) count += step.is_fault() ? 1 : 0;
  return count;
}

const char* PlannedFaultName(Kind kind) { return kFaultNames[static_cast<int>(kind)]; }

std::string PlanText(const MigrationPlan& plan) {
  const std::string fields = PlanFields(plan);
  return absl::StrCat("seed=", plan.seed, fields.empty() ? "" : " ", fields);
}

std::string PlanFields(const MigrationPlan& plan) {
  MigrationPlan copy = plan;
  MigrationPlan defaults;
  std::string text;
  const auto standard = Numbers(&defaults);
  for (const auto& [name, value] : Numbers(&copy)) {
    if (*value != *standard.at(name)) absl::StrAppend(&text, " ", name, "=", *value);
  }
  if (plan.transfer != defaults.transfer) {
    absl::StrAppend(&text, " transfer=", kTransferNames[static_cast<size_t>(plan.transfer)]);
  }
  if (!plan.rounds.empty()) {
    absl::StrAppend(&text, " rounds=", absl::StrJoin(plan.rounds, ",", AppendFileName));
  }
  if (plan.last != defaults.last) {
    absl::StrAppend(&text, " last=", kFileNames[static_cast<size_t>(plan.last)]);
  }
  if (plan.damage != Damage::kNone) {
    absl::StrAppend(&text, " damage=", kDamageNames[static_cast<size_t>(plan.damage)]);
  }
  for (const auto& [name, member] : kFlags) {
    if (plan.*member) absl::StrAppend(&text, " ", name, "=1");
  }
  for (const auto& [name, member] : kInterruptions) {
    if ((plan.*member).empty()) continue;
    absl::StrAppend(&text, " ", name, "=", absl::StrJoin(plan.*member, ","));
  }
  for (const auto& [name, member] : kFaultLists) {
    if (!(plan.*member).empty()) absl::StrAppend(&text, " ", name, "=", FaultsText(plan.*member));
  }
  if (!plan.live.empty()) absl::StrAppend(&text, " ", plan.live);
  return text.empty() ? text : text.substr(1);
}

absl::StatusOr<MigrationPlan> ParsePlan(absl::string_view text) {
  MigrationPlan plan;
  LivePlan live;
  for (const absl::string_view part : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> field = absl::StrSplit(part, absl::MaxSplits('=', 1));
    if (!ParseField(field.first, field.second, &plan) &&
        !ParseLiveField(field.first, field.second, &live)) {
      return absl::InvalidArgumentError(absl::StrCat("plan: '", part, "'"));
    }
  }
  plan.live = LivePlanText(live);
  GRAPHDB_RETURN_IF_ERROR(CheckLimits(plan));
  return plan;
}

FaultPlan ToFaultPlan(const std::vector<PlannedFault>& faults, uint32_t nodes) {
  FaultPlan plan;
  for (const PlannedFault& fault : faults) AddFault(fault, nodes, &plan);
  std::stable_sort(plan.begin(), plan.end(),
                   [](const FaultAction& a, const FaultAction& b) { return a.at < b.at; });
  return plan;
}

}  // namespace graphdb::sim
