#include "prod/cli/commands/stats.h"

#include <map>
#include <memory>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

struct NodeTotals {
  std::string name;
  std::string status;
  bool counted = false;  // it answered, if only that it leads nothing
  uint64_t nodes = 0;
  uint64_t edges = 0;
  std::vector<uint32_t> shards = {};

  std::string Number(uint64_t number) const { return counted ? absl::StrCat(number) : "-"; }
  Json JsonNumber(uint64_t number) const { return counted ? Json(number) : Json(nullptr); }
};

// Counts of the shards each node leads: summed over the nodes they are the graph. A node
// of the cluster that leads none, or doesn't answer, is there all the same.
std::vector<NodeTotals> TotalsByNode(const v1::Stats& stats, const v1::ClusterStatus& status) {
  std::vector<NodeTotals> totals;
  for (const v1::NodeStatus& node : status.nodes()) {
    totals.push_back({node.name(), HealthText(node.health()), node.health() != v1::UNREACHABLE});
  }
  for (const v1::ShardStats& shard : stats.shards()) {
    auto found = absl::c_find_if(
        totals, [&shard](const NodeTotals& node) { return node.name == shard.node(); });
    if (found == totals.end()) {
      found = totals.emplace(totals.end());
      found->name = shard.node();
    }
    NodeTotals& node = *found;
    node.counted = true;
    if (!shard.leader()) continue;
    node.nodes += shard.nodes();
    node.edges += shard.edges();
    node.shards.push_back(shard.shard());
  }
  return totals;
}

const char* EqualityText(const v1::Stats& stats) {
  if (ReplicasDiffer(stats)) return "NOT EQUAL";
  return stats.replicas_equal() ? "equal" : "equal as far as compared";
}

ExitCode Stats(Invocation& call, bool digest) {
  const Console& console = call.console();
  client::Client* const client = call.Connect({.long_running = true});
  if (client == nullptr) return kUsage;
  v1::AdminRequest request;
  request.mutable_stats()->set_digest(digest);
  request.mutable_stats()->set_counts_only(!digest);
  const absl::StatusOr<v1::AdminResponse> answer = client->Admin(request);
  if (!answer.ok()) return Report(answer.status(), console);
  // The counts come from shard leaders only. The status adds the nodes that lead nothing.
  request.mutable_cluster_status();
  const absl::StatusOr<v1::AdminResponse> nodes = client->Admin(request);
  if (!nodes.ok()) return Report(nodes.status(), console);
  const v1::Stats& stats = answer->stats();
  if (call.json()) {
    PrintJson(StatsJson(stats, nodes->cluster_status(), digest), console);
  } else {
    console.out << StatsText(stats, nodes->cluster_status(), digest);
  }
  if (!digest) return kOk;
  if (ReplicasDiffer(stats)) return Fail(kRefused, "the replicas differ", console);
  if (stats.replicas_equal()) return kOk;
  return Fail(kUnavailable,
              CountText(stats.skipped_size(), "replica") +
                  " could not be compared; try again when all nodes are up",
              console);
}

}  // namespace

bool ReplicasDiffer(const v1::Stats& stats) {
  if (stats.skipped().empty()) return !stats.replicas_equal();
  // A shard's leader comes first.
  std::map<uint32_t, std::string> digests;
  for (const v1::ShardStats& shard : stats.shards()) {
    const auto [leader, first] = digests.emplace(shard.shard(), shard.digest());
    if (!first && shard.digest() != leader->second) return true;
  }
  return false;
}

