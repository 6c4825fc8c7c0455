#include "prod/cli/commands/cluster.h"

#include <chrono>
#include <memory>
#include <thread>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "core/cluster/api/health_text.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/health.h"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr auto kPollEvery = std::chrono::milliseconds(100);
// While waiting for health, one unresponsive node must not use up the whole timeout.
constexpr Duration kPollTimeout = Duration::Seconds(2);

v1::AdminRequest StatusRequest() {
  v1::AdminRequest request;
  request.mutable_cluster_status();
  return request;
}

// The cluster follows as a shadow; the source follows after a cutover.
const char* MigrationRole(const v1::MigrationRoute& route) {
  if (route.role() == v1::MigrationRoute::PRIMARY) return "primary";
  if (route.role() == v1::MigrationRoute::PAUSED) return "switching";
  if (route.phase() == v1::MIGRATION_ABORTED) return "aborted";
  return route.phase() == v1::MIGRATION_NONE ? "follower" : "shadow";
}

std::string MigrationRemark(const v1::MigrationRoute& route) {
  const std::string other = absl::StrJoin(route.other_side(), ",");
  std::string state = "writes are refused; the primary is at " + other;
  if (route.role() == v1::MigrationRoute::PRIMARY) state = "the follower is at " + other;
  if (route.role() == v1::MigrationRoute::PAUSED) {
    state = "writes are paused; the other side is at " + other;
  }
  return absl::StrCat("Migration: ", MigrationRole(route), "; ", state, "; id ",
                      route.migration_id());
}

std::string GroupsText(const v1::ZoneStatus& zone) {
  return absl::StrJoin(zone.groups_lost(), ",", [](std::string* out, uint32_t group) {
    out->append(group == UINT16_MAX ? "meta" : absl::StrCat(group));
  });
}

bool SurvivesZoneLoss(const v1::ClusterStatus& status) {
  return absl::c_all_of(status.zones(),
                        [](const auto& zone) { return zone.groups_lost().empty(); });
}

// These appear only after an operator has configured the feature.
void AddOperationsRemarks(const v1::ClusterStatus& status, std::vector<std::string>* lines) {
  if (!status.zones().empty()) {
    const auto describe = [](std::string* out, const v1::ZoneStatus& zone) {
      absl::StrAppend(out, OrDash(zone.name()), " (", absl::StrJoin(zone.nodes(), ", "), ")");
    };
    lines->push_back(absl::StrCat(
        "Zones: ", absl::StrJoin(status.zones(), ", ", describe),
        "; survives the loss of any one zone: ", SurvivesZoneLoss(status) ? "yes" : "no"));
  }
  for (const v1::ZoneStatus& zone : status.zones()) {
    if (zone.groups_lost().empty()) continue;
    lines->push_back(absl::StrCat("Without zone ", OrDash(zone.name()),
                                  ", these groups have no majority: ", GroupsText(zone)));
  }
  if (!status.repair_note().empty()) lines->push_back("Automatic repair: " + status.repair_note());
  if (absl::c_any_of(status.nodes(), [](const auto& node) { return node.holds_version(); })) {
    lines->push_back(absl::StrCat("Upgrade: cluster version ", status.cluster_version(),
                                  " is held until `cluster upgrade finalize`"));
  }
}

void AddZones(const v1::ClusterStatus& status, Json* out) {
  (*out)["survives_zone_loss"] = status.zones().empty() ? Json() : Json(SurvivesZoneLoss(status));
  Json& zones = (*out)["zones"] = Json::array();
  for (const v1::ZoneStatus& zone : status.zones()) {
    std::vector<uint32_t> shards = List(zone.groups_lost());
    const bool meta = std::erase(shards, uint32_t{UINT16_MAX}) > 0;
    zones.push_back({{"zone", zone.name()},
                     {"nodes", List(zone.nodes())},
                     {"shards_lost", shards},
                     {"meta_group_lost", meta}});
  }
  (*out)["repair_note"] = status.repair_note();
}

