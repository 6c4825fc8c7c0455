#include "core/cluster/admin/stats.h"

#include <algorithm>
#include <bit>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/threshold.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/scan_turns.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/live/follower_reads.h"
#include "core/cluster/replica/replica_scan.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

// After this long, a failed scan of a shard's leader is not started again.
constexpr Duration kScansBegunFor = Duration::Seconds(30);
constexpr int kLeaderAsksMax = 20;
// The client is told that a leader is silent while it still waits.
constexpr int kLeaderSilencesMax = 3;

constexpr Threshold kScansPerNode{"scans-per-node", 2};  // admin.scans_per_node_max

// What the scans of one command share.
struct ScanRun {
  // Damage matters more than an earlier failure.
  void Fail(const absl::Status& status) {
    if (failure.ok() || (absl::IsDataLoss(status) && !absl::IsDataLoss(failure))) failure = status;
  }

  const control::JobRef job;
  const ScanScope scope;
  ScanTurns turns{kScansPerNode()};
  // Nodes that were waited for in vain and are not asked again, with the reason.
  std::map<NodeId, absl::Status> given_up = {};
  absl::Status failure = {};  // it ends all scans
};
using ScanRunRef = std::shared_ptr<ScanRun>;

// Runs the tasks at the same time. The results are in their order.
template <typename T>
Task<std::vector<T>> AwaitScans(std::vector<Task<T>> tasks) {
  std::vector<Completion<T>> ends(tasks.size());
  for (size_t i = 0; i < tasks.size(); ++i) {
    Spawn(std::move(tasks[i]),
          [end = ends[i]](T result) mutable { end.Resolve(std::move(result)); });
  }
  std::vector<T> results;
  for (Completion<T>& end : ends) {
    T result = co_await end;
    results.push_back(std::move(result));
  }
  co_return results;
}

// Tells the node that its scan is still awaited. Fails if the node or the client has gone.
Task<absl::Status> CheckScanAlive(control::JobRef job, NodeId node, Timestamp ts) {
  const absl::Status wanted = co_await job->WaitForCaller();
  if (!wanted.ok()) co_return absl::CancelledError(wanted.message());
  v1::NodeRequest request;
  request.mutable_status()->set_awaits_scans_at(ts.value());
  const control::NodeAnswer alive =
      co_await job->context.AskNode(node, std::move(request), kSilentFor);
  if (!alive.ok()) co_return absl::DeadlineExceededError("the node does not answer");
  co_return absl::OkStatus();
}

void SendScan(const control::JobRef& job, NodeId node, const v1::ReplicaScanRequest& scan,
              Completion<control::NodeAnswer> answered) {
  v1::NodeRequest request;
  *request.mutable_scan() = scan;
  Spawn(job->context.AskNode(node, std::move(request), Router::kAskNodeForMax),
        [answered](control::NodeAnswer answer) mutable {
          if (!answered.resolved()) answered.Resolve(std::move(answer));
        });
}

// The request or its answer may be lost although the node stays alive, so the request is repeated
// at doubling intervals.
Task<void> WatchScan(ScanRunRef run, NodeId node, v1::ReplicaScanRequest scan,
                     Completion<control::NodeAnswer> answered) {
  const control::JobRef& job = run->job;
  const Timestamp ts(scan.timestamp());
  for (uint64_t check = 0; !answered.resolved(); ++check) {
    absl::Status status = absl::CancelledError("another scan has failed");
    if (run->failure.ok()) status = co_await CheckScanAlive(job, node, ts);
    if (answered.resolved()) break;
    if (!status.ok()) {
      answered.Resolve(status);
      break;
    }
    if (check > 1 && std::has_single_bit(check)) SendScan(job, node, scan, answered);
    co_await job->context.router.Sleep(kSilentFor / 2);
  }
}

// kDeadlineExceeded as soon as the node is silent, kCancelled as soon as the client has gone or the
// run has failed. The caller has a turn at the node.
Task<control::NodeAnswer> AskForScan(ScanRunRef run, NodeId node, v1::ReplicaScanRequest scan) {
  if (!run->failure.ok()) co_return absl::CancelledError("another scan has failed");
  Completion<control::NodeAnswer> answered;
  SendScan(run->job, node, scan, answered);
  Spawn(WatchScan(run, node, std::move(scan), answered));
  co_return co_await answered;
}

