// How the world plays a plan: what comes at its time, and what waits for its trigger.
#include <algorithm>

#include "sim/world/world.h"

namespace graphdb::sim {

void World::Play(const FaultPlan& plan) {
  const auto waits = [](const FaultAction& action) { return action.when.has_value(); };
  if (std::any_of(plan.begin(), plan.end(), waits)) CountMilestones();
  for (const FaultAction& action : plan) Schedule(action, std::nullopt);
}

void World::PlayAndNote(const FaultPlan& plan) {
  CountMilestones();
  for (uint32_t number = 0; number < plan.size(); ++number) Schedule(plan[number], number);
}

void World::Schedule(const FaultAction& action, std::optional<uint32_t> noted_as) {
  if (action.when) return waiting_.push_back(action);
  loop_.After(action.at, world_life_, "world.fault", [this, action, noted_as] {
    if (!faults_on_) return;
    if (noted_as) NoteMoments(*noted_as, action);
    ApplyOrWait(action);
  });
}

void World::CountMilestones() {
  milestones_.emplace();
  for (uint32_t n = 0; n < slots_.size(); ++n) {
    VisitReplicas(NodeId(n),
                  [this](const ReplicaView& view) { milestones_->See(view, loop_.now()); });
  }
  milestones_->Begin();
}

void World::PullTriggers(NodeId node) {
  VisitReplicas(node, [this](const ReplicaView& view) { milestones_->See(view, loop_.now()); });
  std::vector<FaultAction> due;
  std::erase_if(waiting_, [&](const FaultAction& action) {
    if (!milestones_->Reached(*action.when)) return false;
    due.push_back(action);
    return true;
  });
  for (const FaultAction& action : due) {
    if (action.at == Duration()) {
      ApplyOrWait(action);
      continue;
    }
    loop_.After(action.at, world_life_, "world.fault", [this, action] {
      if (faults_on_) ApplyOrWait(action);
    });
  }
}

void World::ApplyOrWait(const FaultAction& action) {
  constexpr Duration kAskAgain = Duration::Milliseconds(100);
  if (!options_.spares_majorities || !action.forever || CanDoWithout(*action.forever)) {
    return Apply(action);
  }
  loop_.After(kAskAgain, world_life_, "world.fault", [this, action] {
    if (faults_on_) ApplyOrWait(action);
  });
}

// By the config in effect on each of the others: one that lags behind has to catch up first, or
// it could need those whom the newer config has replaced. One that is down has no say: where
// that costs a majority after all, liveness explains it away.
bool World::CanDoWithout(NodeId lost) const {
  const auto stays = [&](NodeId node) { return node != lost && !Faulty(node); };
  bool can = true;
  for (uint32_t n = 0; n < slots_.size() && can; ++n) {
    if (!stays(NodeId(n))) continue;
    VisitReplicas(NodeId(n), [&](const ReplicaView& view) { can = can && view.quorum(stays); });
  }
  return can;
}

void World::NoteMoments(uint32_t number, const FaultAction& action) {
  constexpr size_t kMost = 3;
  const bool of_group = action.target.kind == FaultTarget::Kind::kLeader ||
                        action.target.kind == FaultTarget::Kind::kFollower;
  const std::optional<ShardId> group =
      of_group ? std::optional<ShardId>(action.target.group) : std::nullopt;
  for (const Milestones::Passed& passed : milestones_->Newest(group, kMost)) {
    moments_.push_back({number, passed.trigger, loop_.now() - passed.when});
  }
}

}  // namespace graphdb::sim
