#include "prod/cli/commands/connectivity.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/node_poller.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

// A node needs a little over 2 s when a probe times out.
constexpr Duration kNodeTimeout = Duration::Seconds(4);
constexpr int64_t kDaySeconds = 86'400;
constexpr int64_t kWarnWithinDays = 30;

// Collects the table and the JSON form of the same findings.
class Findings {
 public:
  void Add(const NodeReply& reply) {
    if (!reply.error.empty()) {
      ++problems_;
      json_["not_checked"].push_back({{"node", reply.node}, {"error", reply.error}});
      notes_ += EscapeControl("Not checked from " + reply.node + ": " + reply.error) + "\n";
      return;
    }
    const v1::ConnectivityAnswer& answer = reply.answer.connectivity();
    for (const v1::PortProbe& probe : answer.probes()) AddProbe(reply.node, probe);
    for (const v1::CertificateValidity& certificate : answer.certificates()) {
      AddCertificate(reply.node, certificate, answer.now_unix_s());
    }
  }

  int problems() const { return problems_; }

  Json ToJson() const {
    Json out = {{"ok", problems_ == 0}};
    out.update(json_);
    return out;
  }

  std::string ToText() const {
    const bool tls = !json_["certificates"].empty();
    return absl::StrCat(links_.ToString(), notes_, "\n",
                        tls ? certificates_.ToString() : "No certificates: TLS is not enabled.\n",
                        problems_ == 0 ? "\nAll connections work.\n" : "");
  }

 private:
  void AddProbe(const std::string& from, const v1::PortProbe& probe) {
    const bool ok = probe.error().empty();
    if (!ok) ++problems_;
    const char* const port = probe.raft() ? "raft" : "client";
    const double latency_ms = static_cast<double>(probe.latency_us()) / 1000;
    links_.AddRow({from, probe.node(), port, probe.address(),
                   ok ? absl::StrFormat("%.2f ms", latency_ms) : "-",
                   ok ? "ok" : "FAILED: " + probe.error()});
    json_["links"].push_back({{"from", from},
                              {"to", probe.node()},
                              {"port", port},
                              {"address", probe.address()},
                              {"ok", ok},
                              {"latency_ms", ok ? Json(latency_ms) : Json(nullptr)},
                              {"error", ok ? Json(nullptr) : Json(probe.error())}});
  }

  // `now_s` is the time on the node's own clock.
  void AddCertificate(const std::string& node, const v1::CertificateValidity& certificate,
                      int64_t now_s) {
    const int64_t days = (certificate.not_after_unix_s() - now_s) / kDaySeconds;
    const bool expired = certificate.not_after_unix_s() < now_s;
    const bool early = certificate.not_before_unix_s() > now_s;
    if (expired || early) ++problems_;
    std::string status = days < kWarnWithinDays ? "expires soon" : "ok";
    if (early) status = "NOT YET VALID";
    if (expired) status = "EXPIRED";
    const std::string expires = TimeText(certificate.not_after_unix_s());
    certificates_.AddRow({node, certificate.use(), expires, absl::StrCat(days), status});
    json_["certificates"].push_back({{"node", node},
                                     {"certificate", certificate.use()},
                                     {"expires", expires},
                                     {"days_left", days},
                                     {"valid", !expired && !early}});
  }

  Table links_{
      {{"From", 8}, {"To", 8}, {"Port", 0}, {"Address", 0}, {"Latency", 0}, {"Status", 0}}};
  Table certificates_{
      {{"Node", 8}, {"Certificate", 0}, {"Expires", 0}, {"Days left", 0}, {"Status", 0}}};
  std::string notes_;
  Json json_ = {
      {"links", Json::array()}, {"certificates", Json::array()}, {"not_checked", Json::array()}};
  int problems_ = 0;
};

ExitCode Connectivity(Invocation& call) {
  const Console& console = call.console();
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  NodePoller poller(&call, client, kNodeTimeout);
  v1::OperatorQuestion question;
  question.mutable_connectivity();
  absl::StatusOr<std::vector<NodeReply>> replies = poller.Ask(question);
  if (!replies.ok()) return Report(replies.status(), console);
  poller.AskMissingDirectly(question, &*replies);
  Findings findings;
  for (const NodeReply& reply : *replies) findings.Add(reply);
  if (call.json()) {
    PrintJson(findings.ToJson(), console);
  } else {
    console.out << findings.ToText();
  }
  if (findings.problems() == 0) return kOk;
  return Fail(kRefused, "found " + CountText(findings.problems(), "connectivity problem"), console);
}

}  // namespace

void AddConnectivityCommand(CommandSet* set) {
  set->Add(
      {.name = "cluster connectivity",
       .summary = "Test both ports between all nodes, and check certificate expiry.",
       .details = "Each node connects to the Raft port and the client port of every other node.\n"
                  "The command also works before the cluster has formed. The exit status is 1\n"
                  "if a connection fails or a certificate is not valid.",
       .examples = {"cluster connectivity", "cluster connectivity --cluster=new --format json"},
       .run = Connectivity});
}

}  // namespace graphdb::cli
