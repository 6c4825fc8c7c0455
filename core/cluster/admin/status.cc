// The jobs behind `cluster status` and `raft stats`.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/admin/health.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/member_names.h"
#include "core/cluster/api/health_text.h"
#include "core/cluster/api/repair.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/live/route.h"
#include "core/cluster/scrub/findings.h"
#include "core/cluster/topology/placement.h"
#include "core/shard/shard_state_machine.h"

namespace graphdb::cluster::admin {
namespace {

// Passes only if a node has failed so recently that its silence has not been noticed.
constexpr Duration kAskHeardNodeFor = Duration::Milliseconds(250);

void AddFences(const control::Context& context, v1::NodeStatus* status) {
  if (!shard::FeaturesOf(context.host.Meta()).migration) return;
  for (const uint32_t shard : status->shards_led()) {
    const absl::StatusOr<shard::ShardStateView> state =
        shard::LoadShardState(ShardId(static_cast<uint16_t>(shard)), context.env.kv);
    if (!state.ok() || !state->write_fence.enabled()) continue;
    status->add_shards_read_only(shard);
    status->set_fence_timestamp(state->write_fence.timestamp());
  }
}

void SummarizeFences(v1::ClusterStatus* status) {
  std::map<uint32_t, uint64_t> fences;  // by shard
  for (const v1::NodeStatus& node : status->nodes()) {
    for (const uint32_t shard : node.shards_read_only()) fences[shard] = node.fence_timestamp();
  }
  if (fences.empty()) return;
  v1::ReadOnlyState* const state = status->mutable_read_only();
  state->set_num_shards(status->num_shards());
  state->set_shards_read_only(static_cast<uint32_t>(fences.size()));
  const uint64_t timestamp = fences.begin()->second;
  const bool agreed = std::all_of(fences.begin(), fences.end(),
                                  [&](const auto& fence) { return fence.second == timestamp; });
  if (agreed && fences.size() == status->num_shards()) state->set_fence_timestamp(timestamp);
}

// Earlier releases describe their replicas only in answer to a request of its own.
Task<void> AskForMissingReplicas(const control::Context& context,
                                 std::vector<NodeReport>* reports) {
  v1::NodeRequest request;
  request.set_replica_logs(true);
  for (uint32_t i = 0; i < reports->size(); ++i) {
    NodeReport& report = (*reports)[i];
    if (!report.status.has_value() || report.replicas.has_value()) continue;
    const control::NodeAnswer answer =
        co_await context.AskNode(NodeId(i), request, kAskHeardNodeFor);
    if (answer.ok() && answer->has_replica_logs()) report.replicas = answer->replica_logs();
  }
}

void SummarizePlacement(const control::Context& context, const std::vector<NodeReport>& reports,
                        v1::ClusterStatus* status) {
  *status->mutable_health() = JudgeHealth(context.host.Meta(), reports);
  *status->mutable_zones() = status->health().zones();
  status->set_repair_note(context.host.RepairNote());
}

void DescribeOrigin(const v1::CopyState& copy, v1::ClusterStatus* status) {
  const bool importing = copy.phase() != v1::COPY_IDLE;
  if (copy.source().empty() && !importing) return;
  v1::CopyOrigin* const origin = status->mutable_origin();
  origin->set_cluster_id(copy.source());
  origin->set_through(copy.through());
  origin->set_importing(importing);
  if (!importing) return;
  origin->set_snapshot_id(copy.snapshot_id());
  origin->set_records_done(copy.records_done());
}

// The groups in which this node should vote.
std::vector<ShardId> ExpectedGroups(const control::Context& context) {
  const v1::MetaStateView& meta = context.host.Meta();
  const ReplicaId self(context.identity.store.value());
  std::vector<ShardId> groups = {kMetaGroup};
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) groups.emplace_back(shard);
  if (!HasTopology(meta) || shard::FindMember(meta, context.options.self) == nullptr) return groups;
  std::erase_if(groups, [&](ShardId group) { return Wanted(group, meta).voters.count(self) == 0; });
  return groups;
}

bool IsLeaving(const v1::MetaStateView& meta, NodeId node) {
  const auto index = static_cast<int>(node.value());
  return index < meta.topology().members_size() &&
         meta.topology().members(index).standing() == v1::Member::DRAINING;
}

void AddHealth(const control::Context& context, v1::NodeStatus* status) {
  const std::vector<ShardId> expected = ExpectedGroups(context);
  status->set_groups_expected(static_cast<uint32_t>(expected.size()));
  size_t missing = 0;
  bool led = context.host.LeaderOf(kMetaGroup) != kNoNode;
  for (const ShardId group : expected) {
    const GroupHost* const host = context.host.Group(group);
    const bool votes = host != nullptr && host->running() &&
                       host->raft()->config().IsVoter(ReplicaId(context.identity.store.value()));
    missing += votes ? 0 : 1;
    led = led && votes && host->leader_node() != kNoNode;
  }
  status->set_note(context.host.Ailment());
  *status->mutable_fitness() = context.host.fitness();
  const bool complete = led && status->note().empty() && !context.host.declines_leadership();
  status->set_health(complete ? v1::HEALTHY : v1::DEGRADED);
  if (context.host.draining()) status->set_health(v1::NODE_DRAINING);
  if (!status->note().empty() || !context.host.Meta().topology().edited()) return;
  if (IsLeaving(context.host.Meta(), context.options.self)) {
    status->set_note("`node drain` has been run; it receives no replicas");
  } else if (missing > 0) {
    status->set_note(
        absl::StrCat("it is receiving ", missing, " of its ", expected.size(), " replicas"));
  }
}

std::string WhyUnreachable(const control::Context& context, NodeId node) {
  std::string damage = scrub::DamageText(context.NodeName(node), context.host.DamageOf(node));
  if (!damage.empty()) return damage;
  if (context.router.HasFaultyLink(node)) return kFaultyLinkText;
  const v1::MetaStateView& meta = context.host.Meta();
  if (IsLeaving(meta, node) &&
      meta.topology().members(static_cast<int>(node.value())).drained_by_repair()) {
    return "it has stayed down, so automatic repair rebuilds its replicas on other nodes";
  }
  if (meta.topology().edited() && shard::FindMember(meta, node) == nullptr) {
    return "it has not started since `node add` or `node replace`";
  }
  return context.host.HasStoppedAsOutdated(node) ? OutdatedText(context.NodeName(node)) : "";
}

v1::NodeStatus UnreachableStatus(const control::Context& context, NodeId node) {
  const PeerSpec& peer = context.options.peers[node.value()];
  v1::NodeStatus status;
  status.set_name(peer.name);
  status.set_client_address(peer.client_address);
  status.set_health(v1::UNREACHABLE);
  status.set_note(WhyUnreachable(context, node));
  const auto& members = context.host.Meta().topology().members();
  const auto index = static_cast<int>(node.value());
  if (index < members.size()) status.set_zone(members[index].zone());
  return status;
}

void AddOwnKnowledge(const control::Context& context, std::vector<NodeReport>* reports) {
  for (uint32_t i = 0; i < reports->size(); ++i) {
    (*reports)[i].damage = context.host.DamageOf(NodeId(i));
    (*reports)[i].link_is_faulty = context.router.HasFaultyLink(NodeId(i));
  }
}

// Returns one report for each node number.
Task<std::vector<NodeReport>> CollectReports(const control::Context& context,
                                             v1::ClusterStatusRequest asked) {
  std::vector<NodeReport> reports;
  for (const PeerSpec& peer : context.options.peers) reports.push_back({peer.name, peer.removed});
  v1::NodeRequest request;
  request.mutable_status()->set_outages(asked.outages());
  request.mutable_status()->set_replicas(true);
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, asked.skip_silent() ? kAskHeardNodeFor : control::kAskNodeFor);
  for (uint32_t i = 0; i < reports.size(); ++i) {
    const NodeId node(i);
    if (reports[i].removed) continue;
    if (asked.skip_silent() && node != context.options.self && !context.router.Hears(node))
      continue;
    const control::NodeAnswer answer = co_await answers[i];
    if (!answer.ok() || !answer->has_status()) continue;
    reports[i].status = answer->status();
    if (answer->has_replicas()) reports[i].replicas = answer->replicas();
  }
  co_await AskForMissingReplicas(context, &reports);
  AddOwnKnowledge(context, &reports);
  co_return reports;
}

}  // namespace