// The lines below the table. There are none for a healthy cluster that accepts writes.
std::vector<std::string> Remarks(const v1::ClusterStatus& status) {
  std::vector<std::string> lines = HealthLines(status.health());
  for (const v1::NodeStatus& node : status.nodes()) {
    if (!node.note().empty()) lines.push_back(absl::StrCat(node.name(), ": ", node.note()));
    if (const int64_t offset_ms = node.fitness().clock_offset_ms(); offset_ms != 0) {
      lines.push_back(absl::StrCat(node.name(), ": ", cluster::ClockOffsetText(offset_ms)));
    }
  }
  const v1::ReadOnlyState& fence = status.read_only();
  if (fence.shards_read_only() > 0 && fence.shards_read_only() < fence.num_shards()) {
    lines.push_back(absl::StrCat("Read-only: ", fence.shards_read_only(), " of ",
                                 fence.num_shards(),
                                 " shards; if this persists, run `readonly enable` or `readonly "
                                 "disable` again"));
  } else if (fence.shards_read_only() > 0) {
    lines.push_back(
        fence.fence_timestamp() == 0
            ? "Read-only: yes, waiting for running writes to finish"
            : absl::StrCat("Read-only: yes, fence timestamp ", fence.fence_timestamp()));
  }
  AddOperationsRemarks(status, &lines);
  if (status.has_migration()) lines.push_back(MigrationRemark(status.migration()));
  const v1::CopyOrigin& origin = status.origin();
  if (origin.importing()) {
    lines.push_back(absl::StrCat(
        "Import: in progress, ", CountText(static_cast<int64_t>(origin.records_done()), "record"),
        origin.cluster_id().empty() ? " of input " : " of snapshot ", origin.snapshot_id(),
        " done; writes are refused until it finishes"));
  }
  // After a migration the origin is history, and scripts expect the plain table.
  if (!origin.cluster_id().empty() && (origin.importing() || fence.shards_read_only() > 0)) {
    lines.push_back(absl::StrCat("Origin: cluster ", origin.cluster_id(), ", through timestamp ",
                                 origin.through()));
  }
  return lines;
}

void AddMigrationState(const v1::ClusterStatus& status, Json* out) {
  (*out)["cluster_version"] = status.cluster_version();
  (*out)["read_only"] = nullptr;
  if (const v1::ReadOnlyState& fence = status.read_only(); fence.shards_read_only() > 0) {
    (*out)["read_only"] = {{"shards_read_only", fence.shards_read_only()},
                           {"num_shards", fence.num_shards()},
                           {"fence_timestamp", fence.fence_timestamp()}};
  }
  const v1::CopyOrigin& origin = status.origin();
  (*out)["origin"] = nullptr;
  if (!origin.cluster_id().empty()) {
    (*out)["origin"] = {{"cluster_id", origin.cluster_id()}, {"through", origin.through()}};
  }
  (*out)["import"] = nullptr;
  if (origin.importing()) {
    (*out)["import"] = {{"snapshot_id", origin.snapshot_id()},
                        {"records_done", origin.records_done()}};
  }
  (*out)["migration"] = nullptr;
  if (status.has_migration()) {
    (*out)["migration"] = {{"migration_id", status.migration().migration_id()},
                           {"role", MigrationRole(status.migration())},
                           {"other_side", List(status.migration().other_side())}};
  }
}

ExitCode PrintStatus(const Invocation& call, const v1::ClusterStatus& status) {
  if (call.json()) {
    PrintJson(StatusJson(status), call.console());
  } else {
    call.console().out << StatusText(status);
  }
  return kOk;
}

ExitCode Status(Invocation& call) {
  v1::AdminResponse response;
  const ExitCode code = call.Admin(StatusRequest(), &response);
  return code == kOk ? PrintStatus(call, response.cluster_status()) : code;
}

