// What a fault does to the world: whom it meets, and the links, devices and processes
// that it changes.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

// No program knows a version after the test-only one.
uint32_t UpgradedVersion(const RunOptions& options) {
  return std::min(options.version + 1, shard::kTestClusterVersion);
}

std::optional<NodeId> NewestReplica(const World& world, ShardId group, bool leader) {
  // Of several leaders the one of the newest term.
  std::optional<NodeId> found;
  Term newest;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    world.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (view.group != group || view.is_leader != leader) return;
      if (found && view.term <= newest) return;
      found = NodeId(n);
      newest = view.term;
    });
  }
  return found;
}

LinkProfile WithRates(LinkProfile profile, const NetworkRates& rates) {
  profile.drop_ppm = rates.drop_ppm;
  profile.duplicate_ppm = rates.duplicate_ppm;
  profile.tail_ppm = rates.tail_ppm;
  profile.delay_mean = rates.delay_mean;
  return profile;
}

std::map<std::pair<NodeId, NodeId>, LinkProfile> ProfilesOfLinks(const RunOptions& options,
                                                                 const LinkProfile& profile,
                                                                 const auto& slowed) {
  std::map<std::pair<NodeId, NodeId>, LinkProfile> profiles;
  for (uint32_t from = 0; from < options.nodes; ++from) {
    for (uint32_t to = 0; to < options.nodes; ++to) {
      if (from != to) profiles[{NodeId(from), NodeId(to)}] = profile;
    }
  }
  for (const SlowLink& link : options.slow_links) {
    profiles[{link.from, link.to}].delay_mean = link.delay_mean;
  }
  for (const auto& [link, slowness] : slowed) {
    LinkProfile& slow = profiles[link] = profile;
    if (slowness.delay_mean > Duration()) slow.delay_mean = slowness.delay_mean;
    if (slowness.bytes_per_second != 0) slow.bytes_per_second = slowness.bytes_per_second;
  }
  return profiles;
}

SimFabric::Filter FilterOf(const FaultAction& action, Duration now) {
  return {.above_bytes = action.bytes != 0 ? action.bytes : UINT32_MAX,
          .urgent = action.kind == FaultKind::kLoseUrgent,
          .ordinary = action.kind == FaultKind::kLoseOrdinary,
          .until = now + action.amount};
}

}  // namespace

std::optional<NodeId> World::FindReplica(ShardId group, bool leader) const {
  return NewestReplica(*this, group, leader);
}

std::vector<NodeId> World::Resolve(const FaultTarget& target) {
  std::vector<NodeId> nodes;
  switch (target.kind) {
    case FaultTarget::Kind::kAll:
      for (uint32_t n = 0; n < slots_.size(); ++n) nodes.push_back(NodeId(n));
      return nodes;
    case FaultTarget::Kind::kLeader:
    case FaultTarget::Kind::kFollower: {
      const bool leader = target.kind == FaultTarget::Kind::kLeader;
      const std::optional<NodeId> found = FindReplica(target.group, leader);
      if (found) nodes.push_back(*found);
      return nodes;
    }
    case FaultTarget::Kind::kGateway:
      // The gateway of the oldest write that waits for its answer.
      for (const auto& [id, call] : calls_) {
        if (!call.write) continue;
        nodes.push_back(call.gateway);
        break;
      }
      return nodes;
    case FaultTarget::Kind::kNode:
      return {target.node};
  }
  return nodes;
}

void World::Partition(const std::vector<std::vector<NodeId>>& groups) {
  for (uint32_t from = 0; from < slots_.size(); ++from) {
    for (uint32_t to = 0; to < slots_.size(); ++to) {
      if (Parted(groups, NodeId(from), NodeId(to))) fabric_.Cut(NodeId(from), NodeId(to));
    }
  }
}

void World::Cut(const FaultAction& action) {
  if (action.forever) cut_forever_[{*action.from, *action.to}] = *action.forever;
  fabric_.Cut(*action.from, *action.to);
}

