// The job behind the `node` commands, `shard move` and `shard balance`.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/rebuild.h"
#include "core/cluster/admin/topology_store.h"
#include "core/cluster/control/past.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/members/voter_census.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {
namespace {

// A change of leaders after the drain must not make `node remove` fail.
constexpr Duration kConfirmWithin = Duration::Seconds(3);
constexpr Duration kCensusPause = Duration::Milliseconds(200);
// Named limit "cluster.destination_wait": a command that needs a silent node waits this long for
// it, so that a restart does not make a script fail.
constexpr Duration kDestinationReturnsWithin = Duration::Seconds(5);
// One lost answer must not change a plan.
constexpr int kProbesMin = 2;

const std::string& NameOf(const v1::Topology& topology, uint32_t node) {
  return topology.members(static_cast<int>(node)).name();
}

// Asks the nodes only if one of them is draining.
Task<VoterCensus> TakeCensus(const control::Context& context, const v1::MetaStateView& meta) {
  VoterCensus census(meta);
  const auto drains = [](const v1::Member& node) {
    return node.standing() == v1::Member::DRAINING;
  };
  if (absl::c_none_of(meta.topology().members(), drains)) co_return census;
  v1::NodeRequest request;
  request.set_replica_logs(true);
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, control::kAskNodeFor);
  for (Completion<control::NodeAnswer>& pending : answers) {
    control::NodeAnswer answer = co_await pending;
    if (answer.ok()) census.Add(std::move(*answer->mutable_replica_logs()));
  }
  co_return census;
}

v1::ShardPlacement DescribeShard(const v1::MetaStateView& meta, int shard,
                                 std::vector<v1::MemberInfo>* nodes) {
  const v1::Topology& topology = meta.topology();
  const v1::ReplicaReport& report = meta.replicas(shard);
  v1::ShardPlacement out;
  out.set_shard(static_cast<uint32_t>(shard));
  for (const uint32_t node : topology.shards(shard).nodes()) {
    v1::MemberInfo& info = (*nodes)[node];
    if (out.target().empty()) info.set_preferred_leaders(info.preferred_leaders() + 1);
    info.set_target_replicas(info.target_replicas() + 1);
    out.add_target(info.name());
  }
  for (const v1::Replica& voter : report.voters()) {
    if (IsRetired(meta, NodeId(voter.node()), ReplicaId(voter.store()))) continue;
    v1::MemberInfo& info = (*nodes)[voter.node()];
    info.set_replicas(info.replicas() + 1);
    out.add_voters(info.name());
  }
  for (const v1::Replica& learner : report.learners()) {
    out.add_learners(NameOf(topology, learner.node()));
  }
  absl::c_sort(*out.mutable_voters());
  out.set_settled(out.learners().empty() && out.voters_size() == report.voters_size() &&
                  absl::c_is_permutation(out.voters(), out.target()));
  return out;
}

v1::MembershipState Describe(const v1::MetaStateView& meta, const VoterCensus& census) {
  const v1::Topology& topology = meta.topology();
  v1::MembershipState state;
  state.set_replication_factor(topology.replication_factor());
  state.set_repair_after_ms(topology.repair_after_ms());
  std::vector<v1::MemberInfo> nodes;
  for (const v1::Member& member : topology.members()) {
    v1::MemberInfo& info = nodes.emplace_back();
    info.set_name(member.name());
    info.set_raft_address(member.raft_address());
    info.set_client_address(member.client_address());
    info.set_zone(member.zone());
    info.set_drained_by_repair(member.drained_by_repair());
  }
  for (int shard = 0; shard < topology.shards_size(); ++shard) {
    *state.add_shards() = DescribeShard(meta, shard, &nodes);
  }
  for (uint32_t i = 0; i < nodes.size(); ++i) {
    const v1::Member::Standing standing = topology.members(static_cast<int>(i)).standing();
    if (standing == v1::Member::REMOVED) continue;
    v1::MemberInfo& info = *state.add_nodes() = nodes[i];
    const v1::MetaMember* const member = shard::FindMember(meta, NodeId(i));
    if (member != nullptr) info.set_store_id(member->store_id());
    if (standing == v1::Member::DRAINING) {
      const bool drained = info.replicas() == 0 && census.GroupsHolding(NodeId(i)).empty();
      info.set_state(drained ? v1::MemberInfo::DRAINED : v1::MemberInfo::DRAINING);
    } else if (member == nullptr) {
      const bool replacing = AwaitsReplacement(meta, NodeId(i)) && info.target_replicas() > 0;
      info.set_state(replacing ? v1::MemberInfo::REPLACING : v1::MemberInfo::JOINING);
    }
  }
  return state;
}

