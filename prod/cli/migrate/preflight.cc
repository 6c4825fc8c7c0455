// `migrate preflight`. It only reads.
#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "prod/cli/commands/snapshot.h"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/checklist.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

constexpr Duration kNodeTimeout = Duration::Seconds(4);
constexpr Duration kLogWindow = Duration::Seconds(3600);
constexpr int64_t kDaySeconds = 86'400;
// A migration keeps its way back open for a week or more.
constexpr int64_t kCertificateDaysMin = 30;
constexpr int kNodesMin = 3;

struct PreflightFlags {
  std::string source;
  std::string backup;
  std::vector<std::string> skip;
};

class Preflight {
 public:
  // `source` is null if it is not known.
  Preflight(Invocation* call, client::Client* cluster, client::Client* source)
      : call_(call), cluster_(cluster), source_(source), poller_(call, cluster, kNodeTimeout) {}

  Finding Source() {
    if (source_ == nullptr) return NotMeasured("no --source was given");
    Finding health = MeasureHealth(source_);
    if (health.verdict != Verdict::kPassed) return health;
    const absl::StatusOr<v1::ClusterStatus> source = ClusterStatusOf(source_);
    const absl::StatusOr<v1::ClusterStatus> cluster = ClusterStatusOf(cluster_);
    if (source.ok() && cluster.ok() && source->cluster_id() == cluster->cluster_id()) {
      return Judge(false, "--source is the new cluster itself");
    }
    NodePoller poller(call_, source_, kNodeTimeout);
    Finding logs = MeasureLogs(&poller, kLogWindow, /*whole_window=*/false);
    logs.value = absl::StrCat(health.value, "; ", logs.value);
    return logs;
  }

  Finding Backup(const std::string& file) {
    if (file.empty()) return NotMeasured("no --backup file was given" + NewestSnapshot());
    const absl::StatusOr<snapshot::SnapshotSummary> summary = VerifySnapshotFile(file);
    if (!summary.ok()) return Judge(false, std::string(summary.status().message()));
    const snapshot::SnapshotHeader& header = summary->header;
    if (header.delta) return Judge(false, file + " is a delta");
    if (source_ == nullptr) return NotMeasured(file + " is valid, but no --source was given");
    const absl::StatusOr<v1::ClusterStatus> source = ClusterStatusOf(source_);
    if (!source.ok()) return NotMeasured(source.status());
    if (header.cluster != source->cluster_id()) {
      return Judge(false, absl::StrCat(file, " is a snapshot of cluster ", header.cluster,
                                       ", and the source is cluster ", source->cluster_id()));
    }
    return Judge(true, absl::StrCat(file, " has ", summary->digest.nodes, " nodes and ",
                                    summary->digest.edges, " relationships at timestamp ",
                                    header.to_seq.value()));
  }

  Finding Nodes() {
    Finding health = MeasureHealth(cluster_);
    if (health.verdict != Verdict::kPassed) return health;
    const absl::StatusOr<v1::ClusterStatus> status = ClusterStatusOf(cluster_);
    if (!status.ok()) return NotMeasured(status.status());
    return Judge(status->nodes_size() >= kNodesMin,
                 absl::StrCat(health.value, ", ", CountText(status->num_shards(), "shard")));
  }

  Finding Connections(bool client_ports_too) {
    const absl::StatusOr<std::vector<NodeReply>>& replies = Probes();
    if (!replies.ok()) return NotMeasured(replies.status());
    int tried = 0;
    int failed = 0;
    std::string example;
    for (const NodeReply& reply : *replies) {
      for (const v1::PortProbe& probe : reply.answer.connectivity().probes()) {
        if (!probe.raft() && !client_ports_too) continue;
        ++tried;
        if (probe.error().empty()) continue;
        ++failed;
        example = absl::StrCat("; ", reply.node, " to ", probe.address(), ": ", probe.error());
      }
    }
    if (failed == 0 && !silent_.empty()) return NotMeasured(silent_);
    if (tried == 0) return NotMeasured("the cluster has a single node");
    return Judge(failed == 0, absl::StrCat(tried - failed, " of ", tried, " work", example));
  }

  Finding Certificates() {
    const absl::StatusOr<std::vector<NodeReply>>& replies = Probes();
    if (!replies.ok()) return NotMeasured(replies.status());
    int64_t days = std::numeric_limits<int64_t>::max();
    for (const NodeReply& reply : *replies) {
      if (!reply.error.empty()) continue;
      const v1::ConnectivityAnswer& answer = reply.answer.connectivity();
      if (answer.certificates().empty()) return Judge(false, reply.node + " has no certificate");
      for (const v1::CertificateValidity& one : answer.certificates()) {
        const int64_t left = (one.not_after_unix_s() - answer.now_unix_s()) / kDaySeconds;
        days = std::min(days, left);
        if (left >= kCertificateDaysMin && one.not_before_unix_s() <= answer.now_unix_s()) continue;
        return Judge(false, absl::StrCat(one.use(), " of ", reply.node, " is valid from ",
                                         TimeText(one.not_before_unix_s()), " to ",
                                         TimeText(one.not_after_unix_s())));
      }
    }
    if (!silent_.empty()) return NotMeasured(silent_);
    return Judge(true, absl::StrCat("every node has one; the first expires in ", days, " days"));
  }

