#include "prod/cli/commands/health.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "core/cluster/api/health_text.h"
#include "nlohmann/json.hpp"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

Json GroupHealthJson(const v1::GroupHealth& group) {
  Json out;
  if (group.group() != kMetaGroup.value()) out["shard"] = group.group();
  out["state"] = absl::AsciiStrToLower(v1::GroupHealth::State_Name(group.state()));
  out["leader"] = group.leader().empty() ? Json() : Json(group.leader());
  out["replicas_wanted"] = group.replicas_wanted();
  out["current"] = List(group.current());
  out["behind"] = List(group.behind());
  out["down"] = List(group.down());
  out["copying"] = List(group.copying());
  out["awaited"] = List(group.awaited());
  return out;
}

// `duty` is null if the health is not known.
std::string StopVerdict(const std::string& name, const v1::NodeDuty* duty) {
  if (duty == nullptr) {
    return absl::StrCat("Do not stop ", name, ": the node that was asked cannot tell whether that ",
                        "is safe. It is still joining or runs an earlier release; ask another.");
  }
  if (duty->needed_by().empty()) {
    return absl::StrCat(name, " can be stopped: every shard and the meta group keep a majority.");
  }
  return absl::StrCat("Do not stop ", name, ": without it, no majority is certain for ",
                      cluster::GroupListText(List(duty->needed_by())), ".");
}

}  // namespace

std::vector<std::string> HealthLines(const v1::ClusterHealth& health) {
  std::vector<std::string> lines = List(health.problems());
  for (const std::string& remedy : health.remedies()) lines.push_back("What to do: " + remedy);
  return lines;
}

Json HealthJson(const v1::ClusterStatus& status) {
  if (!status.has_health()) return nullptr;
  const v1::ClusterHealth& health = status.health();
  Json out = {{"available", absl::c_none_of(health.groups(), cluster::IsUnavailable)},
              {"unavailable_shards", Json::array()},
              {"short_shards", Json::array()},
              {"problems", List(health.problems())},
              {"remedies", List(health.remedies())},
              {"meta_group", nullptr},
              {"shards", Json::array()}};
  for (const v1::GroupHealth& group : health.groups()) {
    if (group.group() == kMetaGroup.value()) {
      out["meta_group"] = GroupHealthJson(group);
      continue;
    }
    out["shards"].push_back(GroupHealthJson(group));
    if (cluster::IsUnavailable(group)) out["unavailable_shards"].push_back(group.group());
    if (group.state() == v1::GroupHealth::SHORT) out["short_shards"].push_back(group.group());
  }
  return out;
}

ExitCode CanStop(Invocation& call, const std::string& name) {
  v1::AdminRequest request;
  request.mutable_cluster_status();
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  const v1::ClusterStatus& status = response.cluster_status();
  std::vector<std::string> names;
  for (const v1::NodeStatus& node : status.nodes()) names.push_back(node.name());
  if (!absl::c_linear_search(names, name)) {
    return Fail(
        kUsage,
        absl::StrCat("no node is named '", name, "'; the nodes are ", absl::StrJoin(names, ", ")),
        call.console());
  }
  const v1::NodeDuty* duty = nullptr;
  for (const v1::NodeDuty& one : status.health().nodes()) {
    if (one.node() == name) duty = &one;
  }
  const bool can_stop = duty != nullptr && duty->needed_by().empty();
  if (call.json()) {
    std::vector<uint32_t> shards;
    if (duty != nullptr) shards = List(duty->needed_by());
    const bool meta = std::erase(shards, uint32_t{kMetaGroup.value()}) > 0;
    PrintJson({{"node", name},
               {"can_stop", can_stop},
               {"reason", StopVerdict(name, duty)},
               {"shards_at_risk", shards},
               {"meta_group_at_risk", meta},
               {"health", HealthJson(status)}},
              call.console());
    return can_stop ? kOk : kRefused;
  }
  std::vector<std::string> lines = HealthLines(status.health());
  if (duty != nullptr && !can_stop && lines.empty()) {
    lines.emplace_back(
        "The voters or the leaders are changing, another node is shutting down, or "
        "there are fewer than three replicas.");
  }
  lines.insert(lines.begin(), StopVerdict(name, duty));
  for (const std::string& line : lines) call.console().out << EscapeControl(line) << "\n";
  return can_stop ? kOk : kRefused;
}

}  // namespace graphdb::cli
