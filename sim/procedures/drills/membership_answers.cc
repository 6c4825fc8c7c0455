#include "sim/procedures/drills/membership_answers.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

using Info = v1::MemberInfo;
using State = v1::MembershipState;

bool IsLeaving(const Info& node) {
  return node.state() == Info::DRAINING || node.state() == Info::DRAINED;
}

bool AllActive(const State& state) {
  return absl::c_all_of(state.nodes(),
                        [](const Info& node) { return node.state() == Info::ACTIVE; });
}

std::string FlawOfShard(const v1::ShardPlacement& shard, const State& state) {
  const std::set<std::string> target(shard.target().begin(), shard.target().end());
  const std::set<std::string> voters(shard.voters().begin(), shard.voters().end());
  if (target.empty() || target.size() != static_cast<size_t>(shard.target_size())) {
    return "its target is empty or names a node twice";
  }
  for (const std::string& name : target) {
    const Info* const node = FindMemberInfo(state, name);
    if (node == nullptr || IsLeaving(*node))
      return absl::StrCat(name, " is leaving, but is in its target");
  }
  const auto stays = [](const Info& node) { return !IsLeaving(node); };
  const auto staying = static_cast<size_t>(absl::c_count_if(state.nodes(), stays));
  const size_t copies = state.replication_factor() == 0 ? staying : state.replication_factor();
  if (target.size() != copies) return "its target does not have the size of the replication factor";
  if (!absl::c_is_sorted(shard.voters())) return "its voters are not sorted";
  if (shard.settled() && (voters != target || !shard.learners().empty())) {
    return "it is called settled, but its replicas differ from its target";
  }
  return "";
}

std::string FlawOfNode(const Info& node, const State& state) {
  uint32_t votes = 0;
  uint32_t targets = 0;
  uint32_t leads = 0;
  for (const v1::ShardPlacement& shard : state.shards()) {
    votes += absl::c_linear_search(shard.voters(), node.name()) ? 1 : 0;
    targets += absl::c_linear_search(shard.target(), node.name()) ? 1 : 0;
    leads += shard.target(0) == node.name() ? 1 : 0;
  }
  if (node.replicas() != votes || node.target_replicas() != targets ||
      node.preferred_leaders() != leads) {
    return "its counts differ from the list of shards";
  }
  if (node.state() == Info::DRAINED && votes > 0) return "it is called drained, but it votes";
  if (!IsLeaving(node) && (node.state() == Info::ACTIVE) != (node.store_id() != 0)) {
    return "its state contradicts its store id";
  }
  return node.raft_address().empty() || node.client_address().empty() ? "it has no address" : "";
}

bool IsEven(const State& state, uint32_t (Info::*count)() const) {
  const auto fewer = [count](const Info& a, const Info& b) { return (a.*count)() < (b.*count)(); };
  const auto [least, most] = absl::c_minmax_element(state.nodes(), fewer);
  return ((*most).*count)() <= ((*least).*count)() + 1;
}

bool IsEvenAmongRunning(const State& state) {
  State running;
  for (const Info& node : state.nodes()) {
    if (!absl::c_linear_search(state.passed_over(), node.name())) *running.add_nodes() = node;
  }
  return running.nodes().empty() || !AllActive(running) || IsEven(running, &Info::target_replicas);
}

bool IsBalanced(const v1::BalanceShards& balance, const State& state) {
  const bool sets_factor = balance.on_every_node() || balance.replication_factor() != 0;
  if (sets_factor && state.replication_factor() != balance.replication_factor()) return false;
  // Whether those were really down is checked by the drill of health.
  if (!state.passed_over().empty()) return IsEvenAmongRunning(state);
  return !AllActive(state) ||
         (IsEven(state, &Info::target_replicas) && IsEven(state, &Info::preferred_leaders));
}

bool HasAddresses(const State& state, const v1::NodeChange& change) {
  const Info* const node = FindMemberInfo(state, change.name());
  return node != nullptr &&
         (change.raft_address().empty() || node->raft_address() == change.raft_address()) &&
         (change.client_address().empty() || node->client_address() == change.client_address());
}