  Finding Rollback() {
    v1::MigrateRequest request;
    request.set_audit(true);
    const absl::StatusOr<v1::MigrateResponse> log = CallMigrate(cluster_, request);
    if (!log.ok()) return NotMeasured(log.status());
    for (const v1::MigrationAuditEntry& entry : log->audit()) {
      if (entry.event() != "rollback") continue;
      return Judge(true, "this cluster rolled back at " + TimeText(entry.unix_ms() / 1000));
    }
    return NotMeasured(
        "this cluster's audit log has no rollback; a rehearsal elsewhere is not seen");
  }

 private:
  // A hint for the operator who has not named a backup.
  std::string NewestSnapshot() {
    if (source_ == nullptr) return "";
    v1::AdminRequest request;
    request.mutable_hold()->set_list(true);
    const absl::StatusOr<v1::AdminResponse> response = source_->Admin(request);
    if (!response.ok()) return "";
    std::string hint;
    for (const v1::HoldInfo& hold : response->holds().holds()) {
      if (hold.kind() != v1::HOLD_SNAPSHOT) continue;
      hint = "; the source began a snapshot at " + TimeText(hold.created_unix_ms() / 1000);
    }
    return hint;
  }

  const absl::StatusOr<std::vector<NodeReply>>& Probes() {
    if (probes_.has_value()) return *probes_;
    v1::OperatorQuestion question;
    question.mutable_connectivity();
    absl::StatusOr<std::vector<NodeReply>>& replies = probes_.emplace(poller_.Ask(question));
    if (!replies.ok()) return replies;
    poller_.AskMissingDirectly(question, &*replies);
    for (const NodeReply& reply : *replies) {
      if (!reply.error.empty()) silent_ = "no answer from " + reply.node + ": " + reply.error;
    }
    return replies;
  }

  Invocation* const call_;
  client::Client* const cluster_;
  client::Client* const source_;
  NodePoller poller_;
  std::optional<absl::StatusOr<std::vector<NodeReply>>> probes_;
  std::string silent_;  // names a node that has not answered the probes
};

std::vector<ChecklistLine> LinesOf(Preflight* checks, const PreflightFlags& flags) {
  return {{"source", "The source is healthy and logs no errors",
           "all nodes healthy; 0 errors in the last hour, or since the start",
           "name it with --source, and run `cluster status` and `logs --level=error` on it",
           [checks] { return checks->Source(); }},
          {"backup", "A full backup exists and is valid", "a complete snapshot of the source",
           "run `snapshot create FILE` on the source, and pass --backup FILE",
           [checks, &flags] { return checks->Backup(flags.backup); }},
          {"nodes", "The new cluster is set up",
           absl::StrCat("at least ", kNodesMin, " nodes, all healthy"),
           "start every node in raft.peers, and run `cluster status --wait-healthy`",
           [checks] { return checks->Nodes(); }},
          {"network", "The nodes reach each other", "every Raft connection works",
           "run `cluster connectivity`, and check raft.peers and the routes",
           [checks] { return checks->Connections(/*client_ports_too=*/false); }},
          {"ports", "The Raft and client ports are open",
           "every connection between the nodes works on both ports",
           "run `cluster connectivity`, and open the failing port in the firewall",
           [checks] { return checks->Connections(/*client_ports_too=*/true); }},
          {"tls", "All nodes have TLS certificates",
           absl::StrCat("valid for at least ", kCertificateDaysMin, " more days"),
           "set grpc.tls on every node, or pass --skip tls on a trusted network",
           [checks] { return checks->Certificates(); }},
          {"rollback", "The rollback has been rehearsed", "1 completed rollback",
           "rehearse `migrate cutover` and `migrate rollback` on a copy, then pass --skip rollback",
           [checks] { return checks->Rollback(); }}};
}

ExitCode Run(Invocation& call, const PreflightFlags& flags) {
  client::Client* const cluster = call.Connect();
  if (cluster == nullptr) return kUsage;
  const absl::StatusOr<v1::ClusterStatus> reached = ClusterStatusOf(cluster);
  if (!reached.ok()) return Report(reached.status(), call.console());
  // A cluster that is still forming has no migration.
  const ConnectOptions target =
      SourceTarget(flags.source, MigrationStatusOf(cluster).value_or(v1::MigrationStatus()));
  client::Client* source = nullptr;
  if (!target.cluster.empty()) {
    source = call.Connect(target);
    if (source == nullptr) return kUsage;
  }
  Preflight checks(&call, cluster, source);
  return RunChecklist(LinesOf(&checks, flags), flags.skip, call.console());
}

}  // namespace

void AddPreflightCommand(CommandSet* set) {
  const auto flags = std::make_shared<PreflightFlags>();
  set->Add({.name = "migrate preflight",
            .summary = "Check the source, the backup and the new cluster before a migration.",
            .details =
                "The exit status is 0 only if every line passed or was skipped. A line that\n"
                "cannot be measured does not pass. The command changes nothing.",
            .examples = {"migrate preflight --cluster new --source old --backup /backup/graph.json",
                         "migrate preflight --source 10.0.0.5:9000 --skip tls --skip rollback"},
            .options = {{"--source", "The database to migrate (default: that of the migration)",
                         &flags->source, "NAME|ADDRESS"},
                        {"--backup", "A snapshot file of the source, which is verified",
                         &flags->backup, "FILE"},
                        SkipOption(&flags->skip)},
            .run = [flags](Invocation& call) { return Run(call, *flags); }});
}

}  // namespace graphdb::cli