// kNoNode if no node claims the shard. A leader whose heartbeats do not reach this node is still
// known to itself.
Task<NodeId> LeaderOf(const control::Context& context, ShardId shard) {
  if (const NodeId known = context.host.LeaderOf(shard); known != kNoNode) co_return known;
  v1::NodeRequest request;
  request.mutable_status();
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, control::kAskNodeFor);
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const control::NodeAnswer answer = co_await answers[i];
    if (!answer.ok()) continue;
    const auto& led = answer->status().shards_led();
    if (std::find(led.begin(), led.end(), shard.value()) != led.end()) co_return NodeId(i);
  }
  co_return kNoNode;
}

// Unset if the shard has no counts for the timestamp.
Task<std::optional<v1::ShardStats>> MaintainedCounts(const control::Context& context, ShardId shard,
                                                     Timestamp ts) {
  if (!context.router.features().indexes) co_return std::nullopt;
  v1::ShardRequest request;
  request.mutable_read()->set_read_ts(ts.value());
  request.mutable_read()->add_counts();
  request.mutable_read()->add_counts()->set_relationships(true);
  const absl::StatusOr<v1::ShardResponse> answer =
      co_await context.router.Send(shard, std::move(request));
  const GroupHost* const group = context.host.Group(shard);
  const NodeId leader = context.host.LeaderOf(shard);
  if (!answer.ok() || answer->read().counts_size() != 2 || leader == kNoNode)
    co_return std::nullopt;
  v1::ShardStats stats;
  stats.set_shard(shard.value());
  stats.set_node(context.NodeName(leader));
  stats.set_nodes(answer->read().counts(0));
  stats.set_edges(answer->read().counts(1));
  if (group != nullptr) stats.set_applied_index(group->applied().index.value());
  co_return stats;
}

// Follows changes of the leader.
Task<absl::StatusOr<v1::ShardStats>> ScanLeader(ScanRunRef run, v1::ReplicaScanRequest scan) {
  const control::Context& context = run->job->context;
  const ShardId shard(static_cast<uint16_t>(scan.shard()));
  if (run->scope.counts_only && !scan.copied()) {
    const auto counted = co_await MaintainedCounts(context, shard, Timestamp(scan.timestamp()));
    if (counted.has_value()) co_return *counted;
  }
  absl::Status error = absl::UnavailableError("no leader");
  Instant end = context.env.clock.Monotonic() + kScansBegunFor;
  int silences = 0;
  for (int ask = 0; ask < kLeaderAsksMax && context.env.clock.Monotonic() < end; ++ask) {
    const NodeId node = co_await LeaderOf(context, shard);
    if (node != kNoNode) {
      const Instant queued = context.env.clock.Monotonic();
      co_await run->turns.Take(node);
      end = end + (context.env.clock.Monotonic() - queued);
      const control::NodeAnswer answer = co_await AskForScan(run, node, scan);
      run->turns.GiveBack(node);
      if (answer.ok()) co_return answer->scan();
      error = answer.status();
      if (absl::IsDataLoss(error)) co_return error;
      if (absl::IsCancelled(error)) break;
      if (absl::IsDeadlineExceeded(error) && ++silences == kLeaderSilencesMax) break;
    }
    co_await context.router.Sleep(Duration::Milliseconds(100));
  }
  co_return absl::UnavailableError(absl::StrCat("shard ", shard.value(), ": ", error.message()));
}

Task<control::NodeAnswer> AskFollower(ScanRunRef run, NodeId node, v1::ReplicaScanRequest scan) {
  const control::Context& context = run->job->context;
  std::map<NodeId, absl::Status>* const given_up = &run->given_up;
  const auto known = given_up->find(node);
  if (known != given_up->end()) co_return known->second;
  const Instant asked = context.env.clock.Monotonic();
  control::NodeAnswer answer = co_await AskForScan(run, node, scan);
  if (absl::IsDeadlineExceeded(answer.status())) {
    // The router now tries to reach the silent node through another one.
    v1::NodeRequest alive;
    alive.mutable_status();
    const control::NodeAnswer status =
        co_await context.AskNode(node, std::move(alive), control::kAskNodeFor);
    if (status.ok()) answer = co_await AskForScan(run, node, std::move(scan));
  }
  const bool in_vain = !answer.ok() && context.env.clock.Monotonic() - asked >= kSilentFor;
  if (absl::IsDeadlineExceeded(answer.status())) {
    given_up->emplace(node, answer.status());
  } else if (in_vain) {
    given_up->emplace(node, absl::UnavailableError("not asked: another shard waited in vain"));
  }
  co_return answer;
}

