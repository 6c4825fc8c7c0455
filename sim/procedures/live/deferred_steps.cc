#include "sim/procedures/live/deferred_steps.h"

#include <algorithm>

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;
using Who = LiveStep::Who;

// How long a disk stays slow, in multiples of its slowest sync.
constexpr int64_t kSlowSyncs = 2;

}  // namespace

DeferredSteps::DeferredSteps(LiveParts& parts) : parts_(parts) {
  parts.watch.SetStepListener([this] { OnProtocolStep(); });
  parts.network.SetLinkListener([this](const v1::ClientResponse* response) {
    if (response != nullptr) parts_.watch.OnLinkResponse(*response);
    const bool switching = parts_.watch.state().phase() == v1::MIGRATION_SWITCHING;
    if (switching || parts_.watch.RolesAreChanging()) OnProtocolStep();
  });
}

void DeferredSteps::Add(const LiveStep& step) {
  if (step.after == 0) return Schedule(step);
  waiting_.emplace(protocol_steps_ + step.after, step);
}

void DeferredSteps::OnProtocolStep() {
  parts_.clients.Hurry();
  ++protocol_steps_;
  while (!waiting_.empty() && waiting_.begin()->first <= protocol_steps_) {
    Schedule(waiting_.extract(waiting_.begin()).mapped());
  }
}

void DeferredSteps::Schedule(const LiveStep& step) {
  parts_.deployment.After(Duration::Milliseconds(step.at_ms), "plan.step", [this, step] {
    if (parts_.deployment.faults_on()) Perform(step);
  });
}

std::vector<Host> DeferredSteps::Resolve(Who who) {
  World& cluster = parts_.deployment.world(Side::kCluster);
  const uint32_t leader = cluster.LeaderOf(kMetaGroup).value_or(NodeId(0)).value();
  switch (who) {
    case Who::kSource: {
      World& source = parts_.deployment.world(Side::kSource);
      return {Host::Node(Side::kSource, source.LeaderOf(ShardId(0)).value_or(NodeId(0)).value())};
    }
    case Who::kLeader:
      return {Host::Node(Side::kCluster, leader)};
    case Who::kOther:
      return {Host::Node(Side::kCluster, (leader + 1) % cluster.options().nodes)};
    case Who::kCluster:
      return parts_.network.NodesOf(Side::kCluster);
    case Who::kClients: {
      std::vector<Host> clients(kClientHosts);
      for (uint32_t n = 0; n < kClientHosts; ++n) clients[n].number = n;
      return clients;
    }
    case Who::kOperator:
      return {{Host::Kind::kClient, kFirstTerminal}};
    default:
      const uint32_t proxy = static_cast<uint32_t>(who) - static_cast<uint32_t>(Who::kProxy1);
      return {{Host::Kind::kProxy, proxy % parts_.proxies.count()}};
  }
}

void DeferredSteps::Perform(const LiveStep& step) {
  if (step.is_command()) return parts_.terminals.CommandInBackground(step);
  parts_.deployment.SayFault(StepText(step));
  const Duration until = parts_.deployment.now() + Duration::Milliseconds(step.for_ms);
  faults_until_ = std::max(faults_until_, until);
  if (step.action == Action::kLoseCluster) return LoseCluster();
  if (step.action == Action::kReplace) {
    return parts_.reshaper.StartReplacing(NodeId(Resolve(step.who).front().number));
  }
  for (const Host host : Resolve(step.who)) {
    if (step.action == Action::kFault) {
      Strike(step, host);
      continue;
    }
    const bool to_source = step.to == Who::kSource;
    for (const Host to : to_source ? parts_.network.NodesOf(Side::kSource) : Resolve(step.to)) {
      parts_.network.Cut(host, to, until);
    }
  }
  if (step.action == Action::kCut) ++counts_["calls-cut"];
}

void DeferredSteps::Strike(const LiveStep& step, Host host) {
  const Duration time = Duration::Milliseconds(step.for_ms);
  if (host.kind == Host::Kind::kClient) {
    ++counts_["operator-crash"];
    return parts_.terminals.Interrupt(time);
  }
  if (host.kind == Host::Kind::kProxy) {
    const bool kills = step.fault == PlannedFault::Kind::kKill;
    ++counts_[kills ? "proxy-crash" : "proxy-pause"];
    return kills ? parts_.proxies.Kill(host.number, time) : parts_.proxies.Stall(host.number, time);
  }
  World& world =
      parts_.deployment.world(host.kind == Host::Kind::kSource ? Side::kSource : Side::kCluster);
  const PlannedFault fault{
      .kind = step.fault, .node = host.number, .for_ms = std::max(step.for_ms, 1u)};
  FaultPlan actions = ToFaultPlan({fault}, world.options().nodes);
  if (step.fault == PlannedFault::Kind::kSlowDisk) {
    FaultAction end = actions[0];
    end.at = end.amount * kSlowSyncs;
    end.amount = world.options().disk.sync_latency_max;
    actions.push_back(end);
  }
  world.Play(actions);
}

void DeferredSteps::LoseCluster() {
  // Without a migration that both sides know, there is nothing to leave.
  if (!IsRunning(parts_.watch.state()) || !parts_.watch.cluster_attached()) return;
  ++counts_["cluster-lost"];
  World& cluster = parts_.deployment.world(Side::kCluster);
  // This also cancels the restarts that earlier faults have planned.
  parts_.deployment.EndFaults();
  FaultAction crash;
  crash.target.kind = FaultTarget::Kind::kAll;
  cluster.Apply(crash);
  parts_.terminals.set_cluster_lost(true);
}

}  // namespace graphdb::sim
