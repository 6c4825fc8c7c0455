// `migrate postflight`. Its test writes create a node and delete it in the same transaction, so no
// client ever sees one, even if the command is killed.
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "core/storage/slots.h"
#include "prod/cli/activity.h"
#include "prod/cli/migrate/backup_warning.h"
#include "prod/cli/migrate/both_sides.h"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/migrate/status_report.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

constexpr Duration kNodeTimeout = Duration::Seconds(4);
// A 99th percentile needs this many requests.
constexpr int kRequestsMin = 100;
// Ids are hashed to shards, so the chance of missing a shard is below e^-40.
constexpr int kWritesPerShardMax = 40;
constexpr double kFailedPercentMax = 1;
constexpr char kTestWrite[] = "CREATE (n) WITH n, id(n) AS id DELETE n RETURN id";
constexpr char kTestRead[] = "MATCH (n) WHERE id(n) = $id RETURN id(n)";

struct PostflightFlags {
  std::string source;
  int64_t nodes = -1;
  int64_t relationships = -1;
  std::vector<std::string> queries;
  std::string observe = "10s";
  std::string log_window = "1h";
  std::vector<std::string> skip;
};

std::optional<uint32_t> ShardOf(const v1::ShardMap& map, uint64_t node_id) {
  const uint32_t slot = storage::SlotOfRaw(node_id).value();
  for (const v1::ShardInfo& shard : map.shards()) {
    for (const v1::SlotRange& range : shard.slots()) {
      if (range.first() <= slot && slot <= range.last()) return shard.shard();
    }
  }
  return std::nullopt;
}

Finding WriteToEveryShard(client::Client* cluster) {
  v1::AdminRequest request;
  request.mutable_shard_map();
  const absl::StatusOr<v1::AdminResponse> response = cluster->Admin(request);
  if (!response.ok()) return NotMeasured(response.status());
  const v1::ShardMap& map = response->shard_map();
  std::set<std::optional<uint32_t>> missing;
  for (const v1::ShardInfo& shard : map.shards()) missing.insert(shard.shard());
  const int writes_max = kRequestsMin + kWritesPerShardMax * map.shards_size();
  int writes = 0;
  for (; writes < kRequestsMin || (!missing.empty() && writes < writes_max); ++writes) {
    const absl::StatusOr<client::QueryResult> result = cluster->Query(kTestWrite, {}, false);
    if (!result.ok())
      return Judge(false, absl::StrCat("a write failed: ", result.status().message()));
    if (result->rows.size() != 1 || result->rows[0].values_size() != 1) {
      return Judge(false, "a write did not return the id of its node");
    }
    missing.erase(ShardOf(map, static_cast<uint64_t>(result->rows[0].values(0).int_value())));
  }
  const std::string value =
      absl::StrCat(writes, " writes reached ", map.shards_size() - static_cast<int>(missing.size()),
                   " of ", CountText(map.shards_size(), "shard"));
  return missing.empty() && !map.shards().empty() ? Judge(true, value) : NotMeasured(value);
}

absl::Status ReadSomeNodes(client::Client* cluster) {
  for (int id = 1; id <= kRequestsMin; ++id) {
    v1::MapValue parameters;
    v1::MapEntry* const entry = parameters.add_entries();
    entry->set_key("id");
    entry->mutable_value()->set_int_value(id);
    GRAPHDB_RETURN_IF_ERROR(cluster->Query(kTestRead, parameters, true).status());
  }
  return absl::OkStatus();
}

// What the nodes' counters show for one period, during which the command sends its own requests.
class Observation {
 public:
  Observation(client::Client* cluster, NodePoller* poller, Duration period, bool writes)
      : cluster_(cluster), poller_(poller), period_(period), sends_writes_(writes) {}

  Finding Writes() {
    Observe();
    return writes_;
  }

  Finding Latency(Operations Activity::* kind, double limit_ms) {
    const absl::StatusOr<Activity>& total = Observe();
    if (!total.ok()) return NotMeasured(total.status());
    const Operations& operations = (*total).*kind;
    const std::optional<double> p99 = operations.P99Ms();
    if (operations.count < kRequestsMin || !p99.has_value()) {
      return NotMeasured(absl::StrCat("only ", operations.count, " requests were seen"));
    }
    return Judge(*p99 <= limit_ms,
                 absl::StrCat(operations.P99Text(), " over ", operations.count, " requests"));
  }

  Finding Failures() {
    const absl::StatusOr<Activity>& total = Observe();
    if (!total.ok()) return NotMeasured(total.status());
    const uint64_t requests = total->reads.count + total->writes.count;
    if (requests == 0) return NotMeasured("no requests were seen");
    const double percent = 100 * static_cast<double>(total->errors) / static_cast<double>(requests);
    return Judge(percent <= kFailedPercentMax,
                 absl::StrFormat("%d of %d requests failed (%.2f%%); the nodes use %s of memory",
                                 total->errors, requests, percent, BytesText(total->memory_bytes)));
  }