bool ShowsGoal(const v1::MembershipRequest& request, const State& state) {
  if (request.has_list()) return !state.changed() && state.moves().empty();
  if (request.has_add()) return HasAddresses(state, request.add());
  if (request.has_set_address()) return HasAddresses(state, request.set_address());
  if (request.has_remove()) return FindMemberInfo(state, request.remove()) == nullptr;
  if (request.has_balance()) return IsBalanced(request.balance(), state);
  if (request.has_move()) {
    const auto& target = state.shards(static_cast<int>(request.move().shard())).target();
    return absl::c_linear_search(target, request.move().to()) &&
           !absl::c_linear_search(target, request.move().from());
  }
  if (request.has_replace()) {
    const v1::NodeChange& change = request.replace();
    return HasAddresses(state, change) &&
           (change.store_id() == 0 ||
            FindMemberInfo(state, change.name())->store_id() != change.store_id());
  }
  const Info* const node =
      FindMemberInfo(state, request.has_drain() ? request.drain() : request.cancel_drain());
  return node != nullptr && IsLeaving(*node) == request.has_drain();
}

}  // namespace

bool IsSettled(const State& state) {
  return AllActive(state) &&
         absl::c_all_of(state.shards(), [](const auto& shard) { return shard.settled(); });
}

const Info* FindMemberInfo(const State& state, const std::string& name) {
  const auto found =
      absl::c_find_if(state.nodes(), [&](const Info& node) { return node.name() == name; });
  return found == state.nodes().end() ? nullptr : &*found;
}

std::string FlawOfAnswer(const v1::MembershipRequest& request, const State& state) {
  const auto with_context = [&](const std::string& flaw) {
    return absl::StrCat(flaw, "\n    request: ", request.ShortDebugString(),
                        "\n    answer: ", state.ShortDebugString());
  };
  if (state.nodes().empty() || state.shards().empty()) return with_context("the answer is empty");
  for (int i = 0; i < state.shards_size(); ++i) {
    const bool in_order = state.shards(i).shard() == static_cast<uint32_t>(i);
    const std::string flaw =
        in_order ? FlawOfShard(state.shards(i), state) : "it has another number";
    if (!flaw.empty()) return with_context(absl::StrCat("shard ", i, ": ", flaw));
  }
  for (const Info& node : state.nodes()) {
    const std::string flaw = FlawOfNode(node, state);
    if (!flaw.empty()) return with_context(absl::StrCat(node.name(), ": ", flaw));
  }
  return ShowsGoal(request, state) ? "" : with_context("the answer does not show the change");
}

std::string FlawOfChange(const State& before, const State& after) {
  if (before.shards_size() != after.shards_size()) return "the number of shards has changed";
  for (int i = 0; i < before.shards_size(); ++i) {
    const auto& old_target = before.shards(i).target();
    const auto& new_target = after.shards(i).target();
    std::set<std::string> holders(old_target.begin(), old_target.end());
    bool possible = true;
    for (const v1::ReplicaMove& move : after.moves()) {
      if (move.shard() != static_cast<uint32_t>(i)) continue;
      possible = possible && move.from() != move.to() &&
                 (move.from().empty() || holders.erase(move.from()) == 1) &&
                 (move.to().empty() || holders.insert(move.to()).second);
    }
    std::string leader = old_target[0];
    for (const v1::ReplicaMove& move : after.leader_moves()) {
      if (move.shard() != static_cast<uint32_t>(i)) continue;
      possible = possible && move.from() == leader && move.to() != leader;
      leader = move.to();
    }
    if (!possible || leader != new_target[0] ||
        holders != std::set(new_target.begin(), new_target.end())) {
      return absl::StrCat("the reported moves of shard ", i, " do not lead to its new target",
                          "\n    before: ", before.ShortDebugString(),
                          "\n    answer: ", after.ShortDebugString());
    }
  }
  return "";
}

}  // namespace graphdb::sim
