#include "sim/scenario/fault_lines.h"

#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kShardsMax = 64;
constexpr size_t kActionsMax = 10'000;

}  // namespace

absl::Status FaultLines::Action(LineReader& in, FaultAction action, FaultPlan* plan) {
  if (!nodes_known_) return in.Error("a line `nodes N` before the first `at`");
  if (plan->size() == kActionsMax) {
    return in.Error(absl::StrCat("at most ", kActionsMax, " actions"));
  }
  bool known = false;
  for (int kind = 0; kind < kFaultKindCount && !known; ++kind) {
    action.kind = static_cast<FaultKind>(kind);
    known = in.TakeIf(FaultKindName(action.kind));
  }
  if (!known) {
    return in.Error(
        "crash, restart, partition, cut, heal, slow-disk, pause, step-wall, network, fail-sync, "
        "fail-write, slow-link, rot, transfer, drain, misdirect, wipe, full-disk, clog, misread, "
        "bad-sector, lie-sync, lose-file, upgrade, downgrade, rot-engine, stall-disk, "
        "stall-engine, "
        "lose-large, lose-urgent or lose-ordinary");
  }
  GRAPHDB_RETURN_IF_ERROR(Details(in, &action));
  if (in.Peek() == "forever") {
    GRAPHDB_RETURN_IF_ERROR(Forever(in, &action));
  }
  plan->push_back(std::move(action));
  return absl::OkStatus();
}

// "crash node2 forever", "cut node1 -> node2 forever node2"
absl::Status FaultLines::Forever(LineReader& in, FaultAction* action) {
  if (action->kind == FaultKind::kCut) {
    in.Take();
    const absl::Status wrong = in.Error("one of the link's nodes");
    GRAPHDB_ASSIGN_OR_RETURN(action->forever, Node(in));
    return action->forever == action->from || action->forever == action->to ? absl::OkStatus()
                                                                            : wrong;
  }
  const bool may_last =
      (action->kind == FaultKind::kCrash && action->moment == CrashMoment::kNow) ||
      action->kind == FaultKind::kSlowDisk;
  if (!may_last || action->target.kind != FaultTarget::Kind::kNode) {
    return in.Error("it behind crash nodeN, cut or slow-disk nodeN T alone");
  }
  in.Take();
  action->forever = action->target.node;
  return absl::OkStatus();
}

absl::Status FaultLines::Details(LineReader& in, FaultAction* action) {
  switch (action->kind) {
    case FaultKind::kPartition:
      return Groups(in, action);
    case FaultKind::kNetwork:
      return Rates(in, &action->network);
    case FaultKind::kHeal:
      return in.done() ? absl::OkStatus() : Link(in, action);
    case FaultKind::kCut:
      return Link(in, action);
    case FaultKind::kSlowLink:
    case FaultKind::kClog:
    case FaultKind::kLoseLarge:
    case FaultKind::kLoseUrgent:
    case FaultKind::kLoseOrdinary:
      return LinksForATime(in, action);
    case FaultKind::kTransfer:
      return Transfer(in, action);
    case FaultKind::kFullDisk:
      return FullDisk(in, action);
    default:
      break;
  }
  if (Damages(*action)) {
    GRAPHDB_ASSIGN_OR_RETURN(action->target.node, Node(in));
    return absl::OkStatus();
  }
  GRAPHDB_RETURN_IF_ERROR(Target(in, &action->target));
  if (action->kind == FaultKind::kCrash) {
    if (in.TakeIf("process")) {
      action->power = false;
    } else {
      in.TakeIf("power");
    }
    for (const CrashMoment moment : {CrashMoment::kMidWrite, CrashMoment::kMidNames,
                                     CrashMoment::kMidFlush, CrashMoment::kRarePath}) {
      if (in.TakeIf(CrashMomentName(moment) + 1)) action->moment = moment;
    }
  }
  const bool of_program =
      action->kind == FaultKind::kUpgrade || action->kind == FaultKind::kDowngrade;
  if (of_program && !in.done()) {
    GRAPHDB_ASSIGN_OR_RETURN(action->amount, in.TakeDuration());
  }
  const bool timed = action->kind == FaultKind::kSlowDisk || action->kind == FaultKind::kPause ||
                     action->kind == FaultKind::kStepWall || action->kind == FaultKind::kDrain ||
                     action->kind == FaultKind::kStallDisk ||
                     action->kind == FaultKind::kStallEngine;
  if (timed) {
    GRAPHDB_ASSIGN_OR_RETURN(action->amount, in.TakeDuration(action->kind == FaultKind::kStepWall));
  }
  return absl::OkStatus();
}

absl::StatusOr<NodeId> FaultLines::Node(LineReader& in) {
  absl::string_view text = in.Peek();
  uint64_t number = 0;
  if (!absl::ConsumePrefix(&text, "node") || text.empty() || text[0] < '1' || text[0] > '9' ||
      !absl::SimpleAtoi(text, &number) || number > options_.nodes) {
    return in.Error(absl::StrCat("node1 to node", options_.nodes));
  }
  in.Take();
  return NodeId(static_cast<uint32_t>(number - 1));
}

absl::StatusOr<ShardId> FaultLines::Group(LineReader& in) {
  if (in.TakeIf("meta")) return kMetaGroup;
  std::string where = in.Where();
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t shard, in.TakeNumberOf("shard", 0, kShardsMax - 1));
  whole_.NoteShard(std::move(where), shard);
  return ShardId(static_cast<uint16_t>(shard));
}

