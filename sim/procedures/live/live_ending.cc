#include "sim/procedures/live/live_ending.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/procedures/live/inspections.h"
#include "sim/procedures/live/live_schema.h"
#include "sim/procedures/live/operator_tasks.h"
#include "sim/procedures/migration/migration_file.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

// Commands of the faulty period may still be running and undo some of the operator's.
constexpr int kCommandsMax = 25;
constexpr Duration kSyncLimit = Duration::Seconds(5);
constexpr Duration kPause = Duration::Milliseconds(100);
constexpr Duration kProxyStall = Duration::Seconds(1);
constexpr size_t kNodesPerRead = 14;

class Ending {
 public:
  explicit Ending(LiveParts& parts, Activity* drill = nullptr)
      : parts_(parts),
        drill_(drill),
        deployment_(parts.deployment),
        watch_(parts.watch),
        terminals_(parts.terminals) {}

  bool Run();
  bool Check();

 private:
  // Checks the history, and sets `graph` to what the primary must have.
  bool CheckHistory(LedgerGraph* graph);
  bool StopClients();
  bool DriveToTheEnd();
  void TakeNextStep();
  bool CheckFollower();
  bool AbortAndReuse();
  bool LeaveLostCluster();
  bool CheckReturningCluster();
  bool CheckService();
  bool CheckRefuses(Side side, const v1::BatchRequest& batch);
  bool CheckGraph(Side side, const LedgerGraph& graph);
  bool CheckDelta(const LedgerGraph& graph);

  LiveParts& parts_;
  Activity* drill_;  // null once it has run
  Deployment& deployment_;
  MigrationWatch& watch_;
  Terminals& terminals_;
  const bool reuses_ =
      std::any_of(parts_.plan.steps.begin(), parts_.plan.steps.end(),
                  [](const LiveStep& step) { return step.action == Action::kReuse; });
  const bool aborts_ = reuses_ || parts_.plan.end_abort;
  const bool inspects_ = parts_.migration.inspect;
  bool reads_inspected_ = false;
};

bool Ending::Run() {
  parts_.schema.Stop();
  if (!deployment_.Until("the last change of an index", [&] { return parts_.schema.idle(); }))
    return false;
  if (!(terminals_.cluster_lost() ? LeaveLostCluster() : DriveToTheEnd()) || !CheckService()) {
    return false;
  }
  return parts_.feed.CatchUp() && InspectFeed(parts_) && InspectForeignRequest(parts_) &&
         (!inspects_ || InspectEnd(parts_));
}

bool Ending::CheckHistory(LedgerGraph* graph) {
  if (!deployment_.Check(Side::kCluster, parts_.history.Check(graph))) return false;
  if (!parts_.history.has_other_clients()) return true;
  CollectWatch::Versions versions = deployment_.written(Side::kSource);
  for (const auto& version : deployment_.written(Side::kCluster)) versions.insert(version);
  AddVersions(versions, [this](Timestamp ts) { return parts_.history.IsOfOtherClient(ts); }, graph);
  return true;
}

bool Ending::Check() {
  const auto resolved = [this] {
    return !deployment_.observer(watch_.primary()).AnyUnresolved([this](NodeId node) {
      return deployment_.world(watch_.primary()).Up(node);
    });
  };
  LedgerGraph graph;
  if (!deployment_.Poll("the last transactions", resolved) || !CheckHistory(&graph)) return false;
  if (!CheckDefinitionsOfPrimary(parts_, graph)) return false;
  watch_.CheckDigests();
  return CheckGraph(watch_.primary(), graph) && CheckDelta(graph) &&
         deployment_.CheckReplicas(Side::kSource) && deployment_.CheckReplicas(Side::kCluster) &&
         deployment_.CheckSnapshotsAreUsed(Side::kSource) &&
         deployment_.CheckSnapshotsAreUsed(Side::kCluster);
}

bool Ending::StopClients() {
  parts_.clients.Stop();
  return parts_.application.Stop() &&
         deployment_.Until("the clients' last answers", [&] { return parts_.clients.idle(); }) &&
         deployment_.For(std::max(parts_.network.late_until() - deployment_.now(), Duration()));
}

