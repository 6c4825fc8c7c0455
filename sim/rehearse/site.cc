#include "sim/rehearse/site.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"
#include "sim/client/import_file.h"
#include "sim/deployment/server_setup.h"
#include "sim/procedures/drills/membership_answers.h"

namespace graphdb::sim::rehearse {
namespace {

// Zones may leave a node without a vote in the meta group.
bool HasZones(const Layout& layout) {
  return absl::c_any_of(layout.nodes, [](const NodeSettings& node) { return !node.zone.empty(); });
}

void Configure(const Layout& layout, cluster::NodeOptions* node) {
  // Only a node that is added later has itself among its peers.
  const bool added = node->self.value() >= layout.size();
  if (!added) node->peers.resize(layout.size());
  const NodeSettings& given = layout.nodes[added ? 0 : node->self.value()];
  const cluster::NodeOptions server;
  node->standalone = layout.standalone;
  node->max_append_entries = given.max_append_entries;
  node->transfer_bytes_per_second = given.transfer_bytes_per_second;
  node->adjacency_cache_lists = given.adjacency_cache_lists.value_or(server.adjacency_cache_lists);
  node->node_cache_bytes = given.node_cache_bytes.value_or(server.node_cache_bytes);
  node->memory_budget_bytes = given.memory_budget_bytes.value_or(server.memory_budget_bytes);
  node->statement_memory_bytes =
      given.statement_memory_bytes.value_or(server.statement_memory_bytes);
  node->holds.retention = given.hold_retention.value_or(server.holds.retention);
  node->holds.lease = given.hold_lease.value_or(server.holds.lease);
  node->holds.budget_bytes = given.hold_budget_bytes.value_or(server.holds.budget_bytes);
  node->history.retention = given.history_retention.value_or(node->history.retention);
  node->zone = given.zone;
}

}  // namespace

Site::Site(const System& system, const Case& run, RunTrace trace)
    : system_(system),
      run_(run),
      deployment_(run.seed, SetupOf(Side::kSource), SetupOf(Side::kCluster), std::move(trace)) {
  deployment_.world(Side::kCluster)
      .SetReshaping(run.change == Change::kAddNode || run.change == Change::kReplaceNode ||
                    system.cluster.replication_factor < system.cluster.size() ||
                    HasZones(system.cluster));
  if (run.change == Change::kLiveMigration) return;
  // MigrationWatch applies only to a live migration, so its listeners are replaced.
  for (const Side side : kBothSides) {
    deployment_.world(side).SetApplyListener(
        [this, side](ShardId group, LogIndex index, const env::KvBatch& batch) {
          NoteCommits(side, group, index, batch);
        });
  }
}

Deployment::Setup Site::SetupOf(Side side) {
  const Layout& given = layout(side);
  RunOptions options;
  options.seed = StreamSeed(run_.seed, "rehearse.world", static_cast<uint64_t>(side));
  options.nodes = given.size() + (side == Side::kCluster && run_.change == Change::kAddNode);
  options.shards = given.shards;
  options.founder = given.founder + 1;
  options.replication_factor = given.standalone ? 0 : given.replication_factor;
  options.version = shard::kNewestClusterVersion - (run_.change == Change::kUpgrade ? 1 : 0);
  Deployment::Setup setup =
      ServerSetup(side, options, &network_, system_.clock_unix_ms,
                  [&given](cluster::NodeOptions* node) { Configure(given, node); });
  setup.factory = [this, side, nodes = setup.factory](const ProgramOptions& program,
                                                      env::Env& env) {
    if (side == Side::kCluster && restore_) return MakeRestoreProgram(&*restore_, env);
    std::unique_ptr<Program> node = nodes(program, env);
    node->cluster_node()->SetStatementListener(std::bind_front(&Executions::Add, &executions_));
    return node;
  };
  return setup;
}

void Site::NoteCommits(Side side, ShardId group, LogIndex index, const env::KvBatch& batch) {
  LogIndex& applied = applied_[{side, group}];
  if (group == kMetaGroup || index <= applied) return;
  applied = index;
  std::vector<RetryWatch::Commit> commits;
  deployment_.Check(side, RetryWatch().OnBatch(group, v1::LIVE_NONE, batch, &commits));
  for (const auto& [session, sequence, record] : commits) {
    const LiveHistory::Commit commit{side == Side::kCluster, Timestamp(record.commit_ts()), {}};
    deployment_.Check(side, history_.OnCommit(session, sequence, commit, record.result()));
  }
}

void Site::NoteStep(const std::string& text) {
  timeline_.push_back({.kind = Entry::Kind::kStep, .at = elapsed(), .text = text});
  deployment_.SayStep(text);
}

void Site::Apply(Side side, NodeId node, FaultKind kind, Duration amount) {
  FaultAction action;
  action.kind = kind;
  action.target.node = node;
  action.amount = amount;
  deployment_.world(side).Apply(action);
}

bool Site::Start(Side side) {
  for (uint32_t n = 0; n < layout(side).size(); ++n) Apply(side, NodeId(n), FaultKind::kRestart);
  return deployment_.Poll(absl::StrCat(SideName(side), " to form"),
                          [&] { return deployment_.observer(side).versions().Switched(); }) &&
         AwaitHealthy(side) && (layout(side).standalone || AwaitPlacement());
}

std::optional<v1::AdminResponse> Site::Require(Side side, const v1::AdminRequest& request) {
  std::optional<v1::AdminResponse> answer;
  const auto ask = [&] { return (answer = terminals_.Require(side, request)).has_value(); };
  return Repeat("the answer to an admin request", ask) ? answer : std::nullopt;
}

std::optional<v1::MembershipState> Site::Members() {
  v1::AdminRequest request;
  request.mutable_membership()->set_list(true);
  const std::optional<v1::AdminResponse> answer = Require(Side::kCluster, request);
  return answer ? std::optional(answer->membership()) : std::nullopt;
}

bool Site::AwaitHealthy(Side side) {
  return terminals_.first().AwaitHealthy(layout(side).size(), {.side = side});
}

bool Site::AwaitPlacement() {
  return Repeat("all nodes to join and all replicas to be in place", [&] {
    const std::optional<v1::MembershipState> state = Members();
    return state && IsSettled(*state);
  });
}

bool Site::Import(Side side, const std::string& file) {
  return ImportFile(deployment_, terminals_.first(), terminals_.CallTo(side), file);
}

bool Site::Restore(std::string file, bool incremental) {
  const NodeId founder(system_.cluster.founder);
  restore_.emplace().file = std::move(file);
  restore_->incremental = incremental;
  Apply(Side::kCluster, founder, FaultKind::kRestart);
  if (!deployment_.Until("the restore to end", [&] { return restore_->result.has_value(); })) {
    return false;
  }
  Apply(Side::kCluster, founder, FaultKind::kCrash);
  const absl::Status status = restore_->result->status();
  restore_.reset();
  return status.ok() || deployment_.Fail(Violation{
                            "restore", absl::StrCat("a valid file was refused: ", status.message()),
                            WithValues("OK", status.ToString())});
}

}  // namespace graphdb::sim::rehearse