void World::Heal(const FaultAction& action) {
  if (!action.from) return HealAll();
  if (CutForever(*action.from, *action.to)) return;
  fabric_.Heal(*action.from, *action.to);
}

void World::HealAll() {
  fabric_.HealAll();
  for (const auto& [link, blamed] : cut_forever_) fabric_.Cut(link.first, link.second);
}

void World::SetNetwork(const NetworkRates& rates) { SetLinks(WithRates(options_.network, rates)); }

void World::LetCallsFail(bool fail) {
  if (fail != held_drop_ppm_.has_value()) return;
  LinkProfile profile = links_;
  profile.drop_ppm = held_drop_ppm_.value_or(0);
  held_drop_ppm_ = fail ? std::nullopt : std::optional(links_.drop_ppm);
  SetLinks(profile);
}

void World::SetLinks(const LinkProfile& profile) {
  links_ = profile;
  // Each link is told once: one that stays slow is not quick in between.
  const auto profiles = ProfilesOfLinks(options_, profile, slowed_);
  for (const auto& [link, own] : profiles) fabric_.SetLinkProfile(link.first, link.second, own);
}

void World::VisitLinks(const FaultAction& action, absl::FunctionRef<void(NodeId, NodeId)> visit) {
  if (action.from) return visit(*action.from, *action.to);
  for (const NodeId node : Resolve(action.target)) {
    for (uint32_t n = 0; n < slots_.size(); ++n) {
      if (NodeId(n) == node) continue;
      visit(node, NodeId(n));
      visit(NodeId(n), node);
    }
  }
}

void World::FilterLinks(const FaultAction& action) {
  const SimFabric::Filter filter = FilterOf(action, loop_.now());
  VisitLinks(action, [&](NodeId from, NodeId to) { fabric_.SetFilter(from, to, filter); });
}

void World::SlowLinks(const FaultAction& action) {
  const Slowness slowness{action.amount, action.bytes_per_second};
  VisitLinks(action, [&](NodeId from, NodeId to) {
    slowed_.erase({from, to});
    if (slowness.delay_mean > Duration() || slowness.bytes_per_second != 0) {
      slowed_[{from, to}] = slowness;
    }
  });
  SetLinks(links_);
}

// An operator's wish comes to the node like any other event.
void World::Transfer(NodeId node, ShardId group, NodeId to) {
  if (!Up(node)) return;
  loop_.After(Duration(), loop_.LifeOf(NodeActor(node)), "node.transfer", [this, node, group, to] {
    GRAPHDB_COVER("world.leadership_handed_over");
    handed_over_until_ = std::max(handed_over_until_, loop_.now());
    program(node)->HandLeadership(group, to);
  });
}

void World::Drain(NodeId node, Duration limit) {
  if (!Up(node)) return;
  loop_.After(Duration(), loop_.LifeOf(NodeActor(node)), "node.drain",
              [this, node, limit] { BeginDrain(node, limit); });
}

void World::BeginDrain(NodeId node, Duration limit) {
  const uint64_t start = slots_[node.value()].starts;
  handed_over_until_ = std::max(handed_over_until_, loop_.now() + limit);
  // Its clock may be a little fast.
  const Duration in_time = loop_.now() + limit - limit / 20;
  program(node)->Drain(limit, [this, node, start, in_time] {
    VisitWaiting([&](const WaitingCall& call) {
      if (call.gateway == node && loop_.now() < in_time) deserted_.push_back(call);
    });
    // Not from inside the node that is about to go.
    loop_.After(Duration(), world_life_, "world.drained", [this, node, start] {
      if (!Up(node) || slots_[node.value()].starts != start) return;
      GRAPHDB_COVER("world.drained");
      Reboot(node, /*power=*/false);
    });
  });
}

void World::ChangeProgram(NodeId node, uint32_t version, Duration drain) {
  slots_[node.value()].version = version;
  newest_ = std::max(newest_, version);
  if (!Up(node)) return;
  if (drain > Duration()) return Drain(node, drain);
  Reboot(node, /*power=*/false);
}

