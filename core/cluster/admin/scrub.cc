// The job behind `cluster scrub`. It needs no majority: the nodes pass a request on by themselves.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/rebuild.h"
#include "core/cluster/admin/topology_store.h"
#include "core/cluster/api/scrub_verdict.h"
#include "core/cluster/scrub/findings.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

std::map<uint32_t, v1::ReplicaCheck> LatestChecks(const control::Context& context,
                                                  const std::vector<v1::NodeScrub>& nodes) {
  std::map<uint32_t, v1::ReplicaCheck> checks;
  for (uint32_t shard = 0; shard < context.options.num_shards; ++shard) {
    checks[shard].set_group(shard);
  }
  checks[kMetaGroup.value()].set_group(kMetaGroup.value());
  for (const v1::NodeScrub& node : nodes) {
    for (const v1::ReplicaCheck& check : node.record().groups()) {
      v1::ReplicaCheck& latest = checks[check.group()];
      if (std::pair(check.request(), check.ended_unix_ms()) >
          std::pair(latest.request(), latest.ended_unix_ms())) {
        latest = check;
      }
    }
  }
  return checks;
}

// Whether the nodes that have answered can give the group a leader that serves.
bool CanBeCompared(uint32_t group, const std::vector<v1::NodeScrub>& nodes) {
  size_t running = 0;
  size_t damaged = 0;
  size_t voters = 0;
  for (const v1::NodeScrub& node : nodes) {
    for (const v1::NodeScrub::Held& held : node.replicas()) {
      if (held.group() != group || !absl::c_linear_search(held.voters(), node.store())) continue;
      ++running;
      if (scrub::Affects(node.record().damage(), ShardId(static_cast<uint16_t>(group)))) ++damaged;
      voters = std::max(voters, static_cast<size_t>(held.voters_size()));
    }
  }
  return running >= shard::MajorityOf(voters) && (damaged < running || damaged == voters);
}

// The nodes do not answer at the same moment, so one may have answered just before its verdict.
bool AwaitsVerdict(const v1::ReplicaCheck& latest, const v1::NodeScrub& node) {
  return absl::c_linear_search(latest.differing(), node.name()) &&
         absl::c_any_of(node.record().groups(), [&latest](const v1::ReplicaCheck& own) {
           return own.group() == latest.group() && own.interrupted() > 0 &&
                  own.request() < latest.request();
         });
}

Task<absl::Status> Acknowledge(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
  const TopologyEdit forget = [](const v1::MetaStateView&, v1::Topology* topology) {
    for (v1::Member& member : *topology->mutable_members()) member.clear_repaired();
    return absl::OkStatus();
  };
  co_return (co_await UpdateTopology(context, std::move(meta), forget)).status();
}

// This node's replica of the meta group may not know yet of a rebuild that has already begun.
Task<v1::Topology> LatestTopology(const control::Context& context) {
  if (context.host.LeaderOf(kMetaGroup) == kNoNode) co_return context.host.Meta().topology();
  const absl::StatusOr<v1::MetaStateView> meta = co_await context.MetaState();
  co_return meta.ok() ? meta->topology() : context.host.Meta().topology();
}

}  // namespace

control::JobResult Scrub(control::JobRef job) {
  const control::Context& context = job->context;
  if (context.identity.record.cluster_key().empty()) {
    co_return absl::FailedPreconditionError(
        "this command needs cluster version 4; the cluster switches to it once every node is "
        "running and has been upgraded");
  }
  if (job->request.scrub().acknowledge()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Acknowledge(context));
  std::vector<v1::NodeScrub> nodes = co_await SurveyScrubs(context, 0);
  if (job->request.scrub().start()) {
    const uint64_t next = LatestScrubRequest(nodes) + 1;
    nodes = co_await SurveyScrubs(context, next);
    if (LatestScrubRequest(nodes) < next) {
      co_return absl::UnavailableError("no node has accepted the request; try again");
    }
  }
  const uint64_t request = LatestScrubRequest(nodes);
  v1::ClientResponse response;
  v1::ScrubReport& report = *response.mutable_admin()->mutable_scrub();
  for (auto& [group, check] : LatestChecks(context, nodes)) {
    if (check.request() < request && CanBeCompared(group, nodes)) report.set_running(true);
    for (const v1::NodeScrub& node : nodes) {
      if (AwaitsVerdict(check, node)) report.set_running(true);
    }
    *report.add_groups() = std::move(check);
  }
  for (v1::NodeScrub& node : nodes) {
    if (node.error().empty() && node.record().files().request() < request) report.set_running(true);
    *report.add_nodes() = std::move(node);
  }
  const v1::Topology topology = co_await LatestTopology(context);
  for (const v1::Member& member : topology.members()) {
    if (member.has_repaired()) *report.add_repaired() = member.repaired();
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