bool Ending::DriveToTheEnd() {
  const auto quiet = [&] {
    return !terminals_.busy_in_background() && deployment_.now() > parts_.network.late_until();
  };
  if (!deployment_.Until("the second terminal", quiet)) return false;
  // A `start` that has outlived its call may still begin another migration.
  if (HasEnded(watch_.state()) && !deployment_.For(Duration::Seconds(1))) return false;
  // A drill needs a cluster that serves, so an aborted migration is then started again.
  const auto is_over = [this] {
    return drill_ == nullptr ? HasEnded(watch_.state())
                             : watch_.state().phase() == v1::MIGRATION_FINALIZED;
  };
  for (int commands = 0; !is_over(); ++commands) {
    if (commands == kCommandsMax) {
      const std::optional<v1::MigrationStatus> status = terminals_.Status();
      return status &&
             deployment_.FailToProgress(absl::StrCat("the migration does not come to an end: ",
                                                     status->ShortDebugString()),
                                        "the migration ends", status->ShortDebugString());
    }
    TakeNextStep();
    if (deployment_.ended()) return false;
  }
  return deployment_.Until("both sides to have their final roles",
                           [&] { return watch_.state().settled(); });
}

void Ending::TakeNextStep() {
  const v1::LiveState& state = watch_.state();
  if (state.phase() == v1::MIGRATION_NONE || state.phase() == v1::MIGRATION_ABORTED) {
    VacateCluster(parts_);
    terminals_.Command(Action::kStart);
    deployment_.For(kPause);
  } else if (state.throttle() != 0) {
    terminals_.Command(Action::kThrottle, 0);
  } else if (state.phase() == v1::MIGRATION_STOPPED || state.diverged() ||
             state.verification().differences() != 0) {
    // Under load, a small budget may never be enough.
    if (parts_.migration.hold_bytes != 0) StopClients();
    terminals_.Command(Action::kRepair);
  } else if (state.paused()) {
    terminals_.Command(Action::kResume);
  } else if (state.read_mismatches() != 0) {
    // A verification needs a follower that has caught up.
    if (!Verify(parts_) && deployment_.For(kPause) && !AwaitSync(parts_, kSyncLimit)) StopClients();
  } else if (!AwaitSync(parts_, kSyncLimit)) {
    StopClients();  // they may write faster than the smallest pages can carry
  } else if (drill_ != nullptr) {
    if (state.cluster_is_primary()) {
      std::exchange(drill_, nullptr)->Finish();
    } else {
      terminals_.Command(Action::kCutover);
    }
  } else if (inspects_ && !state.cluster_is_primary() && !std::exchange(reads_inspected_, true)) {
    if (!StopClients() || !InspectShiftedReads(parts_) || !InspectSafeguards(parts_)) return;
    parts_.clients.Start();
    parts_.application.Start();
  } else if (state.cluster_is_primary() == aborts_) {
    parts_.clients.Hurry();
    terminals_.Command(aborts_ ? Action::kRollback : Action::kCutover);
  } else if (CheckFollower()) {
    if (reuses_) {
      AbortAndReuse();
    } else {
      terminals_.Command(aborts_ ? Action::kAbort : Action::kFinalize);
    }
  }
}

// A stalled proxy misses all of this, and then sends a read to a cluster whose copy is out of date.
bool Ending::AbortAndReuse() {
  if (!terminals_.Command(Action::kShift, 100) ||
      !deployment_.For(migrate::WriteProxyOptions().poll_interval + kPause)) {
    return false;
  }
  parts_.proxies.Stall(0, kProxyStall);
  if (!terminals_.Command(Action::kAbort) || watch_.state().phase() != v1::MIGRATION_ABORTED ||
      !deployment_.Until("the abort to be settled", [&] { return watch_.state().settled(); })) {
    return false;
  }
  deployment_.SayStep("runs `readonly disable --arbiter-lost` on the cluster");
  watch_.DetachCluster();
  v1::AdminRequest request;
  request.mutable_read_only()->set_arbiter_lost(watch_.state().migration_id());
  const v1::BatchRequest read = ReadsOf({IdOf(FixedNode::kAnchor)}, 1)[0];
  return terminals_.Require(Side::kCluster, request) &&
         parts_.clients.Require(parts_.clients.AnchorUpdate(), /*write=*/true,
                                Host::Node(Side::kSource, 0)) &&
         parts_.clients.Require(read, /*write=*/false, {Host::Kind::kProxy, 0});
}

