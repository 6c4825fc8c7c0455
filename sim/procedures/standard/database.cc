#include "sim/procedures/standard/database.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/shard/shard_state_machine.h"
#include "sim/check/time_order.h"
#include "sim/model/batches.h"
#include "sim/oracles/collect_watch.h"
#include "sim/oracles/engine_equality.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/intents.h"
#include "sim/oracles/requests.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kOperator = 20;  // a client number above those of the workload
constexpr Duration kOperatorPause = Duration::Milliseconds(300);
constexpr uint32_t kAttemptsWithFaults = 40;
constexpr uint32_t kAttemptsMax = 100;
constexpr size_t kNodesPerRead = 14;

bool IsTemporary(const v1::ErrorInfo& error) {
  const auto code = static_cast<absl::StatusCode>(error.code());
  // The client library repeats an aborted request. A snapshot that has lost its versions
  // is reported instead, because its hold should have kept them.
  if (code == absl::StatusCode::kAborted)
    return !absl::StrContains(error.message(), "no longer kept");
  return code == absl::StatusCode::kUnavailable || code == absl::StatusCode::kDeadlineExceeded ||
         error.reason() == v1::OUTCOME_UNKNOWN;
}

std::string Excerpt(const v1::AdminRequest& request) {
  constexpr size_t kLength = 200;
  return request.ShortDebugString().substr(0, kLength);
}

}  // namespace

ProgramFactory NodesOf(const MigrationPlan& plan) {
  return EditedClusterProgramFactory([plan](cluster::NodeOptions* options) {
    options->snapshot_page_entries = plan.page;
    if (plan.hold_ms != 0) options->holds.retention = Duration::Milliseconds(plan.hold_ms);
    if (plan.lease_ms != 0) options->holds.lease = Duration::Milliseconds(plan.lease_ms);
    if (plan.hold_bytes != 0) options->holds.budget_bytes = plan.hold_bytes;
  });
}

Database::Database(Stages& stages, const RunOptions& options, ProgramFactory factory,
                   const GraphClientsOptions& clients, const LedgerGraph& base,
                   absl::string_view oracle)
    : oracle_(oracle),
      stage_(stages, options, std::move(factory)),
      clients_(stage_.world(), clients, base) {}

std::optional<v1::ClientResponse> Database::Admin(const v1::AdminRequest& request,
                                                  AfterEvent after_event) {
  v1::ClientRequest asked;
  *asked.mutable_admin() = request;
  std::string last_error = "no answer";
  for (uint32_t attempt = 0; attempt < kAttemptsMax; ++attempt) {
    World& world = stage_.world();
    if (attempt == kAttemptsWithFaults && world.faults_on()) world.EndFaults();
    std::optional<v1::ClientResponse> answer =
        stage_.Ask(kOperator, gateway_, asked, [&] { after_event(attempt, gateway_); });
    if (answer && answer->error().code() == 0 && request.hold().has_release()) {
      released_holds_.insert(request.hold().release());
    }
    if (answer && !IsTemporary(answer->error())) return answer;
    if (answer) last_error = answer->error().message();
    ++repeats_;
    gateway_ = NodeId((gateway_.value() + 1) % world.options().nodes);
    if (!stage_.For(kOperatorPause)) return std::nullopt;
  }
  stage_.Fail("liveness", absl::StrCat("an admin request still fails after the faults have ended: ",
                                       Excerpt(request), ": ", last_error));
  return std::nullopt;
}

std::optional<v1::ClientResponse> Database::Admin(const v1::AdminRequest& request) {
  return Admin(request, [](uint32_t, NodeId) {});
}

std::optional<v1::AdminResponse> Database::Require(const v1::AdminRequest& request) {
  std::optional<v1::ClientResponse> answer = Admin(request);
  if (!answer) return std::nullopt;
  if (answer->error().code() == 0) return std::move(*answer->mutable_admin());
  stage_.Fail("refusal", absl::StrCat("a valid admin request was refused: ", Excerpt(request), ": ",
                                      answer->error().message()));
  return std::nullopt;
}

void Database::CrashDuring(const v1::AdminRequest& request, uint64_t events) {
  v1::ClientRequest asked;
  *asked.mutable_admin() = request;
  stage_.Ask(kOperator, gateway_, asked, [&] {
    if (events == 0 || stage_.loop().last_ran() != NodeActor(gateway_) || --events != 0) return;
    stage_.Reboot(gateway_, /*power=*/false);
  });
}

migrate::AdminCall Database::admin_call() {
  return [this](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
    std::optional<v1::ClientResponse> answer = Admin(request);
    if (!answer) return absl::CancelledError("the run has ended");
    const v1::ErrorInfo& error = answer->error();
    if (error.code() == 0) return std::move(*answer->mutable_admin());
    return absl::Status(static_cast<absl::StatusCode>(error.code()), error.message());
  };
}

