// The job behind `cluster recover`, and its halves on the surviving nodes.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/history.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/topology_store.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/topology/placement.h"
#include "core/shard/meta_state_machine.h"

namespace graphdb::cluster::admin {
namespace {

// The lost nodes may have issued timestamps, ids and revisions that the meta group has lost.
constexpr uint64_t kAllocatorMargin = uint64_t{1} << 30;
constexpr Duration kMetaReturnsWithin = Duration::Seconds(30);
constexpr Duration kAskSurvivorFor = Duration::Seconds(2);
constexpr Duration kElectedWithin = Duration::Seconds(10);
constexpr Duration kPoll = Duration::Milliseconds(100);

struct Survivor {
  NodeId node;
  v1::ReplicaLog log;
};

struct Survey {
  std::set<uint64_t> stores;
  std::map<uint32_t, std::vector<Survivor>> groups;
};

struct Takeover {
  NodeId node;
  v1::ForceGroup force;
};

Task<absl::StatusOr<Survey>> SurveyNodes(const control::Context& context, std::set<int> lost,
                                         v1::RecoveryPlan* plan) {
  v1::NodeRequest request;
  request.set_replica_logs(true);
  std::vector<Completion<control::NodeAnswer>> answers = context.AskAll(request, kAskSurvivorFor);
  Survey survey;
  for (const NodeId node : AllPeers(context.options)) {
    const control::NodeAnswer answer = co_await answers[node.value()];
    const std::string name = context.NodeName(node);
    const bool is_lost = lost.contains(static_cast<int>(node.value()));
    const bool incomplete = answer.ok() && answer->replica_logs().incomplete();
    if (is_lost && answer.ok() && (answer->replica_logs().logs_size() > 0 || incomplete) &&
        !AwaitsReplacement(context.host.Meta(), node)) {
      co_return absl::FailedPreconditionError(
          absl::StrCat(name, " is named as lost, but it is running; nothing was changed"));
    }
    if (!answer.ok() && !is_lost && shard::FindMember(context.host.Meta(), node) != nullptr) {
      co_return absl::FailedPreconditionError(absl::StrCat(
          name, " does not answer; start it, or name it as lost if its data is gone for good"));
    }
    if (!answer.ok() || is_lost) continue;
    // Its replicas may be the best ones, so no plan is made without them.
    if (incomplete) co_return absl::UnavailableError(name + " is still starting; try again");
    plan->add_survivors(name);
    survey.stores.insert(answer->replica_logs().store());
    for (const v1::ReplicaLog& log : answer->replica_logs().logs()) {
      survey.groups[log.group()].push_back({node, log});
    }
  }
  co_return survey;
}

// The log that knows most to be committed, or a longer one of the same term, which contains it.
const Survivor& BestOf(const std::vector<Survivor>& replicas) {
  const Survivor* best = &*absl::c_max_element(replicas, [](const Survivor& a, const Survivor& b) {
    return std::tuple(a.log.commit(), a.log.last_term()) <
           std::tuple(b.log.commit(), b.log.last_term());
  });
  for (const Survivor& other : replicas) {
    if (other.log.last_term() == best->log.last_term() &&
        other.log.last_index() > best->log.last_index()) {
      best = &other;
    }
  }
  return *best;
}

absl::Status PlanGroup(const control::Context& context, ShardId group, const Survey& survey,
                       v1::RecoveryPlan* plan, std::vector<Takeover>* takeovers) {
  const auto replicas = survey.groups.find(group.value());
  if (replicas == survey.groups.end()) {
    return absl::FailedPreconditionError(absl::StrCat("no surviving node holds ", GroupText(group),
                                                      "; restore a backup into a new cluster"));
  }
  const auto alive = [&survey](const auto& voters) {
    return static_cast<size_t>(absl::c_count_if(voters, [&survey](const v1::Replica& voter) {
      return survey.stores.contains(voter.store());
    }));
  };
  const auto has_majority = [&alive](const auto& voters) {
    return voters.empty() || alive(voters) >= MajorityOf(static_cast<size_t>(voters.size()));
  };
  const v1::ReplicaLog* newest = &replicas->second.front().log;
  uint64_t term = 0;
  for (const Survivor& replica : replicas->second) {
    if (replica.log.config_epoch() > newest->config_epoch()) newest = &replica.log;
    term = std::max(term, replica.log.term());
  }
  if (has_majority(newest->voters()) && has_majority(newest->outgoing())) return absl::OkStatus();
  const Survivor& best = BestOf(replicas->second);
  v1::GroupRecovery* const entry = plan->add_groups();
  entry->set_group(group.value());
  entry->set_source(context.NodeName(best.node));
  entry->set_last_index(best.log.last_index());
  entry->set_voters(static_cast<uint32_t>(newest->voters_size()));
  entry->set_surviving_voters(static_cast<uint32_t>(alive(newest->voters())));
  Takeover& takeover = takeovers->emplace_back();
  takeover.node = best.node;
  takeover.force.set_group(group.value());
  takeover.force.set_term(term + 1);
  return absl::OkStatus();
}

// A crash can undo a takeover until the replica has won an election, which makes it durable.
Task<absl::Status> AwaitElection(const control::Context& context, Takeover takeover) {
  v1::NodeRequest request;
  request.set_replica_logs(true);
  const auto elected = [&force = takeover.force](const v1::ReplicaLog& log) {
    return log.group() == force.group() && log.last_term() > force.term();
  };
  const Instant end = context.env.clock.Monotonic() + kElectedWithin;
  while (context.env.clock.Monotonic() < end) {
    const control::NodeAnswer answer =
        co_await context.AskNode(takeover.node, request, kAskSurvivorFor);
    if (answer.ok() && absl::c_any_of(answer->replica_logs().logs(), elected)) {
      co_return absl::OkStatus();
    }
    co_await context.router.Sleep(kPoll);
  }
  co_return absl::UnavailableError(
      absl::StrCat(context.NodeName(takeover.node), " has not taken over ",
                   GroupText(ShardId(static_cast<uint16_t>(takeover.force.group()))),
                   "; run the command again"));
}

Task<absl::Status> Force(const control::Context& context, std::vector<Takeover> takeovers) {
  for (const Takeover& takeover : takeovers) {
    v1::NodeRequest request;
    *request.mutable_force_group() = takeover.force;
    const control::NodeAnswer answer =
        co_await context.AskNode(takeover.node, request, kAskSurvivorFor);
    GRAPHDB_CO_RETURN_IF_ERROR(answer.status());
  }
  for (const Takeover& takeover : takeovers) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitElection(context, takeover));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RetireLost(const control::Context& context, std::set<int> lost) {
  const Instant end = context.env.clock.Monotonic() + kMetaReturnsWithin;
  const TopologyEdit retire = [&lost](const v1::MetaStateView& meta, v1::Topology* topology) {
    for (const int node : lost) RetireStore(meta, node, topology);
    return absl::OkStatus();
  };
  for (;;) {  // each attempt waits for a leader for some time
    absl::StatusOr<v1::MetaStateView> meta = co_await context.MetaState();
    if (meta.ok()) meta = co_await UpdateTopology(context, *meta, retire);
    if (meta.ok() || context.env.clock.Monotonic() >= end) co_return meta.status();
  }
}

// No shard loses a write before the new history has begun (rule C4).
Task<absl::Status> ForceInNewHistory(const control::Context& context, std::vector<Takeover> shards,
                                     v1::RecoveryPlan* plan) {
  if (GRAPHDB_MUTANT("rule-C4.recovery-forks")) co_return co_await Force(context, shards);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const graph::History history, co_await BeginHistory(context));
  plan->set_history(history.id);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Force(context, shards));
  const absl::Status released = co_await ReleaseHoldsBefore(context, history.forked_at);
  if (released.ok()) co_return released;
  co_return absl::UnavailableError(absl::StrCat(
      "the cluster has been recovered, but the holds from before the recovery remain (",
      released.message(), "); release them with `graphdb-cli hold release`, run `graphdb-cli ",
      "shard repair`, and create a full snapshot"));
}

}  // namespace