absl::Status FaultLines::Target(LineReader& in, FaultTarget* target) {
  if (in.TakeIf("all")) {
    target->kind = FaultTarget::Kind::kAll;
    return absl::OkStatus();
  }
  if (in.TakeIf("gateway")) {
    target->kind = FaultTarget::Kind::kGateway;
    return absl::OkStatus();
  }
  const absl::string_view word = in.Peek();
  if (word == "leader" || word == "follower") {
    in.Take();
    target->kind = word == "leader" ? FaultTarget::Kind::kLeader : FaultTarget::Kind::kFollower;
    GRAPHDB_ASSIGN_OR_RETURN(target->group, Group(in));
    return absl::OkStatus();
  }
  if (!absl::StartsWith(word, "node")) {
    return in.Error("nodeN, leader shard=N, leader meta, follower shard=N, gateway or all");
  }
  GRAPHDB_ASSIGN_OR_RETURN(target->node, Node(in));
  return absl::OkStatus();
}

absl::Status FaultLines::Groups(LineReader& in, FaultAction* action) {
  do {
    if (!in.TakeIf("{")) return in.Error("{");
    std::vector<NodeId> group;
    while (in.Peek() != "}") {
      GRAPHDB_ASSIGN_OR_RETURN(const NodeId node, Node(in));
      group.push_back(node);
    }
    in.Take();
    if (group.empty()) return in.Error("at least one node in a group");
    action->groups.push_back(std::move(group));
  } while (in.TakeIf("|"));
  if (action->groups.size() < 2) return in.Error("| and another group");
  return absl::OkStatus();
}

absl::Status FaultLines::Link(LineReader& in, FaultAction* action) {
  GRAPHDB_ASSIGN_OR_RETURN(action->from, Node(in));
  return LinkEnd(in, action);
}

// "-> node2", behind action->from.
absl::Status FaultLines::LinkEnd(LineReader& in, FaultAction* action) {
  if (!in.TakeIf("->")) return in.Error("->");
  const absl::Status wrong = in.Error(absl::StrCat("another node than ", NodeName(*action->from)));
  GRAPHDB_ASSIGN_OR_RETURN(action->to, Node(in));
  return action->to == action->from ? wrong : absl::OkStatus();
}

// "slow-link node1 -> node2 40ms bandwidth=20000", "clog leader meta 2s"
absl::Status FaultLines::LinksForATime(LineReader& in, FaultAction* action) {
  GRAPHDB_RETURN_IF_ERROR(Target(in, &action->target));
  if (in.Peek() == "->") {
    if (action->target.kind != FaultTarget::Kind::kNode) return in.Error("a time");
    action->from = std::exchange(action->target, FaultTarget()).node;
    GRAPHDB_RETURN_IF_ERROR(LinkEnd(in, action));
  }
  GRAPHDB_ASSIGN_OR_RETURN(action->amount, in.TakeDuration());
  if (action->kind == FaultKind::kLoseLarge) {
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t bytes, in.TakeNumberOf("above", 1, UINT32_MAX));
    action->bytes = static_cast<uint32_t>(bytes);
  }
  if (action->kind != FaultKind::kSlowLink || in.done()) return absl::OkStatus();
  constexpr uint64_t kMost = std::numeric_limits<uint64_t>::max();
  GRAPHDB_ASSIGN_OR_RETURN(action->bytes_per_second, in.TakeNumberOf("bandwidth", 1, kMost));
  return absl::OkStatus();
}

// "full-disk leader meta 2s", "full-disk node2"
absl::Status FaultLines::FullDisk(LineReader& in, FaultAction* action) {
  GRAPHDB_RETURN_IF_ERROR(Target(in, &action->target));
  const bool named = action->target.kind == FaultTarget::Kind::kNode;
  if (in.done() && named) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(action->amount, in.TakeDuration());
  return named || !Damages(*action) ? absl::OkStatus() : in.Error("a time above 0 before it");
}

// "transfer shard=1 -> node2"
absl::Status FaultLines::Transfer(LineReader& in, FaultAction* action) {
  action->target.kind = FaultTarget::Kind::kLeader;
  GRAPHDB_ASSIGN_OR_RETURN(action->target.group, Group(in));
  if (!in.TakeIf("->")) return in.Error("->");
  GRAPHDB_ASSIGN_OR_RETURN(action->to, Node(in));
  return absl::OkStatus();
}

absl::Status FaultLines::Rates(LineReader& in, NetworkRates* rates) {
  WholeFile line;
  while (!in.done()) {
    const absl::string_view word = in.Peek();
    GRAPHDB_RETURN_IF_ERROR(line.Once(in, word.substr(0, word.find('='))));
    if (absl::StartsWith(word, "drop=")) {
      GRAPHDB_ASSIGN_OR_RETURN(rates->drop_ppm, in.TakeRateOf("drop"));
    } else if (absl::StartsWith(word, "duplicate=")) {
      GRAPHDB_ASSIGN_OR_RETURN(rates->duplicate_ppm, in.TakeRateOf("duplicate"));
    } else if (absl::StartsWith(word, "tail=")) {
      GRAPHDB_ASSIGN_OR_RETURN(rates->tail_ppm, in.TakeRateOf("tail"));
    } else if (absl::StartsWith(word, "delay=")) {
      GRAPHDB_ASSIGN_OR_RETURN(rates->delay_mean, in.TakeDurationOf("delay", Duration()));
    } else {
      return in.Error("drop=, duplicate=, tail= or delay=");
    }
  }
  return absl::OkStatus();
}

}  // namespace graphdb::sim
