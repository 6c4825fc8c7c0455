#include "prod/cli/commands/debug.h"

#include <array>
#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/moment.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/backup_report.h"
#include "prod/cli/commands/cluster.h"
#include "prod/cli/commands/membership.h"
#include "prod/cli/commands/outages.h"
#include "prod/cli/invocation.h"
#include "prod/cli/node_poller.h"
#include "prod/cli/partial_file.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using cluster::MomentTimeText;
using Json = nlohmann::ordered_json;

constexpr Duration kNodeTimeout = Duration::Seconds(3);
// For the parts that need a quorum, which a cluster may lack during an incident.
constexpr Duration kQuorumTimeout = Duration::Seconds(3);
constexpr char kWithheld[] = "(withheld, because it may quote a statement or data)";

// The components whose lines never quote a statement, a stored value or a credential. The text of
// any other is withheld, so that a new component is safe until it is listed here.
constexpr std::array<absl::string_view, 12> kSafeComponents = {
    "admission", "backup", "bootstrap", "cluster", "config", "raft",
    "raft_log",  "rpc",    "security",  "server",  "tls",    "upgrade"};

Json LogsJson(const v1::LogsAnswer& logs) {
  Json lines = Json::array();
  for (const v1::LogEntry& entry : logs.entries()) {
    const bool safe = absl::c_linear_search(kSafeComponents, entry.component());
    lines.push_back({{"time", MomentTimeText(entry.unix_us() / 1000)},
                     {"level", absl::AsciiStrToLower(absl::StripPrefix(
                                   v1::LogSeverity_Name(entry.severity()), "SEVERITY_"))},
                     {"component", entry.component()},
                     {"message", safe ? entry.text() : kWithheld}});
  }
  return lines;
}

Json OutagesJson(const v1::ClusterStatus& status) {
  Json outages = Json::array();
  for (const MergedOutage& outage : MergeOutages(status)) {
    const bool ended = outage.ended_unix_ms != kOngoing;
    outages.push_back({{"node", outage.node},
                       {"began", MomentTimeText(outage.began_unix_ms)},
                       {"ended", ended ? Json(MomentTimeText(outage.ended_unix_ms)) : Json()},
                       {"restarted", outage.restarted},
                       {"seen_by", outage.seen_by}});
  }
  return outages;
}

absl::StatusOr<Json> NodesJson(NodePoller& poller) {
  v1::OperatorQuestion question;
  question.mutable_logs();
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<NodeReply> logs, poller.Ask(question));
  poller.AskMissingDirectly(question, &logs);
  question.mutable_diagnostics();
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<NodeReply> replies, poller.Ask(question));
  poller.AskMissingDirectly(question, &replies);
  Json nodes = Json::array();
  for (const NodeReply& reply : replies) {
    const auto log = absl::c_find_if(logs, [&](const auto& one) { return one.node == reply.node; });
    const v1::DiagnosticsAnswer& diagnostics = reply.answer.diagnostics();
    nodes.push_back({{"node", reply.node},
                     {"error", reply.error},
                     {"version", diagnostics.version()},
                     {"config", diagnostics.config()},
                     {"metrics", diagnostics.metrics()},
                     {"logs", log == logs.end() ? Json::array() : LogsJson(log->answer.logs())}});
  }
  return nodes;
}

absl::StatusOr<Json> Collect(Invocation& call, client::Client* client, client::Client* impatient) {
  v1::AdminRequest request;
  request.mutable_cluster_status()->set_outages(true);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse status, client->Admin(request));
  Json bundle = {{"format", "graphdb-bundle"},
                 {"version", 1},
                 {"created", MomentTimeText(absl::ToUnixMillis(absl::Now()))},
                 {"cluster", StatusJson(status.cluster_status())},
                 {"outages", OutagesJson(status.cluster_status())}};
  request.mutable_membership()->set_list(true);
  const absl::StatusOr<v1::AdminResponse> members = impatient->Admin(request);
  bundle["members"] = members.ok() ? MembersJson(members->membership()) : Json();
  request.mutable_backup()->set_status(true);
  const absl::StatusOr<v1::AdminResponse> backup = impatient->Admin(request);
  bundle["backup"] = backup.ok() ? BackupJson(backup->backup()) : Json();
  NodePoller poller(&call, client, kNodeTimeout);
  GRAPHDB_ASSIGN_OR_RETURN(bundle["nodes"], NodesJson(poller));
  return bundle;
}

ExitCode Bundle(Invocation& call, const std::string& path) {
  const Console& console = call.console();
  PartialFile file(path);
  absl::Status written = file.Open();
  if (!written.ok()) return Fail(prod::ExitCodeOf(written), written.message(), console);
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  client::Client* const impatient = call.Connect({.timeout = kQuorumTimeout});
  if (impatient == nullptr) return kUsage;
  const absl::StatusOr<Json> bundle = Collect(call, client, impatient);
  if (!bundle.ok()) return Report(bundle.status(), console);
  written = file.Append(bundle->dump(1, ' ', true, Json::error_handler_t::replace) + "\n");
  if (written.ok()) written = file.Commit();
  if (!written.ok()) return Fail(prod::ExitCodeOf(written), written.message(), console);
  std::vector<std::string> missing;
  for (const Json& node : (*bundle)["nodes"]) {
    if (!node["error"].get<std::string>().empty()) missing.push_back(node["node"]);
  }
  const auto nodes = static_cast<int64_t>((*bundle)["nodes"].size() - missing.size());
  const auto outages = static_cast<int64_t>((*bundle)["outages"].size());
  if (call.json()) {
    PrintJson({{"file", path}, {"nodes", nodes}, {"outages", outages}, {"missing", missing}},
              console);
    return kOk;
  }
  console.out << EscapeControl(absl::StrCat(
                     "wrote ", path, " with ", CountText(nodes, "node"), " and ",
                     CountText(outages, "outage"),
                     missing.empty() ? "" : "; no answer from " + absl::StrJoin(missing, ", ")))
              << "\n";
  return kOk;
}

}  // namespace

void AddDebugCommands(CommandSet* set) {
  const auto path = std::make_shared<std::string>();
  set->AddGroup("debug", "Collect what is needed to analyze an incident.");
  set->Add(
      {.name = "debug bundle",
       .summary = "Write the status, configs, logs and metrics of all nodes to one file.",
       .details = "The file is JSON. It has addresses and names, but no secrets, property values\n"
                  "or statements. `graphdb-sim rehearse --bundle FILE` replays its outages.",
       .examples = {"debug bundle incident.json"},
       .options = {{"file", "A file that does not exist yet", path.get(), "", /*required=*/true}},
       .run = [path](Invocation& call) { return Bundle(call, *path); }});
}

}  // namespace graphdb::cli