Task<control::NodeAnswer> ScanFollower(ScanRunRef run, NodeId node, v1::ReplicaScanRequest scan) {
  co_await run->turns.Take(node);
  control::NodeAnswer answer = co_await AskFollower(run, node, std::move(scan));
  if (absl::IsDataLoss(answer.status())) run->Fail(answer.status());
  run->turns.GiveBack(node);
  co_return answer;
}

std::vector<NodeId> HoldersOf(const control::Context& context, uint32_t shard) {
  const v1::MetaStateView& meta = context.host.Meta();
  if (!shard::HasTopology(meta)) return AllPeers(context.options);
  const auto& nodes = meta.topology().shards(static_cast<int>(shard)).nodes();
  std::vector<NodeId> holders(nodes.begin(), nodes.end());
  std::sort(holders.begin(), holders.end());
  return holders;
}

// Compares the other replicas of the shard with its leader's. They have to apply what it had.
Task<bool> ScanFollowers(ScanRunRef run, v1::ReplicaScanRequest scan, v1::ShardStats leader,
                         v1::Stats* stats) {
  const control::Context& context = run->job->context;
  scan.set_applied(leader.applied_index());
  std::vector<std::string> names;
  std::vector<Task<control::NodeAnswer>> scans;
  for (const NodeId node : HoldersOf(context, scan.shard())) {
    if (context.NodeName(node) == leader.node()) continue;
    names.push_back(context.NodeName(node));
    scans.push_back(ScanFollower(run, node, scan));
  }
  const std::vector<control::NodeAnswer> answers = co_await AwaitScans(std::move(scans));
  bool equal = true;
  for (size_t i = 0; i < answers.size(); ++i) {
    const control::NodeAnswer& answer = answers[i];
    equal = equal && answer.ok() && SameContent(answer->scan(), leader);
    if (answer.ok()) {
      *stats->add_shards() = answer->scan();
      continue;
    }
    v1::SkippedReplica* skipped = stats->add_skipped();
    skipped->set_shard(leader.shard());
    skipped->set_node(names[i]);
    skipped->set_reason(std::string(answer.status().message()));
  }
  co_return equal;
}

// The result counts only if the run has not failed.
Task<v1::Stats> ScanShard(ScanRunRef run, v1::ReplicaScanRequest scan) {
  v1::Stats stats;
  absl::StatusOr<v1::ShardStats> leader = co_await ScanLeader(run, scan);
  if (leader.ok() && run->scope.structure && leader->in_ends().empty()) {
    leader = absl::FailedPreconditionError(
        absl::StrCat(leader->node(), " runs an older version that cannot check relationships; ",
                     "upgrade every node first"));
  }
  if (!leader.ok()) {
    run->Fail(leader.status());
    co_return stats;
  }
  stats.set_nodes(leader->nodes());
  stats.set_edges(leader->edges());
  *stats.add_shards() = *leader;
  stats.mutable_shards(0)->set_leader(true);
  if (run->scope.all_replicas) {
    const bool equal = co_await ScanFollowers(run, std::move(scan), *leader, &stats);
    stats.set_replicas_equal(equal);
  }
  co_return stats;
}

// Once for each node, however many of its replicas had no counts that confirm their scan.
Task<absl::Status> VerifyUncounted(control::JobRef job, const v1::Stats& stats) {
  const auto& peers = job->context.options.peers;
  control::PendingVerifications pending;
  for (const v1::ShardStats& replica : stats.shards()) {
    if (!replica.uncounted() && !replica.has_miscount()) continue;
    for (uint32_t node = 0; node < peers.size(); ++node) {
      if (peers[node].removed || peers[node].name != replica.node()) continue;
      control::AddVerification(NodeId(node), ShardId(static_cast<uint16_t>(replica.shard())),
                               &pending);
    }
  }
  while (!pending.empty()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await control::PollVerifications(job->context, &pending));
  }
  co_return absl::OkStatus();
}