v1::ReplicaLogs OwnReplicaLogs(const control::Context& context) {
  v1::ReplicaLogs logs;
  logs.set_store(context.identity.store.value());
  logs.set_topology_revision(context.host.Meta().topology().revision());
  logs.set_incomplete(!context.host.groups_started());
  context.host.VisitHosts([&logs](const GroupHost& host) {
    if (host.installs_snapshot()) logs.set_incomplete(true);
    if (!host.running()) return;
    const raft::Group& raft = *host.raft();
    // After a restart, a replica has the voters of the engine's last flush until it has replayed.
    if (raft.config_is_outdated() && !GRAPHDB_MUTANT("cluster.recover-awaits-replay")) {
      logs.set_incomplete(true);
    }
    if (host.applied().index == LogIndex(0)) return;
    v1::ReplicaLog* const log = logs.add_logs();
    log->set_group(host.group().value());
    log->set_term(raft.term().value());
    log->set_commit(raft.commit().value());
    log->set_last_index(raft.last_index().value());
    log->set_last_term(raft.log().last_term().value());
    log->set_config_epoch(raft.config().epoch.value());
    AddReplicas(raft.config().voters, log->mutable_voters());
    AddReplicas(raft.config().outgoing, log->mutable_outgoing());
    log->set_settled_leader(raft.MayProposeConfig().ok() && !raft.config().joint());
    log->set_first_index(raft.log().first_index().value());
    log->set_lag(host.lag());
    log->set_leaderless(host.leader_node() == kNoNode);
    log->set_receives_snapshot(host.receives_snapshot());
    for (const NodeId node : raft.StuckFollowers()) log->add_stuck_nodes(node.value());
  });
  return logs;
}