void DescribeChange(const v1::Topology& before, const v1::Topology& after,
                    v1::MembershipState* state) {
  state->set_changed(before.SerializeAsString() != after.SerializeAsString());
  for (int shard = 0; shard < after.shards_size(); ++shard) {
    const auto only_in = [&](const v1::Topology& one, const v1::Topology& other) {
      std::vector<std::string> names;
      for (const uint32_t node : one.shards(shard).nodes()) {
        if (!absl::c_linear_search(other.shards(shard).nodes(), node)) {
          names.push_back(NameOf(after, node));
        }
      }
      return names;
    };
    const auto add = [shard](const std::string& from, const std::string& to,
                             v1::ReplicaMove* move) {
      move->set_shard(static_cast<uint32_t>(shard));
      move->set_from(from);
      move->set_to(to);
    };
    std::vector<std::string> from = only_in(before, after);
    std::vector<std::string> to = only_in(after, before);
    from.resize(std::max(from.size(), to.size()));
    to.resize(from.size());
    for (size_t i = 0; i < from.size(); ++i) add(from[i], to[i], state->add_moves());
    const std::string& old_leader = NameOf(after, before.shards(shard).nodes(0));
    const std::string& new_leader = NameOf(after, after.shards(shard).nodes(0));
    if (old_leader != new_leader) add(old_leader, new_leader, state->add_leader_moves());
  }
}

// Binds the request to the present store, which must not be serving.
Task<absl::Status> PrepareReplace(const control::Context& context, const v1::MetaStateView& meta,
                                  v1::NodeChange* change) {
  const int node = FindNode(meta.topology(), change->name());
  const v1::MetaMember* const member = node < 0 ? nullptr : shard::FindMember(meta, NodeId(node));
  if (member == nullptr) co_return absl::OkStatus();
  if (change->store_id() == 0) change->set_store_id(member->store_id());
  if (change->store_id() != member->store_id()) co_return absl::OkStatus();
  v1::NodeRequest request;
  request.mutable_status();
  const control::NodeAnswer answer =
      co_await context.AskNode(NodeId(node), std::move(request), control::kAskNodeFor);
  if (!answer.ok() || answer->status().store_id() != member->store_id()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      change->name(), " is running with its data; stop it first if that data is to be discarded"));
}

Task<absl::Status> PrepareRemove(const control::Context& context, const v1::MetaStateView& meta,
                                 std::string name) {
  const int node = FindNode(meta.topology(), name);
  // The edit refuses the other cases, or has nothing to do.
  if (node < 0 || meta.topology().members(node).standing() != v1::Member::DRAINING ||
      GRAPHDB_MUTANT("rule-P1.leaders-confirm")) {
    co_return absl::OkStatus();
  }
  const Instant begun = context.env.clock.Monotonic();
  for (;;) {  // ends with the time
    const VoterCensus census = co_await TakeCensus(context, meta);
    const std::vector<ShardId> groups = census.GroupsHolding(NodeId(node));
    if (groups.empty()) co_return absl::OkStatus();
    if (context.env.clock.Monotonic() - begun >= kConfirmWithin) {
      co_return absl::FailedPreconditionError(
          absl::StrCat(name, " has not been drained: the leader of ", GroupText(groups.front()),
                       " has not confirmed that it no longer votes there; run `node drain ", name,
                       "` to wait for that"));
    }
    co_await context.router.Sleep(kCensusPause);
  }
}

