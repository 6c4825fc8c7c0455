#include "prod/cli/commands/upgrade.h"

#include <chrono>
#include <thread>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr auto kPollUpgradeEvery = std::chrono::milliseconds(100);

uint32_t NewestOf(const v1::UpgradeState& state) {
  uint32_t newest = 0;
  for (const v1::NodeStatus& node : state.nodes()) newest = std::max(newest, node.newest_version());
  return newest;
}

ExitCode PrintUpgrade(const Invocation& call, const v1::UpgradeState& state) {
  const bool held =
      absl::c_any_of(state.nodes(), [](const auto& one) { return one.holds_version(); });
  Json nodes = Json::array();
  Table table({{"Node", 12}, {"Newest version"}, {"Holds"}});
  for (const v1::NodeStatus& node : state.nodes()) {
    const bool reachable = node.health() != v1::UNREACHABLE;
    const bool known = node.newest_version() != 0;
    const char* const unknown = reachable ? "earlier release" : "unreachable";
    const char* const holds = node.holds_version() ? "yes" : "no";
    nodes.push_back({{"node", node.name()},
                     {"reachable", reachable},
                     {"newest_version", known ? Json(node.newest_version()) : Json()},
                     {"holds_version", node.holds_version()}});
    table.AddRow(
        {node.name(), known ? absl::StrCat(node.newest_version()) : unknown, known ? holds : "-"});
  }
  if (call.json()) {
    PrintJson({{"cluster_version", state.cluster_version()}, {"held", held}, {"nodes", nodes}},
              call.console());
    return kOk;
  }
  call.console().out << table.ToString() << "Cluster version: " << state.cluster_version()
                     << (held ? ", held until `cluster upgrade finalize`\n" : ", not held\n");
  return kOk;
}

ExitCode RunUpgradeCommand(Invocation& call, void (v1::UpgradeRequest::*action)(bool)) {
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  v1::AdminRequest request;
  (request.mutable_upgrade()->*action)(true);
  const bool waits = request.upgrade().has_finalize();
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(call.timeout().milliseconds());
  for (;; std::this_thread::sleep_for(kPollUpgradeEvery)) {
    const absl::StatusOr<v1::AdminResponse> answer = client->Admin(request);
    if (!answer.ok()) return Report(answer.status(), call.console());
    const v1::UpgradeState& state = answer->upgrade();
    if (!waits || state.cluster_version() >= NewestOf(state)) return PrintUpgrade(call, state);
    if (std::chrono::steady_clock::now() >= deadline) {
      return Fail(kUnavailable,
                  "the hold has ended, but the version has not risen yet; see `cluster status`",
                  call.console());
    }
    request.mutable_upgrade()->set_status(true);
  }
}

}  // namespace

void AddUpgradeCommands(CommandSet* set) {
  const auto run = [](void (v1::UpgradeRequest::*action)(bool)) {
    return [action](Invocation& call) { return RunUpgradeCommand(call, action); };
  };
  set->AddGroup("cluster upgrade", "Keep the way back to the previous release open.");
  set->Add({.name = "cluster upgrade status",
            .summary = "Show the cluster version and the newest version that each node knows.",
            .examples = {"cluster upgrade status"},
            .run = run(&v1::UpgradeRequest::set_status)});
  set->Add({.name = "cluster upgrade hold",
            .summary = "Keep the cluster version as it is when the nodes are upgraded.",
            .details = "While it is held, any node can go back to the previous release.",
            .examples = {"cluster upgrade hold"},
            .run = run(&v1::UpgradeRequest::set_hold)});
  set->Add(
      {.name = "cluster upgrade finalize",
       .summary = "End the hold, and wait until the cluster version has risen.",
       .details = "Every node must be running the new release. There is no way back afterwards.",
       .examples = {"cluster upgrade finalize"},
       .run = run(&v1::UpgradeRequest::set_finalize)});
}

}  // namespace graphdb::cli