// With the clients stopped, the follower catches up completely and has the ledger's graph.
bool Ending::CheckFollower() {
  if (!StopClients()) return false;
  const uint64_t epoch = watch_.state().epoch();
  const Side follower = OtherSide(watch_.primary());
  const auto changed = [&] {
    const v1::LiveState& state = watch_.state();
    return state.epoch() != epoch || state.paused() || state.phase() != v1::MIGRATION_STREAMING;
  };
  const auto caught_up = [&] {
    const std::vector<v1::ShardStateRecord>& shards = watch_.committed(follower).shards();
    return changed() || std::all_of(shards.begin(), shards.end(), [&](const auto& shard) {
             return shard.live().through() >= parts_.history.newest_commit().value();
           });
  };
  if (!deployment_.Poll("the follower to catch up", caught_up) || changed()) return false;
  const Timestamp newest = parts_.history.newest_commit();
  // The follower's timestamp may still be too old for the primary, or older than the damage.
  if (!Verify(parts_) || watch_.state().verification().differences() != 0 ||
      !watch_.Differences(kMaxTimestamp).empty()) {
    deployment_.For(kPause);
    return false;
  }
  const auto has_records = [&] { return changed() || watch_.FollowerHasRetryRecords(); };
  if (!deployment_.Poll("the follower to have all retry records", has_records) || changed()) {
    return false;
  }
  if (inspects_ && (!InspectHold(parts_) || changed())) return false;
  // A cluster that follows answers reads, by itself or through the source.
  const v1::BatchRequest read = ReadsOf({IdOf(FixedNode::kAnchor)}, 1)[0];
  if (follower == Side::kCluster &&
      (!parts_.clients.Require(read, /*write=*/false, Host::Node(follower, 0)) || changed())) {
    return false;
  }
  // A write whose client has given up may commit even now. The follower then has to catch up again.
  if (parts_.history.newest_commit() != newest) return false;
  watch_.CheckDigests();
  LedgerGraph graph;
  return CheckHistory(&graph) && CheckGraph(follower, graph);
}

bool Ending::LeaveLostCluster() {
  const v1::LiveState last = watch_.state();
  watch_.AllowAbandonment();
  parts_.history.LoseCluster();
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  // With every shard available, the command does not have to be repeated.
  if (!terminals_.Require(Side::kSource, request)) return false;
  deployment_.SayStep("runs `readonly disable --arbiter-lost`");
  request.mutable_read_only()->set_arbiter_lost(last.migration_id());
  const Duration begun = deployment_.now();
  const std::optional<v1::ClientResponse> answer = terminals_.Admin(Side::kSource, request);
  if (!answer.has_value()) return false;
  const bool copies = last.phase() == v1::MIGRATION_BACKFILLING ||
                      last.phase() == v1::MIGRATION_STOPPED || last.stream().base() == 0;
  if (answer->error().code() != 0) {
    if (answer->error().reason() != v1::WRONG_STATE || !copies) {
      return deployment_.Fail("refusal",
                              "--arbiter-lost was refused: " + answer->error().message());
    }
    // The source has no role yet or no complete graph. Fortunately the cluster comes back.
    terminals_.set_cluster_lost(false);
    deployment_.world(Side::kCluster).StartWhoIsDown();
    return DriveToTheEnd();
  }
  // A fenced source does not know that the cutover was decided, and has no write of the cluster.
  uint64_t kept = answer->admin().read_only().kept_through();
  if (kept == 0 && last.cluster_is_primary()) kept = last.last_switch().fence_timestamp();
  deployment_.SayStep(
      absl::StrCat("the source keeps the cluster's writes through timestamp ", kept));
  if (kept != 0) parts_.history.KeepThrough(Timestamp(kept), begun);
  // Repeating the command does no harm.
  if (inspects_ && !terminals_.Require(Side::kSource, request)) return false;
  const Host source = Host::Node(Side::kSource, 0);
  return parts_.clients.Require(parts_.clients.AnchorUpdate(), /*write=*/true, source) &&
         StopClients() && CheckReturningCluster();
}

bool Ending::CheckReturningCluster() {
  deployment_.SayFault("the lost cluster returns");
  terminals_.set_cluster_lost(false);
  deployment_.world(Side::kCluster).StartWhoIsDown();
  return deployment_.Until("the cluster to notice that the source has left", [&] {
    return watch_.state().phase() == v1::MIGRATION_ABORTED && watch_.state().settled();
  });
}