// Sums one digest over the leaders.
Hash128 Sum(const v1::Stats& stats, const std::string& (v1::ShardStats::*digest)() const) {
  Hash128 total;
  for (const v1::ShardStats& shard : stats.shards()) {
    Hash128 part;
    if (shard.leader() && ParseHash128((shard.*digest)(), &part)) total.Add(part);
  }
  return total;
}

Task<absl::StatusOr<v1::Stats>> ScanShards(control::JobRef job, ScanScope scope, Timestamp ts,
                                           bool copied) {
  v1::Stats stats;
  stats.set_timestamp(ts.value());
  stats.set_replicas_equal(scope.all_replicas);
  stats.set_cache_hits(job->context.host.Adjacency().hits());
  stats.set_cache_misses(job->context.host.Adjacency().misses());
  const auto run = std::make_shared<ScanRun>(ScanRun{job, scope});
  v1::ReplicaScanRequest scan;
  scan.set_timestamp(ts.value());
  scan.set_structure(scope.structure);
  scan.set_newest(scope.newest);
  scan.set_recount(scope.recount);
  scan.set_copied(copied);
  std::vector<Task<v1::Stats>> scans;
  for (uint16_t shard = 0; shard < job->context.options.num_shards; ++shard) {
    scan.set_shard(shard);
    scans.push_back(ScanShard(run, scan));
  }
  const std::vector<v1::Stats> shards = co_await AwaitScans(std::move(scans));
  if (absl::IsDataLoss(run->failure)) co_return run->failure;
  // A scan that was cancelled for the client's sake says nothing about its replica.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  GRAPHDB_CO_RETURN_IF_ERROR(run->failure);
  for (const v1::Stats& shard : shards) {
    stats.set_nodes(stats.nodes() + shard.nodes());
    stats.set_edges(stats.edges() + shard.edges());
    stats.set_replicas_equal(stats.replicas_equal() && shard.replicas_equal());
    stats.mutable_shards()->MergeFrom(shard.shards());
    stats.mutable_skipped()->MergeFrom(shard.skipped());
  }
  // An import compares the newest versions with the digest in its file.
  if (!scope.newest) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await VerifyUncounted(job, stats));
  }
  if (!scope.counts_only) stats.set_digest(Sum(stats, &v1::ShardStats::digest).ToHex());
  const Hash128 out = Sum(stats, &v1::ShardStats::out_ends);
  stats.set_halves_equal(scope.structure && out == Sum(stats, &v1::ShardStats::in_ends) &&
                         out == Sum(stats, &v1::ShardStats::record_ends));
  co_return stats;
}

}  // namespace

bool SameContent(const v1::ShardStats& a, const v1::ShardStats& b) {
  // A node of the last release reports the first digest only.
  const bool comparable = !a.in_ends().empty() && !b.in_ends().empty();
  return a.digest() == b.digest() &&
         (!comparable || (a.in_ends() == b.in_ends() && a.record_ends() == b.record_ends()));
}

Task<absl::StatusOr<v1::Stats>> ScanReplicas(control::JobRef job, ScanScope scope) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const live::ReadPoint at, co_await live::Present(job->context));
  const std::shared_ptr<control::Hold> hold = control::Hold::ForReader(job->context, at.copied);
  if (!scope.newest) hold->TakeIfSlow(at.ts);
  absl::StatusOr<v1::Stats> stats = co_await ScanShards(job, scope, at.ts, at.copied);
  hold->ReleaseInBackground();
  co_return stats;
}

control::JobResult Stats(control::JobRef job) {
  ScanScope scope;
  scope.all_replicas = job->request.stats().digest();
  scope.structure = job->request.stats().structure();
  scope.counts_only = job->request.stats().counts_only() && !scope.all_replicas && !scope.structure;
  v1::ClientResponse response;
  GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_admin()->mutable_stats(),
                              co_await ScanReplicas(job, scope));
  co_return response;
}

}  // namespace graphdb::cluster::admin
