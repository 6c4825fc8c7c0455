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
#include "sim/oracles/requests.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kOperator = 20;  // a client number above those of the workload
constexpr Duration kOperatorPause = Duration::Milliseconds(300);
constexpr uint32_t kAttemptsWithFaults = 40;
constexpr uint32_t kAttemptsMax = 100;
constexpr size_t kNodesPerRead = 14;

constexpr Duration kRebootTime = Duration::Milliseconds(200);
// How long a disk stays slow, in multiples of its slowest sync.
constexpr int64_t kSlowSyncs = 3;

FaultAction ActionOn(NodeId node, FaultKind kind) {
  FaultAction action;
  action.kind = kind;
  action.target.node = node;
  return action;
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

Database::Database(Deployment& deployment, Side side, const GraphClientsOptions& clients,
                   const LedgerGraph& base, const LedgerGraph& own, Timestamp base_at)
    : deployment_(deployment),
      side_(side),
      base_at_(base_at),
      oracle_(side == Side::kSource ? "graph-ledger" : "restored-cluster"),
      clients_(world(), clients, base, own),
      operator_(deployment, kOperator),
      random_(StreamSeed(clients.seed, "migration.operator", 0)) {}

void Database::Begin(absl::string_view step, const std::vector<PlannedFault>& faults) {
  const RunOptions& options = world().options();
  deployment_.SayPhase(step);
  deployment_.SayStep(
      absl::StrCat(step, side_ == Side::kSource ? " (old database)" : " (cluster)"));
  FaultPlan plan;
  for (const FaultAction& action : ToFaultPlan(faults, options.nodes)) {
    plan.push_back(action);
    if (action.kind != FaultKind::kSlowDisk) continue;
    plan.push_back(action);
    plan.back().at = action.at + action.amount * kSlowSyncs;
    plan.back().amount = options.disk.sync_latency_max;
  }
  world().Play(plan);
}

void Database::Start(NodeId node) { world().Apply(ActionOn(node, FaultKind::kRestart)); }

void Database::Stop(NodeId node, bool power) {
  FaultAction action = ActionOn(node, FaultKind::kCrash);
  action.power = power;
  world().Apply(action);
}

void Database::Reboot(NodeId node, bool power) {
  Stop(node, power);
  // Not a planned fault: the node must also come back after the faults have ended.
  world().loop().After(kRebootTime, world().loop().LifeOf(kWorldActor), "operator.restart",
                       [this, node] { Start(node); });
}

Attempts Database::Patiently(const AfterEvent& after_event) {
  // A snapshot that has lost its versions is reported, because its hold should have kept them.
  const auto repeats = [](const CallResult& result) {
    const v1::ErrorInfo& error = result.response.error();
    return IsTransient(result) && !(error.code() == static_cast<int>(absl::StatusCode::kAborted) &&
                                    absl::StrContains(error.message(), "no longer kept"));
  };
  // Under faults, a stream of very small pages may never end.
  const auto watch = [this, after_event, end = deployment_.now() + Deployment::kLimit](
                         uint32_t attempt, NodeId gateway) {
    const bool tired = attempt >= kAttemptsWithFaults || deployment_.now() > end;
    if (tired && world().faults_on()) world().EndFaults();
    if (after_event) after_event(attempt, gateway);
  };
  return {.side = side_, .repeats = repeats, .pause = kOperatorPause, .after_event = watch};
}

std::optional<v1::ClientResponse> Database::Admin(const v1::AdminRequest& request,
                                                  const AfterEvent& after_event) {
  CallResult result = operator_.Ask(AdminCommand(request), Patiently(after_event));
  if (Succeeded(result) && request.hold().has_release()) {
    released_holds_.insert(request.hold().release());
  }
  return Answered(result) ? std::optional(std::move(result.response)) : std::nullopt;
}

std::optional<v1::AdminResponse> Database::Require(const v1::AdminRequest& request) {
  absl::StatusOr<v1::AdminResponse> answer = admin_call()(request);
  if (answer.ok()) return *std::move(answer);
  Fail("refusal", absl::StrCat("a valid admin request was refused: ", request.ShortDebugString(),
                               ": ", answer.status().message()));
  return std::nullopt;
}

migrate::AdminCall Database::admin_call() {
  return [this](const v1::AdminRequest& request) {
    absl::StatusOr<v1::AdminResponse> answer = operator_.AdminCall(Patiently())(request);
    if (answer.ok() && request.hold().has_release())
      released_holds_.insert(request.hold().release());
    return answer;
  };
}

void Database::CrashDuring(const v1::AdminRequest& request, uint64_t events) {
  const NodeId gateway = operator_.gateway(side_);
  if (!*operator_.Abandon(side_, gateway, AdminCommand(request), events))
    Reboot(gateway, /*power=*/false);
}

void Database::Abandon(const std::string& command) {
  constexpr uint64_t kEventsPerShardMax = 40;
  deployment_.SayStep("abandons " + command);
  const v1::ClientRequest request = AdminCommand(command);
  const uint64_t events = 1 + random_.Below(kEventsPerShardMax * world().options().shards);
  if (random_.Chance(1, 3)) return CrashDuring(request.admin(), events);
  // The order of two commands is defined only once the node has noticed that the first has gone.
  operator_.Await(operator_.Abandon(side_, operator_.gateway(side_), request, events));
}

std::optional<v1::ReadOnlyState> Database::SetReadOnly(bool enable) {
  if (world().options().migration->abandon_commands && random_.Chance(1, 2)) {
    Abandon(absl::StrCat("read_only { enable: ", enable ? "true" : "false", " }"));
    if (!RequireReadOnly(!enable)) return std::nullopt;
  }
  return RequireReadOnly(enable);
}

std::optional<v1::ReadOnlyState> Database::RequireReadOnly(bool enable) {
  v1::AdminRequest request;
  request.mutable_read_only()->set_enable(enable);
  const std::optional<v1::AdminResponse> answer = Require(request);
  if (!answer) return std::nullopt;
  read_only_ = enable;
  const v1::ReadOnlyState& state = answer->read_only();
  const uint32_t shards = world().options().shards;
  if (state.shards_read_only() == (enable ? shards : 0)) return state;
  Check(Mismatch(
      "fence", absl::StrCat("the read-only shards after readonly ", enable ? "enable" : "disable"),
      enable ? shards : 0, state.shards_read_only()));
  return std::nullopt;
}

bool Database::WaitUntilHealthy() {
  return operator_.AwaitHealthy(world().options().nodes, Patiently());
}

bool Database::WaitForNewestVersion() {
  return deployment_.Poll("the switch to the newest cluster version",
                          [&] { return observer().versions().Switched(); });
}

bool Database::TakeWrites(uint64_t count) {
  const uint64_t wanted = clients_.ledger().size() + count;
  clients_.Start();
  return Until("new writes to be acknowledged",
               [&] { return clients_.ledger().size() >= wanted; }) &&
         StopClients();
}

bool Database::InsistOnWrite(const v1::BatchRequest& batch, NodeId gateway) {
  for (uint32_t attempt = 1;; ++attempt) {
    std::optional<OpOutcome> outcome;
    clients_.Write(batch, gateway, [&](OpOutcome done) { outcome = std::move(done); });
    if (!Until("the answer to a write", [&] { return outcome.has_value(); })) return false;
    if (outcome->outcome == Outcome::kOk) return true;
    if (attempt == kAttemptsMax) {
      return Check(Mismatch("liveness", absl::StrCat("a write through ", NodeName(gateway)), "OK",
                            v1::ErrorReason_Name(outcome->reason)));
    }
    if (!For(kOperatorPause)) return false;
  }
}

bool Database::StopClients() {
  clients_.Stop();
  if (!Until("the clients' last answers", [&] { return clients_.idle(); })) return false;
  return clients_.unknown() == 0 ||
         Fail("graph-ledger", "a client never learned the outcome of a transaction");
}

std::optional<LedgerGraph> Database::GraphAt(Timestamp at) {
  std::optional<LedgerGraph> graph = LedgerAt(at);
  const RunOptions& options = world().options();
  if (!graph || (options.workloads.empty() && options.drill == Drill::kNone)) return graph;
  const auto takes = [&](Timestamp ts) {
    return ts > base_at_ && ts <= at && !clients_.ledger().Has(ts);
  };
  AddVersions(deployment_.written(side_), takes, &*graph);
  return graph;
}

std::optional<LedgerGraph> Database::LedgerAt(Timestamp at) {
  absl::StatusOr<LedgerGraph> graph = clients_.ledger().At(at);
  if (graph.ok()) return *std::move(graph);
  Fail("graph-ledger", graph.status().message());
  return std::nullopt;
}

bool Database::CheckRefusesWrites(absl::string_view when) {
  v1::BatchRequest batch;
  // The node chooses the id, so it holds a block of ids afterwards.
  batch.add_ops()->mutable_create_node();
  for (uint32_t n = 0; n < world().options().nodes; ++n) {
    std::optional<OpOutcome> outcome;
    for (uint32_t i = 0; !outcome || outcome->reason != v1::WRITES_DISABLED; ++i) {
      if (i == kAttemptsMax) {
        return Check(Mismatch("fence", absl::StrCat("the refusal of a write ", when),
                              "WRITES_DISABLED", v1::ErrorReason_Name(outcome->reason)));
      }
      if (i > 0 && !For(kOperatorPause)) return false;
      outcome.reset();
      clients_.Write(batch, NodeId(n), [&](OpOutcome done) { outcome = std::move(done); });
      if (!Until("the answer to a write", [&] { return outcome.has_value(); })) return false;
      if (outcome->outcome != Outcome::kOk) continue;
      return Check(
          Violation{"fence",
                    absl::StrCat(NodeName(NodeId(n)), " accepted a write ", when, ": ",
                                 OpName(clients_.writes().back().client, outcome->invoked)),
                    WithValues("WRITES_DISABLED", "OK", {.nodes = {NodeId(n)}})});
    }
  }
  return true;
}

bool Database::CheckRefuses(const std::vector<BadRequest>& requests) {
  return std::all_of(requests.begin(), requests.end(), [&](const BadRequest& bad) {
    const std::optional<v1::ClientResponse> answer = Admin(bad.request);
    return answer && Check(CheckRefused(bad, answer->error()));
  });
}

bool Database::CheckReads(const LedgerGraph& expected, absl::string_view when) {
  std::vector<uint64_t> ids = clients_.NodeIds();
  for (const auto& [id, node] : expected.nodes) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (const v1::BatchRequest& batch : ReadsOf(ids, kNodesPerRead)) {
    std::optional<v1::BatchResult> result;
    clients_.Read(batch, [&](const OpOutcome& outcome) { result = outcome.result; });
    if (!Until("the answer to a read", [&] { return result.has_value(); })) return false;
    Clue clue;
    const std::string difference = CompareReads(batch, *result, expected, &clue);
    if (difference.empty()) continue;
    return Check(Violation{std::string(oracle_),
                           absl::StrCat("a read ", when, " differs from the ledger: ", difference),
                           clue});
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
  if (MaybeViolation found = CompareStats(oracle_, "the graph", stats, expected.Digest())) {
    absl::StrAppend(&found->message, " (", when, ")");
    return Check(found);
  }
  if (!stats.halves_equal()) {
    return Fail(oracle_, absl::StrCat("a relationship is stored incompletely ", when));
  }
  // While there are faults, a replica may be unreachable.
  if (stats.replicas_equal() || (world().faults_on() && !stats.skipped().empty())) {
    return true;
  }
  return Fail(oracle_, absl::StrCat("the replicas' digests differ ", when));
}

bool Database::CheckAtRest() {
  const auto all = [](NodeId) { return true; };
  const auto settled = [&] { return !observer().AnyUnresolved(all) && observer().Settled(all); };
  if (!StopClients() || !WaitUntilHealthy() ||
      !deployment_.Poll("the replicas to settle", settled)) {
    return false;
  }
  const std::optional<LedgerGraph> graph = GraphAt(kMaxTimestamp);
  const RunOptions& options = world().options();
  const bool all_kept =
      options.knobs.dedupe_retention_periods >= NodeKnobs().dedupe_retention_periods;
  return graph && CheckReads(*graph, "at the end") && CheckDigests(*graph, "at the end") &&
         CheckControlState() && deployment_.CheckReplicas(side_) &&
         Check(CheckRequests(*world().engine(NodeId(0)), options.shards, clients_.writes(),
                             all_kept)) &&
         Check(CheckTimeOrder(clients_.answers()));
}

// The last `readonly` command is in force on every shard, and no released hold has come back.
bool Database::CheckControlState() {
  const RunOptions& options = world().options();
  if (!shard::Features{options.version}.migration) return true;
  if (!WaitForNewestVersion()) return false;
  for (uint16_t shard = 0; shard < static_cast<uint16_t>(options.shards); ++shard) {
    const auto state = shard::LoadShardState(ShardId(shard), *world().engine(NodeId(0)));
    if (state.ok() && state->write_fence.enabled() == read_only_) continue;
    return Check(
        Violation{"fence",
                  absl::StrCat("shard ", shard, " is ", read_only_ ? "not " : "",
                               "read-only, against the last readonly command"),
                  WithValues(read_only_ ? "read-only" : "writable",
                             read_only_ ? "writable" : "read-only", {.groups = {ShardId(shard)}})});
  }
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const std::optional<v1::AdminResponse> answer = Require(request);
  if (!answer) return false;
  for (const v1::HoldInfo& hold : answer->holds().holds()) {
    if (!released_holds_.contains(hold.id())) continue;
    return Fail("hold", absl::StrCat("hold ", hold.id(), " exists after its release"));
  }
  return true;
}

}  // namespace graphdb::sim