v1::NodeStatus OwnStatus(const control::Context& context) {
  const NodeOptions& options = context.options;
  v1::NodeStatus status;
  status.set_name(context.identity.node);
  status.set_store_id(context.identity.store.value());
  status.set_client_address(options.peers[options.self.value()].client_address);
  status.set_bolt_address(options.bolt_address);
  status.set_zone(options.zone);
  status.set_newest_version(options.newest_version);
  status.set_holds_version(context.host.holds_version());
  if (const v1::UpgradeHold hold = context.host.upgrade_hold(); hold.ByteSizeLong() != 0) {
    *status.mutable_upgrade_hold() = hold;
  }
  context.host.VisitHosts([&](const GroupHost& host) {
    if (host.is_leader() && host.group() == kMetaGroup) status.set_meta_leader(true);
    if (host.is_leader() && host.group() != kMetaGroup) status.add_shards_led(host.group().value());
    if (!host.running()) return;
    host.AddTransfers(&status);
    if (host.raft()->config().IsVoter(ReplicaId(context.identity.store.value()))) {
      status.set_groups_voting(status.groups_voting() + 1);
    }
  });
  std::sort(status.mutable_shards_led()->begin(), status.mutable_shards_led()->end());
  AddHealth(context, &status);
  for (const std::string& warning : options.security_warnings)
    status.add_security_warnings(warning);
  if (context.host.Meta().users().users().empty() && !options.warning_without_users.empty()) {
    status.add_security_warnings(options.warning_without_users);
  }
  AddFences(context, &status);
  return status;
}