// Asks every node afresh. What this node has heard says nothing of one that has just failed, and
// nothing at all after a restart.
Task<std::set<NodeId>> FindDownNodes(const control::Context& context, const v1::MetaStateView& meta,
                                     const v1::MembershipRequest& command) {
  std::set<NodeId> down;
  const bool places = command.has_drain() || command.has_move() || command.has_balance();
  if (!places || GRAPHDB_MUTANT("rule-H3.plan-avoids-down")) co_return down;
  for (int i = 0; i < meta.topology().members_size(); ++i) {
    const v1::Member& member = meta.topology().members(i);
    const NodeId node(i);
    const bool known = shard::FindMember(meta, node) != nullptr || AwaitsReplacement(meta, node);
    const bool leaves = command.has_drain() && command.drain() == member.name();
    if (member.standing() == v1::Member::ACTIVE && known && !leaves) down.insert(node);
  }
  const auto fits = [&](const std::set<NodeId>& without) {
    v1::Topology planned = meta.topology();
    return EditTopology(command, meta, &planned, without).ok();
  };
  // `node list` shows such a node as active, but it cannot answer until its admission has arrived.
  const auto is_being_admitted = [&meta](NodeId node) {
    const v1::MetaMember* const member = shard::FindMember(meta, node);
    return member != nullptr && !member->has_key();
  };
  v1::NodeRequest request;
  request.mutable_status();
  const Instant begun = context.env.clock.Monotonic();
  for (int probes = 1;; ++probes) {  // ends with the time
    std::vector<Completion<control::NodeAnswer>> answers =
        context.AskAll(request, control::kAskNodeFor);
    for (uint32_t i = 0; i < answers.size(); ++i) {
      if (!down.contains(NodeId(i))) continue;
      const control::NodeAnswer answer = co_await answers[i];
      if (!answer.ok() || !answer->has_status()) continue;
      const v1::MetaMember* const member = shard::FindMember(meta, NodeId(i));
      const uint64_t store = answer->status().store_id();
      if (member != nullptr ? store == member->store_id()
                            : !IsRetired(meta, NodeId(i), ReplicaId(store))) {
        down.erase(NodeId(i));
      }
    }
    if (down.empty() || !fits({})) co_return down;
    const bool late = context.env.clock.Monotonic() - begun >= kDestinationReturnsWithin;
    const bool dispensable = fits(down) && absl::c_none_of(down, is_being_admitted);
    if (probes >= kProbesMin && (late || dispensable)) co_return down;
    co_await context.router.Sleep(kCensusPause);
  }
}

absl::Status Prepare(const control::Context& context, const v1::MetaStateView& meta,
                     v1::MembershipRequest* request) {
  const NodeOptions& options = context.options;
  if (options.standalone && !request->has_list()) {
    return absl::FailedPreconditionError(
        "this node has no raft section, so it cannot have peers; migrate it to a cluster first");
  }
  const v1::BalanceShards& balance = request->balance();
  if (request->has_balance() && balance.replication_factor() == 0 && !balance.on_every_node() &&
      meta.topology().replication_factor() == 0 && options.replication_factor_given) {
    request->mutable_balance()->set_replication_factor(options.replication_factor);
  }
  return absl::OkStatus();
}

}  // namespace

control::JobResult Membership(control::JobRef job) {
  const control::Context& context = job->context;
  v1::MembershipRequest& request = *job->request.mutable_membership();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await MetaWithTopology(context));
  if (request.repair_after_ms() != 0) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        meta, co_await control::AwaitOperationsVersion(context, "automatic repair"));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(Prepare(context, meta, &request));
  if (request.has_replace()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PrepareReplace(context, meta, request.mutable_replace()));
  }
  if (request.has_rebuild()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await RebuildNode(context, meta, request.rebuild()));
    request.set_list(true);
  }
  if (request.has_remove()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PrepareRemove(context, meta, request.remove()));
  }
  const std::set<NodeId> down = co_await FindDownNodes(context, meta, request);
  const v1::Topology before = meta.topology();
  const TopologyEdit edit = [&request, &before, &down](const v1::MetaStateView& state,
                                                       v1::Topology* topology) {
    // The drain may have been cancelled and begun again since the census.
    if (request.has_remove() && topology->revision() != before.revision() &&
        FindNode(*topology, request.remove()) >= 0) {
      return absl::UnavailableError("another command has changed the members; try again");
    }
    return EditTopology(request, state, topology, down);
  };
  if (request.balance().dry_run()) {
    v1::Topology planned = before;
    GRAPHDB_CO_RETURN_IF_ERROR(edit(meta, &planned));
    *meta.mutable_topology() = std::move(planned);
  } else {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await UpdateTopology(context, meta, edit));
  }
  const VoterCensus census = co_await TakeCensus(context, meta);
  v1::ClientResponse response;
  v1::MembershipState& state = *response.mutable_admin()->mutable_membership();
  state = Describe(meta, census);
  DescribeChange(before, meta.topology(), &state);
  for (const NodeId node : down) state.add_passed_over(NameOf(before, node.value()));
  co_return response;
}

}  // namespace graphdb::cluster::admin
