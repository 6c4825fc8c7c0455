// The job behind `cluster upgrade status`, `hold` and `finalize` (rule V2).
//
// The meta group cannot store the hold, because the previous release may still apply its log. Each
// node stores it instead, and one node that holds the version suffices.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/jobs.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kStoresHoldWithin = Duration::Seconds(3);

// With `hold`, each node that answers has stored it.
Task<v1::UpgradeState> AskForVersions(const control::Context& context,
                                      const v1::UpgradeHold* hold) {
  v1::NodeRequest request;
  request.mutable_status();
  if (hold != nullptr) *request.mutable_status()->mutable_upgrade_hold() = *hold;
  const std::vector<NodeId> nodes = AllPeers(context.options);
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, hold == nullptr ? control::kAskNodeFor : kStoresHoldWithin);
  v1::UpgradeState state;
  for (const NodeId node : nodes) {
    const control::NodeAnswer answer = co_await answers[node.value()];
    // A node that has never started does not delay an upgrade.
    if (!answer.ok() && shard::FindMember(context.host.Meta(), node) == nullptr) continue;
    v1::NodeStatus& status = *state.add_nodes();
    status.set_name(context.NodeName(node));
    status.set_health(v1::UNREACHABLE);
    if (answer.ok()) status = answer->status();
  }
  co_return state;
}

absl::Status CheckAllUpgraded(const v1::UpgradeState& state) {
  uint32_t newest = 0;
  for (const v1::NodeStatus& node : state.nodes()) newest = std::max(newest, node.newest_version());
  for (const v1::NodeStatus& node : state.nodes()) {
    if (node.health() != v1::UNREACHABLE && node.newest_version() == newest) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        node.name(),
        node.health() == v1::UNREACHABLE ? " does not answer" : " still runs an earlier release",
        "; every node must be running the new one. Nothing was changed"));
  }
  return absl::OkStatus();
}

}  // namespace

control::JobResult ControlUpgrade(control::JobRef job) {
  const control::Context& context = job->context;
  const v1::UpgradeRequest& request = job->request.upgrade();
  v1::UpgradeState state = co_await AskForVersions(context, nullptr);
  if (request.has_hold() || request.has_finalize()) {
    if (request.has_finalize()) GRAPHDB_CO_RETURN_IF_ERROR(CheckAllUpgraded(state));
    v1::UpgradeHold hold = context.host.upgrade_hold();
    for (const v1::NodeStatus& node : state.nodes()) {
      hold.set_revision(std::max(hold.revision(), node.upgrade_hold().revision()));
    }
    if ((hold.revision() % 2 == 1) != request.has_hold()) hold.set_revision(hold.revision() + 1);
    if (request.has_finalize()) hold.set_finalized_version(context.options.newest_version);
    Completion<void> saved;
    context.host.MergeHold(hold, [saved]() mutable { saved.Resolve(); });
    co_await saved;
    state = co_await AskForVersions(context, &hold);
    // A node that did not answer before may have had a later revision.
    for (const v1::NodeStatus& node : state.nodes()) {
      if (node.upgrade_hold().revision() <= hold.revision()) continue;
      co_return absl::UnavailableError("another command has changed the hold; try again");
    }
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  state.set_cluster_version(shard::VersionOf(meta.cluster_version()));
  v1::ClientResponse response;
  *response.mutable_admin()->mutable_upgrade() = std::move(state);
  co_return response;
}

}  // namespace graphdb::cluster::admin