std::optional<v1::ReadOnlyState> Database::SetReadOnly(bool enable) {
  v1::AdminRequest request;
  request.mutable_read_only()->set_enable(enable);
  const std::optional<v1::AdminResponse> answer = Require(request);
  if (!answer) return std::nullopt;
  read_only_ = enable;
  const v1::ReadOnlyState& state = answer->read_only();
  const uint32_t shards = stage_.world().options().shards;
  if (state.shards_read_only() == (enable ? shards : 0)) return state;
  stage_.Fail("fence", absl::StrCat("readonly ", enable ? "enable" : "disable", " succeeded with ",
                                    state.shards_read_only(), " of ", shards, " shards read-only"));
  return std::nullopt;
}

bool Database::WaitUntilHealthy() {
  const Duration end = stage_.world().loop().now() + Stage::kLimit;
  const auto healthy = [](const v1::NodeStatus& node) { return node.health() == v1::HEALTHY; };
  v1::AdminRequest request;
  request.mutable_cluster_status();
  for (;;) {
    const std::optional<v1::AdminResponse> answer = Require(request);
    if (!answer) return false;
    const v1::ClusterStatus& status = answer->cluster_status();
    if (status.voters() == stage_.world().options().nodes &&
        std::all_of(status.nodes().begin(), status.nodes().end(), healthy)) {
      return true;
    }
    if (stage_.world().loop().now() > end) {
      return stage_.Fail("liveness", absl::StrCat("the cluster does not become healthy: ",
                                                  status.ShortDebugString(), "; ",
                                                  stage_.world().start_failure().ToString()));
    }
    if (!stage_.For(kOperatorPause)) return false;
  }
}

bool Database::WaitForNewestVersion() {
  return stage_.Until("the switch to the newest cluster version",
                      [&] { return stage_.observer().versions().Switched(); });
}

bool Database::TakeWrites(uint64_t count) {
  const uint64_t wanted = clients_.ledger().size() + count;
  clients_.Start();
  return stage_.Until("new writes to be acknowledged", [&] {
    return clients_.ledger().size() >= wanted;
  }) && StopClients();
}

bool Database::StopClients() {
  clients_.Stop();
  if (!stage_.Until("the clients' last answers", [&] { return clients_.idle(); })) return false;
  return clients_.unknown() == 0 ||
         stage_.Fail("graph-ledger", "a client never learned the outcome of a transaction");
}

std::optional<LedgerGraph> Database::GraphAt(Timestamp at) {
  absl::StatusOr<LedgerGraph> graph = clients_.ledger().At(at);
  if (graph.ok()) return *std::move(graph);
  stage_.Fail("graph-ledger", graph.status().message());
  return std::nullopt;
}

bool Database::CheckRefusesWrites(absl::string_view when) {
  v1::BatchRequest batch;
  // The node chooses the id, so it holds a block of ids afterwards.
  batch.add_ops()->mutable_create_node();
  for (uint32_t n = 0; n < stage_.world().options().nodes; ++n) {
    std::optional<OpOutcome> outcome;
    for (uint32_t i = 0; !outcome || outcome->reason != v1::WRITES_DISABLED; ++i) {
      if (i == kAttemptsMax) {
        return stage_.Fail("fence", absl::StrCat("a write ", when, " is refused with ",
                                                 v1::ErrorReason_Name(outcome->reason),
                                                 " instead of WRITES_DISABLED"));
      }
      if (i > 0 && !stage_.For(kOperatorPause)) return false;
      outcome.reset();
      clients_.Write(batch, NodeId(n), [&](OpOutcome done) { outcome = std::move(done); });
      if (!stage_.Until("the answer to a write", [&] { return outcome.has_value(); })) return false;
      if (outcome->outcome != Outcome::kOk) continue;
      return stage_.Fail("fence",
                         absl::StrCat(NodeName(NodeId(n)), " accepted a write ", when, ": ",
                                      OpName(clients_.writes().back().client, outcome->invoked)));
    }
  }
  return true;
}

bool Database::CheckRefuses(const std::vector<BadRequest>& requests) {
  return std::all_of(requests.begin(), requests.end(), [&](const BadRequest& bad) {
    const std::optional<v1::ClientResponse> answer = Admin(bad.request);
    return answer && stage_.Check(CheckRefused(bad, answer->error()));
  });
}