v1::ClusterHealth HealthAmong(const control::Context& context,
                              const std::vector<const control::Context*>& answering) {
  std::vector<NodeReport> reports;
  for (const PeerSpec& peer : context.options.peers) {
    NodeReport& report = reports.emplace_back(NodeReport{peer.name, peer.removed});
    for (const control::Context* const other : answering) {
      if (peer.removed || other->identity.node != peer.name || !other->host.groups_started() ||
          other->identity.cluster_id != context.identity.cluster_id) {
        continue;
      }
      report.status = OwnStatus(*other);
      report.replicas = OwnReplicaLogs(*other);
    }
  }
  AddOwnKnowledge(context, &reports);
  return JudgeHealth(context.host.Meta(), reports);
}

control::JobResult ClusterStatus(control::JobRef job) {
  const control::Context& context = job->context;
  const NodeOptions& options = context.options;
  v1::ClientResponse response;
  v1::ClusterStatus* status = response.mutable_admin()->mutable_cluster_status();
  status->set_cluster_id(absl::BytesToHexString(context.identity.cluster_id));
  const std::vector<NodeId> nodes = AllPeers(options);
  const auto stays = [&context](NodeId node) { return !IsLeaving(context.host.Meta(), node); };
  status->set_configured(static_cast<uint32_t>(std::count_if(nodes.begin(), nodes.end(), stays)));
  status->set_members_edited(context.host.Meta().topology().edited());
  status->set_num_shards(options.num_shards);
  const GroupHost* meta = context.host.Group(kMetaGroup);
  const size_t voters =
      meta != nullptr && meta->running() ? meta->raft()->config().voters.size() : 0;
  // Clients take a cluster to be complete when this number equals that of its nodes.
  const size_t standbys =
      voters > 0 ? CountStandbys(meta->raft()->config(), context.host.Meta()) : 0;
  status->set_voters(static_cast<uint32_t>(voters + standbys));
  const bool forming =
      voters < VotersToServe(kMetaGroup, context.host.Meta(), options.peers.size());
  std::map<uint32_t, NodeId> leaders;
  const std::vector<NodeReport> reports =
      co_await CollectReports(context, job->request.cluster_status());
  for (const NodeId id : nodes) {
    const uint32_t i = id.value();
    v1::NodeStatus* node = status->add_nodes();
    *node = reports[i].status.value_or(UnreachableStatus(context, id));
    if (!reports[i].status.has_value()) continue;
    if (forming) node->set_health(v1::NODE_FORMING);
    for (const uint32_t shard : node->shards_led()) leaders[shard] = NodeId(i);
    if (node->meta_leader()) leaders[kMetaGroup.value()] = NodeId(i);
  }
  bool preferred = leaders.size() == options.num_shards + 1u;
  for (const auto& [group, node] : leaders) {
    preferred &= node == PreferredLeader(ShardId(static_cast<uint16_t>(group)), context.host.Meta(),
                                         options.peers.size());
  }
  status->set_preferred_leaders(preferred);
  status->set_cluster_version(context.host.Meta().cluster_version());
  SummarizeFences(status);
  if (!forming && context.host.Meta().num_shards() > 0)
    SummarizePlacement(context, reports, status);
  v1::MigrationRoute route = live::OwnRoute(context);
  if (route.role() != v1::MigrationRoute::NONE) *status->mutable_migration() = std::move(route);
  DescribeOrigin(context.host.Meta().copy(), status);
  if (job->request.cluster_status().indexes()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView state, co_await context.MetaState());
    *status->mutable_indexes() = schema::InForce(state.schema());
  }
  co_return response;
}

control::JobResult RaftStats(control::JobRef job) {
  const control::Context& context = job->context;
  v1::ClientResponse response;
  v1::RaftStats* stats = response.mutable_admin()->mutable_raft_stats();
  stats->set_node(context.identity.node);
  if (job->request.raft_stats().for_login()) co_return response;
  stats->set_log_bytes(context.host.LogBytes());
  stats->set_log_segments(context.host.LogSegments());
  context.host.VisitHosts([&](const GroupHost& host) {
    if (!host.running()) return;
    const raft::Status status = host.raft()->GetStatus();
    v1::RaftGroupStats* group = stats->add_groups();
    group->set_group(host.group().value());
    group->set_role(raft::RoleName(status.role));
    group->set_term(status.term.value());
    group->set_commit(status.commit.value());
    group->set_applied(status.applied.value());
    group->set_lag(host.lag());
    host.machine()->Describe(group);
    group->set_first_index(status.first.value());
    group->set_last_index(status.last.value());
    group->set_leader(context.NodeName(host.leader_node()));
    AddMemberNames(context, status.config.voters, group->mutable_voters());
    AddMemberNames(context, status.config.learners, group->mutable_learners());
  });
  co_return response;
}

}  // namespace graphdb::cluster::admin