// Each proxy and each node of the primary serves, and the other side does not.
bool Ending::CheckService() {
  if (!StopClients()) return false;
  std::vector<Host> hosts = parts_.network.NodesOf(watch_.primary());
  for (const Host proxy : parts_.proxies.hosts()) hosts.push_back(proxy);
  for (const Host host : hosts) {
    if (!parts_.clients.Require(parts_.clients.AnchorUpdate(), /*write=*/true, host)) return false;
    if (parts_.plan.transaction_percent != 0 &&
        !parts_.clients.Require(parts_.clients.AnchorUpdate(), /*write=*/true, host,
                                /*in_steps=*/true)) {
      return false;
    }
  }
  for (const v1::BatchRequest& batch : ReadsOf(parts_.clients.NodeIds(), kNodesPerRead)) {
    if (!parts_.clients.Require(batch, /*write=*/false, hosts.back())) return false;
  }
  if (!watch_.cluster_attached()) return true;
  // An update is refused when it reads, and a new node only when it commits.
  v1::BatchRequest creation;
  creation.add_ops()->mutable_create_node();
  const Side other = OtherSide(watch_.primary());
  return CheckRefuses(other, parts_.clients.AnchorUpdate()) && CheckRefuses(other, creation);
}

bool Ending::CheckRefuses(Side side, const v1::BatchRequest& batch) {
  const Duration end = deployment_.now() + Deployment::kLimit;
  for (;;) {
    const LiveHistory::Request* const write =
        parts_.clients.Run(batch, /*write=*/true, Host::Node(side, 0));
    if (write == nullptr) return false;
    const v1::ErrorInfo& error = write->response.error();
    const std::optional<Host> named = parts_.network.HostAt(error.leader_hint());
    if (error.reason() == v1::WRITES_DISABLED && named == Host::Node(OtherSide(side), 0))
      return true;
    if (error.code() == 0 || deployment_.now() > end) {
      return deployment_.Fail(Mismatch("fence",
                                       absl::StrCat("a write to ", SideName(side), " at the end"),
                                       "WRITES_DISABLED with the primary's address",
                                       error.code() == 0 ? "success" : error.message()));
    }
    if (!deployment_.For(kPause)) return false;
  }
}

bool Ending::CheckGraph(Side side, const LedgerGraph& graph) {
  v1::AdminRequest request;
  request.mutable_stats()->set_digest(true);
  request.mutable_stats()->set_structure(true);
  const std::optional<v1::AdminResponse> answer = terminals_.Require(side, request);
  if (!answer.has_value()) return false;
  const v1::Stats& stats = answer->stats();
  const storage::GraphDigest digest = graph.Digest();
  if (stats.digest() != digest.exact.ToHex()) {
    return deployment_.Check(
        Side::kCluster,
        CompareStats("graph-ledger", absl::StrCat(SideName(side), " at the end"), stats, digest));
  }
  return stats.halves_equal() ||
         deployment_.Fail("graph-ledger", absl::StrCat("a relationship is stored incompletely on ",
                                                       SideName(side)));
}

// The source's change log lacks what it received as a follower, so it may refuse the delta.
bool Ending::CheckDelta(const LedgerGraph& graph) {
  if (parts_.first_snapshot.empty() || watch_.primary() != Side::kSource) return true;
  const absl::StatusOr<MigrationFile> base = ReadMigrationFile(parts_.first_snapshot);
  if (!base.ok()) return deployment_.Fail("snapshot", base.status().message());
  v1::AdminRequest request;
  request.mutable_snapshot()->set_incremental(true);
  request.mutable_snapshot()->set_base_id(base->id);
  const std::optional<v1::ClientResponse> answer = terminals_.Admin(Side::kSource, request);
  if (!answer.has_value() || answer->error().code() != 0) return answer.has_value();
  const absl::StatusOr<MigrationFile> delta = ReadMigrationFile(answer->admin().snapshot().data());
  if (!delta.ok()) return deployment_.Fail("delta", delta.status().message());
  Clue clue;
  const std::string difference =
      Difference(Applied(Applied(LedgerGraph(), *base, base->to), *delta, delta->to), graph, &clue);
  return difference.empty() ||
         deployment_.Fail(Violation{
             "delta", "a snapshot with its delta differs from the ledger: " + difference, clue});
}

}  // namespace

bool EndMigration(LiveParts& parts, Activity* drill) { return Ending(parts, drill).Run(); }
bool CheckMigration(LiveParts& parts) { return Ending(parts).Check(); }

}  // namespace graphdb::sim