bool Database::CheckReads(const LedgerGraph& expected, absl::string_view when) {
  std::vector<uint64_t> ids = clients_.NodeIds();
  for (const auto& [id, node] : expected.nodes) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  stage_.world();  // makes this stage the active one before its client acts
  for (const v1::BatchRequest& batch : ReadsOf(ids, kNodesPerRead)) {
    std::optional<v1::BatchResult> result;
    clients_.Read(batch, [&](const OpOutcome& outcome) { result = outcome.result; });
    if (!stage_.Until("the answer to a read", [&] { return result.has_value(); })) return false;
    Clue clue;
    const std::string difference = CompareReads(batch, *result, expected, &clue.elements);
    if (difference.empty()) continue;
    return stage_.Check(
        Violation{std::string(oracle_),
                  absl::StrCat("a read ", when, " differs from the ledger: ", difference), clue});
  }
  return true;
}

bool Database::CheckDigests(const LedgerGraph& expected, absl::string_view when) {
  v1::AdminRequest request;
  request.mutable_stats()->set_digest(true);
  request.mutable_stats()->set_structure(true);
  const std::optional<v1::AdminResponse> answer = Require(request);
  if (!answer) return false;
  const v1::Stats& stats = answer->stats();
  const storage::GraphDigest digest = expected.Digest();
  if (stats.digest() != digest.exact.ToHex() || stats.nodes() != digest.nodes ||
      stats.edges() != digest.edges) {
    return stage_.Fail(
        oracle_, absl::StrCat("the graph ", when, " has ", stats.nodes(), " nodes, ", stats.edges(),
                              " relationships and digest ", stats.digest(), "; the ledger has ",
                              digest.nodes, ", ", digest.edges, " and ", digest.exact.ToHex()));
  }
  if (!stats.halves_equal()) {
    return stage_.Fail(oracle_, absl::StrCat("a relationship is stored incompletely ", when));
  }
  // While there are faults, a replica may be unreachable.
  if (stats.replicas_equal() || (stage_.world().faults_on() && !stats.skipped().empty())) {
    return true;
  }
  return stage_.Fail(oracle_, absl::StrCat("the replicas' digests differ ", when));
}

bool Database::CheckAtRest() {
  if (stage_.world().faults_on()) stage_.world().EndFaults();
  if (!StopClients() || !WaitUntilHealthy()) return false;
  const std::optional<LedgerGraph> graph = GraphAt(kMaxTimestamp);
  const auto all = [](NodeId) { return true; };
  Observer& observer = stage_.observer();
  const auto settled = [&] { return !observer.AnyUnresolved(all) && observer.Settled(all); };
  // Reads take timestamps, which may add entries to the meta group's log.
  return graph && stage_.Until("the replicas to settle", settled) &&
         CheckReads(*graph, "at the end") && CheckDigests(*graph, "at the end") &&
         CheckControlState() && stage_.Until("the replicas to settle", settled) && CheckReplicas();
}

// The last `readonly` command is in force on every shard, and no released hold has come back.
bool Database::CheckControlState() {
  const RunOptions& options = stage_.world().options();
  if (options.version < shard::kMigrationClusterVersion) return true;
  if (!WaitForNewestVersion()) return false;
  for (uint16_t shard = 0; shard < static_cast<uint16_t>(options.shards); ++shard) {
    const auto state = shard::LoadShardState(ShardId(shard), *stage_.world().engine(NodeId(0)));
    if (state.ok() && state->write_fence.enabled() == read_only_) continue;
    return stage_.Fail("fence", absl::StrCat("shard ", shard, " is ", read_only_ ? "not " : "",
                                             "read-only, against the last readonly command"));
  }
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const std::optional<v1::AdminResponse> answer = Require(request);
  if (!answer) return false;
  for (const v1::HoldInfo& hold : answer->holds().holds()) {
    if (!released_holds_.contains(hold.id())) continue;
    return stage_.Fail("hold", absl::StrCat("hold ", hold.id(), " exists after its release"));
  }
  return true;
}

bool Database::CheckReplicas() {
  World& world = stage_.world();
  const RunOptions& options = world.options();
  if (!stage_.Check(stage_.observer().CompareLogs())) return false;
  for (uint32_t n = 1; n < options.nodes; ++n) {
    if (!stage_.Check(CompareEngines(world, NodeId(0), NodeId(n)))) return false;
  }
  const env::KvReader& engine = *world.engine(NodeId(0));
  const bool all_kept =
      options.knobs.dedupe_retention_periods >= NodeKnobs().dedupe_retention_periods;
  return stage_.Check(CheckIntents(engine, options.shards)) &&
         stage_.Check(CheckIndexes(engine, options.shards)) &&
         stage_.Check(CheckCollectDue(engine, options.shards)) &&
         stage_.Check(CheckRequests(engine, options.shards, clients_.writes(), all_kept)) &&
         stage_.Check(CheckTimeOrder(clients_.answers()));
}

}  // namespace graphdb::sim