ExitCode WaitHealthy(Invocation& call) {
  client::Client* const client = call.Connect({.timeout = kPollTimeout});
  if (client == nullptr) return kUsage;
  const int64_t timeout_s = call.timeout().milliseconds() / 1000;
  const auto begun = std::chrono::steady_clock::now();
  const auto silent_for = std::chrono::milliseconds(client::Client::kSilentFor.milliseconds());
  std::ostream& err = call.console().err;
  for (bool silent = true;; std::this_thread::sleep_for(kPollEvery)) {
    const absl::StatusOr<v1::AdminResponse> answer = client->Admin(StatusRequest());
    if (answer.ok() && IsHealthy(answer->cluster_status())) {
      return PrintStatus(call, answer->cluster_status());
    }
    if (absl::IsUnauthenticated(answer.status())) return Report(answer.status(), call.console());
    const std::string last = answer.ok() ? StatusText(answer->cluster_status())
                                         : EscapeControl(answer.status().message()) + "\n";
    const auto waited = std::chrono::steady_clock::now() - begun;
    if (waited >= std::chrono::seconds(timeout_s)) {
      err << "graphdb-cli: the cluster is not healthy after " << timeout_s << " s; last status:\n"
          << last;
      return kUnavailable;
    }
    if (silent && waited >= silent_for) {
      err << "graphdb-cli: waiting up to " << timeout_s
          << " s (--timeout) for every node to become healthy; current status:\n"
          << last << std::flush;
      silent = false;
    }
  }
}

}  // namespace

std::string StatusText(const v1::ClusterStatus& status) {
  Table table({{"Node", 12}, {"Role", 8}, {"Status", 8}, {"Shards", 0}});
  for (const v1::NodeStatus& node : status.nodes()) {
    table.AddRow({node.name(), node.meta_leader() ? "Leader" : "Follower",
                  HealthText(node.health()), OrDash(absl::StrJoin(node.shards_led(), ","))});
  }
  std::string out = table.ToString();
  if (status.voters() < status.configured()) {
    const bool edited = status.members_edited();
    absl::StrAppend(&out, edited ? "changing members: " : "forming: ", status.voters(), " of ",
                    status.configured(), " configured nodes are voters",
                    edited ? "; `graphdb-cli node list` shows which are missing\n" : "\n");
  }
  for (const std::string& line : Remarks(status)) out += EscapeControl(line) + "\n";
  return out;
}

bool IsHealthy(const v1::ClusterStatus& status) {
  if (status.cluster_id().empty() || status.nodes().empty()) return false;
  if (status.voters() < status.configured() || !status.preferred_leaders()) return false;
  for (const v1::NodeStatus& node : status.nodes()) {
    if (node.health() != v1::HEALTHY) return false;
  }
  return status.health().problems().empty();
}

Json StatusJson(const v1::ClusterStatus& status) {
  Json out;
  out["cluster_id"] = status.cluster_id();
  out["healthy"] = IsHealthy(status);
  out["voters"] = status.voters();
  out["configured"] = status.configured();
  out["num_shards"] = status.num_shards();
  out["preferred_leaders"] = status.preferred_leaders();
  AddMigrationState(status, &out);
  AddZones(status, &out);
  out["health"] = HealthJson(status);
  out["nodes"] = Json::array();
  for (const v1::NodeStatus& node : status.nodes()) {
    Json line;
    line["node"] = node.name();
    line["role"] = node.meta_leader() ? "Leader" : "Follower";
    line["status"] = HealthText(node.health());
    line["shards"] = List(node.shards_led());
    line["client_address"] = node.client_address();
    line["store_id"] = absl::StrFormat("%016x", node.store_id());
    line["groups_voting"] = node.groups_voting();
    line["note"] = node.note();
    line["unfit"] = cluster::FaultName(node.fitness().fault());
    line["clock_offset_ms"] = node.fitness().clock_offset_ms();
    line["security_warnings"] = List(node.security_warnings());
    line["zone"] = node.zone();
    line["holds_version"] = node.holds_version();
    out["nodes"].push_back(std::move(line));
  }
  return out;
}

void AddClusterCommands(CommandSet* set) {
  set->AddGroup("cluster", "Check, scrub, upgrade or recover the cluster, or replace its key.");
  const auto wait = std::make_shared<bool>(false);
  set->Add(
      {.name = "cluster status",
       .summary = "Show each node's role, health and the shards that it leads.",
       .examples = {"cluster status", "cluster status --wait-healthy --timeout 120"},
       .options = {{"--wait-healthy", "Wait until all nodes are healthy and leadership is balanced",
                    wait.get()}},
       .run = [wait](Invocation& call) { return *wait ? WaitHealthy(call) : Status(call); }});
}

}  // namespace graphdb::cli
