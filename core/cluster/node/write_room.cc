#include "core/cluster/node/write_room.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "core/cluster/admin/command_table.h"
#include "core/cluster/topology/placement.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster {
namespace {

bool AddsData(const v1::ClientRequest& request, Gateway& gateway) {
  if (request.has_batch()) return !txn::OnlyReads(request.batch());
  if (request.has_query()) return gateway.Writes(request.query());
  return admin::AddsData(request.admin());
}

// The full nodes of the first shard that lacks a majority because of them.
std::vector<std::string> BlockingNodes(const control::Context& context, const Presence& presence) {
  const v1::MetaStateView& meta = context.host.Meta();
  const NodeId self = context.options.self;
  if (!HasTopology(meta)) return {context.NodeName(self)};
  for (const v1::ReplicaReport& shard : meta.replicas()) {
    std::vector<std::string> full;
    size_t usable = 0;
    for (const v1::Replica& voter : shard.voters()) {
      const NodeId node(voter.node());
      if (presence.IsDiskLow(node)) {
        full.push_back(context.NodeName(node));
      } else if (node == self || presence.IsHeard(node)) {
        ++usable;
      }
    }
    if (!full.empty() && usable < MajorityOf(static_cast<size_t>(shard.voters_size()))) return full;
  }
  return {};
}

}  // namespace

bool LacksRoom(const control::Context& context, const Presence& presence) {
  return !BlockingNodes(context, presence).empty();
}

std::optional<v1::ClientResponse> CheckRoom(const control::Context& context,
                                            const Presence& presence,
                                            const v1::ClientRequest& request, Gateway& gateway) {
  if (request.retry() || !AddsData(request, gateway)) return std::nullopt;
  const std::vector<std::string> full = BlockingNodes(context, presence);
  if (full.empty()) return std::nullopt;
  GRAPHDB_COVER("cluster.write_refused_for_disk");
  return ErrorResponse(
      absl::StatusCode::kResourceExhausted, v1::DISK_FULL,
      absl::StrCat("storage.min_free: the disk is full on ", absl::StrJoin(full, " and "),
                   ", so writes are refused; free some space or enlarge the disk"));
}

}  // namespace graphdb::cluster