  Finding Elections() {
    const absl::StatusOr<Activity>& total = Observe();
    if (!total.ok()) return NotMeasured(total.status());
    return Judge(total->elections == 0,
                 CountText(static_cast<int64_t>(total->elections), "election"));
  }

 private:
  const absl::StatusOr<Activity>& Observe() {
    return total_.has_value() ? *total_ : total_.emplace(Sample());
  }

  absl::StatusOr<Activity> Sample() {
    v1::OperatorQuestion question;
    question.mutable_metrics();
    const absl::StatusOr<std::vector<NodeReply>> before = AskAllNodes(poller_, question);
    const auto end =
        std::chrono::steady_clock::now() + std::chrono::milliseconds(period_.milliseconds());
    if (sends_writes_) writes_ = WriteToEveryShard(cluster_);
    GRAPHDB_RETURN_IF_ERROR(before.status());
    GRAPHDB_RETURN_IF_ERROR(ReadSomeNodes(cluster_));
    std::this_thread::sleep_until(end);
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<NodeReply> after, AskAllNodes(poller_, question));
    std::map<std::string, v1::OperatorAnswer> earlier;
    for (const NodeReply& reply : *before) earlier[reply.node] = reply.answer;
    for (const NodeReply& reply : after) {
      if (earlier[reply.node].process() == reply.answer.process()) continue;
      return absl::AbortedError(reply.node + " restarted during the observation");
    }
    return ActivityBetween(earlier, after).back();
  }

  client::Client* const cluster_;
  NodePoller* const poller_;
  const Duration period_;
  const bool sends_writes_;
  Finding writes_;
  std::optional<absl::StatusOr<Activity>> total_;
};

Finding MeasureCount(Invocation& call, BothSides* sides, bool relationships, int64_t expected) {
  if (expected < 0) return sides->CompareCounts(relationships);
  client::Client* const cluster = call.Connect({.long_running = true});
  if (cluster == nullptr) return NotMeasured("cannot connect to the cluster");
  v1::AdminRequest request;
  request.mutable_stats();
  const absl::StatusOr<v1::AdminResponse> response = cluster->Admin(request);
  if (!response.ok()) return NotMeasured(response.status());
  const uint64_t found = relationships ? response->stats().edges() : response->stats().nodes();
  return Judge(found == static_cast<uint64_t>(expected), absl::StrCat(found, " on the cluster"));
}

void AddDataLines(Invocation& call, const PostflightFlags& flags, BothSides* sides,
                  std::vector<ChecklistLine>* lines) {
  const auto limit = [](int64_t expected) {
    return expected < 0 ? "equal on both sides" : absl::StrCat("exactly ", expected);
  };
  lines->push_back({"node-count", "No node is missing", limit(flags.nodes),
                    "run `migrate verify`; without a running migration, pass --nodes",
                    [&, sides] { return MeasureCount(call, sides, false, flags.nodes); }});
  lines->push_back({"relationship-count", "No relationship is missing", limit(flags.relationships),
                    "run `migrate verify`; without a running migration, pass --relationships",
                    [&, sides] { return MeasureCount(call, sides, true, flags.relationships); }});
  lines->push_back({"indexes", "No index or constraint is missing", "all of the source's",
                    "run `migrate status --wait-synced`, and compare SHOW INDEXES on both sides",
                    [sides] { return sides->CompareIndexes(); }});
  std::vector<std::string> queries = flags.queries;
  if (queries.empty()) {
    queries = {"UNWIND range(1, 1000) AS id MATCH (n) WHERE id(n) = id RETURN n",
               "UNWIND range(1, 100) AS id MATCH (n)-[r]->(m) WHERE id(n) = id RETURN r, m"};
  }
  lines->push_back({"queries", "Sample queries return the source's results", "equal on both sides",
                    "run `migrate verify`; a --query must not depend on the order of rows",
                    [sides, queries] { return sides->CompareQueries(queries); }});
}

void AddLoadLines(Observation* seen, std::vector<ChecklistLine>* lines) {
  lines->push_back({"writes", "Every shard accepts writes", "a committed write on each shard",
                    "check with `cluster status` that the cluster is the primary and not read-only",
                    [seen] { return seen->Writes(); }});
  lines->push_back({"read-latency", "The 99th percentile of reads meets its target",
                    absl::StrCat("at most ", kReadTargetMs, " ms"),
                    "find the slow node with `metrics --watch`, and check storage.cache_size",
                    [seen] { return seen->Latency(&Activity::reads, kReadTargetMs); }});
  lines->push_back({"write-latency", "The 99th percentile of writes meets its target",
                    absl::StrCat("at most ", kWriteTargetMs, " ms"),
                    "find the slow node with `metrics --watch`, and check its disk",
                    [seen] { return seen->Latency(&Activity::writes, kWriteTargetMs); }});
}