void World::FinishUpgrade() {
  for (uint32_t n = 0; n < slots_.size(); ++n) {
    slots_[n].version = newest_;
    if (Up(NodeId(n)) && slots_[n].runs != newest_) Crash(NodeId(n), /*power=*/false);
  }
}

void World::Apply(const FaultAction& action) {
  incidents_.NoteDisturbance();
  ++fault_counts_[absl::StrCat(action.forever ? "forever-" : "", FaultKindName(action.kind))];
  Say(env::LogLevel::kInfo, kWorldActor, ToText(action));
  Record(TraceEvent::Kind::kFault, kWorldActor, 0, trace_.recorder() ? ToText(action) : "");
  switch (action.kind) {
    case FaultKind::kPartition:
      return Partition(action.groups);
    case FaultKind::kCut:
      return Cut(action);
    case FaultKind::kHeal:
      return Heal(action);
    case FaultKind::kNetwork:
      return SetNetwork(action.network);
    case FaultKind::kSlowLink:
      return SlowLinks(action);
    case FaultKind::kClog:
      return VisitLinks(action, [&](NodeId from, NodeId to) {
        fabric_.Clog(from, to, loop_.now() + action.amount);
      });
    default:
      break;
  }
  if (LosesMessages(action.kind)) return FilterLinks(action);
  for (const NodeId node : Resolve(action.target)) Strike(node, action);
}

void World::Strike(NodeId node, const FaultAction& action) {
  if (Damages(action)) return Damage(node, action.kind);
  Slot& slot = slots_[node.value()];
  switch (action.kind) {
    case FaultKind::kCrash:
      if (action.forever) slot.gone = true;
      if (action.moment == CrashMoment::kNow || !Up(node)) {
        Crash(node, action.power);
        break;
      }
      if (!slot.armed) ++armed_count_;
      slot.armed = ArmedCrash{action.moment, action.power};
      break;
    case FaultKind::kRestart:
      if (!slot.wanted_up) Start(node);
      break;
    case FaultKind::kSlowDisk:
      SlowDisk(node, action);
      break;
    case FaultKind::kStallDisk:
      slot.disk_faults.stalled_until = loop_.now() + action.amount;
      break;
    case FaultKind::kStallEngine:
      slot.kv_faults.behind_until = loop_.now() + action.amount;
      break;
    case FaultKind::kPause:
      loop_.PauseUntil(NodeActor(node), loop_.now() + action.amount);
      break;
    case FaultKind::kStepWall:
      StepWall(node, action.amount);
      break;
    case FaultKind::kFullDisk:
      FillDisk(node, action.amount);
      break;
    case FaultKind::kMisread:
      Misread(node);
      break;
    case FaultKind::kTransfer:
      Transfer(node, action.target.group, *action.to);
      break;
    case FaultKind::kDrain:
      Drain(node, action.amount);
      break;
    case FaultKind::kUpgrade:
      ChangeProgram(node, UpgradedVersion(options_), action.amount);
      break;
    case FaultKind::kDowngrade:
      ChangeProgram(node, UpgradedVersion(options_) - 1, action.amount);
      break;
    case FaultKind::kFailSync:
      slot.disk_faults.sync_error_ppm = 1'000'000;
      break;
    case FaultKind::kFailWrite:
      slot.disk_faults.write_error_ppm = 1'000'000;
      break;
    default:
      GRAPHDB_CHECK(false) << "no target: " << FaultKindName(action.kind);
  }
}

void World::EndFaults() {
  faults_on_ = false;
  devices_fail_ = false;
  bucket_->fault_ppm = 0;
  loop_.choices().EndFaults();
  milestones_.reset();
  waiting_.clear();
  Say(env::LogLevel::kInfo, kWorldActor, "faults end");
  HealAll();
  fabric_.SetProfile(LinkProfile());
  FinishUpgrade();
  for (uint32_t n = 0; n < slots_.size(); ++n) {
    EndDiskFaults(NodeId(n));
    if (std::exchange(slots_[n].armed, std::nullopt)) --armed_count_;
    Start(NodeId(n));
  }
}

}  // namespace graphdb::sim