absl::Status ForceOwnGroup(const control::Context& context, const v1::ForceGroup& force) {
  const ShardId group(static_cast<uint16_t>(force.group()));
  v1::MetaCommand command;
  if (group == kMetaGroup) {
    command.set_version(shard::kMetaCommandVersion);
    const v1::MetaStateView& meta = context.host.Meta();
    command.mutable_raise_allocators()->set_timestamp(meta.oracle_bound() + kAllocatorMargin);
    command.mutable_raise_allocators()->set_id(meta.id_bound() + kAllocatorMargin);
    command.mutable_raise_allocators()->set_skipped_revisions(kAllocatorMargin);
  }
  context.env.log.Log(
      env::LogLevel::kWarning, "cluster",
      absl::StrCat(GroupText(group), ": `cluster recover` makes this node the only ",
                   "voter; the latest writes may be lost"));
  return context.host.ForceAlone(group, Term(force.term()), command.SerializeAsString());
}

control::JobResult Recover(control::JobRef job) {
  const control::Context& context = job->context;
  const v1::RecoverRequest& request = job->request.recover();
  const v1::Topology topology = context.host.Meta().topology();
  if (topology.revision() == 0) {
    bool replays = false;
    context.host.VisitHosts([&replays](const GroupHost& host) {
      if (host.group() == kMetaGroup)
        replays = !host.running() || host.applied().index < host.raft()->commit();
    });
    if (replays) co_return absl::UnavailableError("this node is still starting; try again");
    co_return absl::FailedPreconditionError("this command needs cluster version 4");
  }
  std::set<int> lost;
  for (const std::string& name : request.lost()) {
    const int node = FindNode(topology, name);
    if (node < 0) co_return NoSuchNode(topology, name);
    lost.insert(node);
  }
  v1::ClientResponse response;
  v1::RecoveryPlan* const plan = response.mutable_admin()->mutable_recovery();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Survey survey, co_await SurveyNodes(context, lost, plan));
  std::vector<Takeover> of_meta;
  std::vector<Takeover> of_shards;
  GRAPHDB_CO_RETURN_IF_ERROR(PlanGroup(context, kMetaGroup, survey, plan, &of_meta));
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) {
    GRAPHDB_CO_RETURN_IF_ERROR(PlanGroup(context, ShardId(shard), survey, plan, &of_shards));
  }
  if (!request.apply()) co_return response;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Force(context, of_meta));
  // Before any shard serves again, so that a lost node that returns is turned away.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RetireLost(context, lost));
  // A shard may lose a node whose unique key another shard keeps, or the reverse.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await schema::RetireKeySets(context));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ForceInNewHistory(context, of_shards, plan));
  plan->set_applied(true);
  co_return response;
}

}  // namespace graphdb::cluster::admin