// These are not lines of the checklist, because a cluster on a trusted network may do without.
void WarnAboutSecurity(client::Client* cluster, const Console& console) {
  v1::AdminRequest request;
  request.mutable_cluster_status();
  const absl::StatusOr<v1::AdminResponse> response = cluster->Admin(request);
  if (!response.ok()) return;
  for (const v1::NodeStatus& node : response->cluster_status().nodes()) {
    for (const std::string& warning : node.security_warnings()) {
      PrintError(absl::StrCat("warning: ", node.name(), ": ", warning), console);
    }
  }
}

ExitCode Run(Invocation& call, const PostflightFlags& flags) {
  const Console& console = call.console();
  const absl::StatusOr<Duration> period = ParsePeriod(flags.observe, "--observe");
  if (!period.ok()) return Fail(kUsage, period.status().message(), console);
  const absl::StatusOr<Duration> window = ParsePeriod(flags.log_window, "--log-window");
  if (!window.ok()) return Fail(kUsage, window.status().message(), console);
  client::Client* const cluster = call.Connect();
  if (cluster == nullptr) return kUsage;
  const absl::StatusOr<v1::MigrationStatus> status = MigrationStatusOf(cluster);
  if (!status.ok()) return Report(status.status(), console);
  NodePoller poller(&call, cluster, kNodeTimeout);
  BothSides sides(&call, *status, SourceTarget(flags.source, *status));
  Observation seen(cluster, &poller, *period, !absl::c_linear_search(flags.skip, "writes"));
  const auto text = [](Duration time) {
    return ElapsedText(static_cast<uint64_t>(time.milliseconds()));
  };
  std::vector<ChecklistLine> lines = {{"health", "All nodes are healthy", "all nodes healthy",
                                       "run `cluster status`, and start the missing nodes",
                                       [cluster] { return MeasureHealth(cluster); }}};
  AddDataLines(call, flags, &sides, &lines);
  AddLoadLines(&seen, &lines);
  lines.push_back({"logs", "No node has logged an error", "0 errors in the last " + text(*window),
                   "read them with `logs --level=error`; after a restart, run this again later",
                   [&] { return MeasureLogs(&poller, *window, /*whole_window=*/true); }});
  lines.push_back({"metrics", "The request counters are normal",
                   absl::StrCat("at most ", kFailedPercentMax, "% of the requests fail"),
                   "see graphdb_requests_total for the status codes, and `metrics --watch`",
                   [&seen] { return seen.Failures(); }});
  lines.push_back({"leaders", "The Raft leaders are stable", "0 elections in " + text(*period),
                   "look for the cause with `logs` and `cluster connectivity`",
                   [&seen] { return seen.Elections(); }});
  WarnAboutSecurity(cluster, console);
  WarnAboutBackup(call, MigrationStep::kAfterCutover, flags.source);
  return RunChecklist(lines, flags.skip, console);
}

}  // namespace

void AddPostflightCommand(CommandSet* set) {
  const auto flags = std::make_shared<PostflightFlags>();
  const Option::Range count{0, 1e15};
  set->Add(
      {.name = "migrate postflight",
       .summary = "Check the cluster's data, writes, latency and logs after a cutover.",
       .details = "The exit status is 0 only if every line passed or was skipped. A line that\n"
                  "cannot be measured does not pass. Each test write creates a node and deletes\n"
                  "it in the same transaction; --skip writes sends none.",
       .examples = {"migrate postflight --cluster new",
                    "migrate postflight --observe 5m --query \"MATCH (p:Person) RETURN count(p)\"",
                    "migrate postflight --nodes 1200 --relationships 5400 --skip queries"},
       .options = {{"--source", "How to reach the source (default: as given to `migrate start`)",
                    &flags->source, "NAME|ADDRESS"},
                   {"--nodes", "Expect this many nodes instead of asking the source", &flags->nodes,
                    "COUNT", false, count},
                   {"--relationships", "Expect this many relationships", &flags->relationships,
                    "COUNT", false, count},
                   {"--query", "A statement to compare on both sides; may be repeated",
                    &flags->queries, "TEXT"},
                   {"--observe", "How long to watch latency and elections (default: 10s)",
                    &flags->observe, "DURATION"},
                   {"--log-window", "How far back to look for errors (default: 1h)",
                    &flags->log_window, "DURATION"},
                   SkipOption(&flags->skip)},
       .run = [flags](Invocation& call) { return Run(call, *flags); }});
}

}  // namespace graphdb::cli