std::string StatsText(const v1::Stats& stats, const v1::ClusterStatus& status, bool digest) {
  std::string out = absl::StrCat("Timestamp: ", stats.timestamp(), "\n");
  Table table({{"Node", 12}, {"Nodes", 8}, {"Edges", 8}, {"Shards", 8}, {"Status", 0}});
  for (const NodeTotals& node : TotalsByNode(stats, status)) {
    table.AddRow({OrDash(node.name), node.Number(node.nodes), node.Number(node.edges),
                  OrDash(absl::StrJoin(node.shards, ",")), OrDash(node.status)});
  }
  table.AddRow({"Total", absl::StrCat(stats.nodes()), absl::StrCat(stats.edges()), "", ""});
  absl::StrAppend(&out, table.ToString());
  const uint64_t lookups = stats.cache_hits() + stats.cache_misses();
  if (lookups > 0) {
    absl::StrAppendFormat(
        &out, "Cache: %.1f %% of %d lookups of adjacency lists hit (this node)\n",
        100.0 * static_cast<double>(stats.cache_hits()) / static_cast<double>(lookups), lookups);
  }
  if (stats.memory_bytes() > 0) {
    absl::StrAppend(&out, "Memory: ", BytesText(stats.memory_bytes()), " (this node)\n");
  }
  if (stats.disk_bytes() > 0) {
    absl::StrAppend(&out, "Disk: ", BytesText(stats.disk_bytes()), " (this node)\n");
  }
  if (!digest) return out;
  Table replicas({{"Shard", 0},
                  {"Node", 12},
                  {"Role", 8},
                  {"Nodes", 8},
                  {"Edges", 8},
                  {"Applied", 8},
                  {"Digest", 0}});
  for (const v1::ShardStats& shard : stats.shards()) {
    replicas.AddRow({absl::StrCat(shard.shard()), shard.node(),
                     shard.leader() ? "Leader" : "Follower", absl::StrCat(shard.nodes()),
                     absl::StrCat(shard.edges()), absl::StrCat(shard.applied_index()),
                     OrDash(shard.digest())});
  }
  absl::StrAppend(&out, "\n", replicas.ToString(), "Digest: ", stats.digest(),
                  "\nReplicas: ", EqualityText(stats), "\n");
  for (const v1::SkippedReplica& skipped : stats.skipped()) {
    absl::StrAppend(&out, "Not compared: shard ", skipped.shard(), " on ", skipped.node(), ": ",
                    EscapeControl(skipped.reason()), "\n");
  }
  return out;
}

Json StatsJson(const v1::Stats& stats, const v1::ClusterStatus& status, bool digest) {
  Json out;
  out["timestamp"] = stats.timestamp();
  out["nodes"] = stats.nodes();
  out["edges"] = stats.edges();
  out["per_node"] = Json::array();
  for (const NodeTotals& node : TotalsByNode(stats, status)) {
    out["per_node"].push_back({{"node", node.name},
                               {"status", node.status},
                               {"nodes", node.JsonNumber(node.nodes)},
                               {"edges", node.JsonNumber(node.edges)},
                               {"shards", node.shards}});
  }
  out["cache_hits"] = stats.cache_hits();
  out["cache_misses"] = stats.cache_misses();
  out["memory_bytes"] = stats.memory_bytes();
  out["disk_bytes"] = stats.disk_bytes();
  if (!digest) return out;
  out["digest"] = stats.digest();
  out["replicas_equal"] = stats.replicas_equal();
  out["replicas"] = Json::array();
  for (const v1::ShardStats& shard : stats.shards()) {
    Json line;
    line["shard"] = shard.shard();
    line["node"] = shard.node();
    line["leader"] = shard.leader();
    line["nodes"] = shard.nodes();
    line["edges"] = shard.edges();
    line["applied_index"] = shard.applied_index();
    line["digest"] = shard.digest();
    out["replicas"].push_back(std::move(line));
  }
  out["not_compared"] = Json::array();
  for (const v1::SkippedReplica& skipped : stats.skipped()) {
    out["not_compared"].push_back(
        {{"shard", skipped.shard()}, {"node", skipped.node()}, {"reason", skipped.reason()}});
  }
  return out;
}

void AddStatsCommand(CommandSet* set) {
  const auto digest = std::make_shared<bool>(false);
  set->Add(
      {.name = "stats",
       .summary = "Count nodes and relationships, and show memory and disk usage.",
       .examples = {"stats", "stats --cluster=old", "stats --digest --format json"},
       .options = {{"--digest", "Also scan every replica and compare the digests", digest.get()}},
       .run = [digest](Invocation& call) { return Stats(call, *digest); }});
}

}  // namespace graphdb::cli
