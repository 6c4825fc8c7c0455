#include "sim/world/cluster_program.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/cluster/node/node.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/entry_load.h"
#include "core/raft/codec.h"
#include "core/raft/group.h"
#include "core/shard/timestamp_oracle.h"
#include "core/txn/leader/shard_leader.h"
#include "proto/shard.pb.h"
#include "sim/env/mixing.h"
#include "sim/world/client_loops.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim {
namespace {

cluster::Tuning TuningOf(const NodeKnobs& knobs) {
  cluster::Tuning tuning;
  tuning.append_bytes_max = knobs.append_bytes_max;
  tuning.inflight_messages_max = knobs.inflight_messages_max;
  tuning.apply_bytes_max = knobs.apply_bytes_max;
  tuning.snapshot_piece_bytes = knobs.snapshot_piece_bytes;
  tuning.install_step_bytes = knobs.install_step_bytes;
  tuning.snapshot_window = knobs.snapshot_window;
  tuning.ingests_snapshots = knobs.ingests_snapshots;
  tuning.sends_runs = knobs.sends_runs;
  tuning.link_probe_bytes = 1000;  // the simulated messages and bandwidths are small
  tuning.read_entries_max = knobs.read_entries_max;
  tuning.read_bytes_max = knobs.read_bytes_max;
  tuning.scan_page_nodes = knobs.scan_page_nodes;
  tuning.read_keys_per_request = knobs.read_keys_per_request;
  tuning.read_ranges_per_request = knobs.read_ranges_per_request;
  tuning.adjacency_list_edges_max = knobs.adjacency_list_edges_max;
  tuning.batch_rows = knobs.batch_rows;
  tuning.yield_rows = knobs.yield_rows;
  tuning.task_rows = knobs.task_rows;
  tuning.image_block_bits = knobs.image_block_bits;
  tuning.image_reads_per_shard = knobs.image_reads_per_shard;
  tuning.rows_per_response = knobs.rows_per_response;
  tuning.commit_attempts_max = knobs.commit_attempts_max;
  tuning.dedupe_retention_periods = knobs.dedupe_retention_periods;
  tuning.session_retention_periods = knobs.session_retention_periods;
  tuning.expired_sessions_max = knobs.expired_sessions_max;
  tuning.version_retention_periods = knobs.version_retention_periods;
  tuning.collect_entries_max = knobs.collect_entries_max;
  tuning.oracle_bound_window = knobs.oracle_bound_window;
  tuning.id_block = knobs.id_block;
  tuning.write_keys_max = knobs.write_keys_max;
  tuning.write_bytes_max = knobs.write_bytes_max;
  tuning.read_keys_max = knobs.read_keys_max;
  tuning.read_ranges_max = knobs.read_ranges_max;
  tuning.commit_bytes_max = knobs.commit_bytes_max;
  tuning.piece_keys = knobs.piece_keys;
  tuning.piece_bytes = knobs.piece_bytes;
  tuning.one_shard_keys = knobs.one_shard_keys;
  tuning.shard_queue_max = knobs.shard_queue_max;
  tuning.oracle_queue_max = knobs.oracle_queue_max;
  tuning.commit_ts_attempts_max = knobs.commit_ts_attempts_max;
  tuning.count_step_entries = knobs.count_step_entries;
  tuning.plans_kept = knobs.plans_kept;
  tuning.build_step_entries = std::min(tuning.build_step_entries, knobs.count_step_entries);
  tuning.shard_pages = {knobs.edge_entries_per_look, knobs.records_dropped_max,
                        std::min(tuning.shard_pages.range_entries, knobs.edge_entries_per_look)};
  tuning.follower_apply_ms = knobs.follower_apply_ms;
  tuning.log_pace_us = knobs.log_pace_us;
  tuning.verdict_sample = knobs.verdict_sample;
  tuning.inline_read_steps = knobs.inline_read_steps;
  tuning.inline_expression_work = knobs.inline_expression_work;
  tuning.result_backlog_bytes = knobs.result_backlog_bytes;
  return tuning;
}

cluster::NodeOptions OptionsOf(const ProgramOptions& options, uint32_t snapshot_page_entries) {
  cluster::NodeOptions node;
  node.bolt_address = NodeName(options.self) + ":7687";
  node.answer_question = [self = options.self](const std::string& question, auto done) {
    done(NodeName(self) + ": " + question);
  };
  node.program = "graphdb-sim";
  if (snapshot_page_entries != 0) node.snapshot_page_entries = snapshot_page_entries;
  node.self = options.self;
  node.memory_budget_bytes = options.knobs.memory_budget_bytes;
  for (uint32_t n = 0; n < options.nodes; ++n) {
    const std::string name = absl::StrCat("node", n + 1);
    const std::string host = (options.moved_nodes >> n & 1) != 0 ? name + "-copy" : name;
    node.peers.push_back({name, host + ":9001", host + ":9000"});
  }
  node.bootstrap = options.self == options.founder;
  node.num_shards = static_cast<uint16_t>(options.shards);
  if (options.mistake == Mistake::kPeers) node.peers[0].raft_address = "node0:9001";
  if (options.mistake == Mistake::kShards) node.num_shards += 1;
  if (options.mistake == Mistake::kBootstrap) node.bootstrap = true;
  node.newest_version = options.version;
  node.replication_factor = options.replication_factor;
  node.min_free_bytes = kMinFreeBytes;
  node.transfer_bytes_per_second = options.knobs.transfer_bytes_per_second;
  node.log_segment_bytes = options.knobs.log_segment_bytes;
  node.log_bytes_max = options.knobs.log_bytes_max;
  node.log_entries_kept = options.knobs.log_entries_kept;
  node.max_append_entries = options.knobs.append_entries_max;
  node.adjacency_cache_lists = options.knobs.adjacency_cache_lists;
  node.node_cache_bytes = options.knobs.adjacency_cache_lists << 10;
  node.read_cache_bytes = options.knobs.read_cache_bytes;
  node.checks_statements = options.knobs.checks_statements;
  node.txn_life_periods = options.knobs.txn_life_periods;
  node.zone = options.zone;
  node.holds_upgrade = options.holds_upgrade;
  node.holds.budget_bytes = options.knobs.hold_budget_bytes;
  node.history = {.retention = Duration::Seconds(options.knobs.history_seconds),
                  .changes_retention = Duration::Seconds(options.knobs.changes_seconds),
                  .backup_part_bytes = options.knobs.backup_part_bytes,
                  .feed_buffer_bytes = options.knobs.feed_buffer_bytes};
  node.scrub = {.period = Duration::Milliseconds(options.knobs.scrub_ms),
                .bytes_per_second = uint64_t{4} << 20,
                .last_damage = options.last_damage};
  node.tuning = TuningOf(options.knobs);
  return node;
}

uint32_t VotersOf(const raft::Config& config) {
  return config.joint() ? 0 : static_cast<uint32_t>(config.voters.size());
}

uint64_t VotingNodesOf(const raft::Config& config) {
  uint64_t nodes = 0;
  for (const raft::MemberSet* const voters : {&config.voters, &config.outgoing}) {
    for (const auto& [replica, node] : *voters) nodes |= uint64_t{1} << node.value();
  }
  return nodes;
}

bool HasMajority(const raft::MemberSet& members, absl::FunctionRef<bool(NodeId)> with) {
  size_t count = 0;
  for (const auto& [replica, node] : members) count += with(node) ? 1 : 0;
  return members.empty() || count > members.size() / 2;
}

std::vector<NodeId> NodesOf(const raft::MemberSet& members) {
  std::vector<NodeId> nodes;
  for (const auto& [replica, node] : members) nodes.push_back(node);
  std::sort(nodes.begin(), nodes.end());
  return nodes;
}

DecisionView DecisionOf(ShardId group, const raft::Entry& entry) {
  DecisionView decision;
  if (entry.kind == raft::EntryKind::kConfig) {
    const absl::StatusOr<raft::Config> config = raft::DecodeConfig(entry.data);
    if (!config.ok()) return decision;
    decision.voters = VotersView{NodesOf(config->voters), NodesOf(config->outgoing)};
    return decision;
  }
  if (group == kMetaGroup && entry.kind == raft::EntryKind::kNormal) {
    v1::MetaCommand meta;
    if (!meta.ParseFromString(entry.data)) return decision;
    decision.oracle_bound = Timestamp(meta.raise_bounds().oracle_bound());
    decision.founded_bound = Timestamp(meta.found().oracle_bound());
    if (meta.has_raise_allocators()) {
      decision.founded_bound = Timestamp(meta.raise_allocators().timestamp() + 1);
    }
    decision.version = meta.cluster_version().version();
    if (meta.found().has_indexes())
      decision.version = shard::VersionWith(&shard::Features::indexes);
    if (meta.found().has_topology())
      decision.version = shard::VersionWith(&shard::Features::membership);
    decision.version = std::max(decision.version, meta.found().cluster_version());
    decision.founds = meta.has_found();
    for (const v1::MetaMember& member : meta.found().members()) {
      decision.member = NodeId(member.node());
    }
    if (meta.has_put_member()) decision.member = NodeId(meta.put_member().member().node());
    return decision;
  }
  v1::ShardCommand command;
  const bool of_shard = group != kMetaGroup && entry.kind == raft::EntryKind::kNormal;
  if (!of_shard || !command.ParseFromString(entry.data)) return decision;
  const auto keep = [&decision](const v1::TxnId& txn, v1::TxnPart* part) {
    decision.txn = Timestamp(txn.start_ts());
    decision.session = txn.session();
    decision.sequence = txn.sequence();
    if (part != nullptr) decision.part = std::make_shared<v1::TxnPart>(std::move(*part));
  };
  if (command.has_commit()) {
    decision = {true, Timestamp(command.commit().commit_ts())};
    keep(command.commit().txn(), command.mutable_commit()->mutable_part());
  } else if (command.has_prepare()) {
    keep(command.prepare().txn(), command.mutable_prepare()->mutable_part());
    decision.piece = command.prepare().piece();
    decision.pieces = command.prepare().pieces();
  } else if (command.has_decide()) {
    decision.commit_ts = Timestamp(command.decide().commit_ts());
    keep(command.decide().txn(), nullptr);
  } else if (command.has_cluster_version()) {
    decision.version = command.cluster_version().version();
  } else if (command.has_resolve() && command.resolve().state() != v1::TXN_RESOLVED) {
    decision.resolves = Timestamp(command.resolve().start_ts());
    if (command.resolve().state() == v1::TXN_COMMITTED) {
      decision.commit_ts = Timestamp(command.resolve().commit_ts());
    }
  }
  return decision;
}

// A client that has supposedly gone still hears the answer, so the oracles check that it is true.
std::optional<size_t> UnsteadyReader() {
  const auto fires = [] { return GRAPHDB_BUGGIFY("client.seems_gone"); };
  if (const bool first = fires(); first && fires()) return std::nullopt;  // rarer than one firing
  return GRAPHDB_BUGGIFY("client.reads_slowly") ? SIZE_MAX : 0;
}

class ClusterProgram final : public Program, public RaftReplicas {
 public:
  ClusterProgram(cluster::NodeOptions options, env::Env& env)
      : clock_(env.clock), node_(std::move(options), env), clients_(node_, env) {}

  absl::Status Start() override { return node_.Start(); }

  void HandleClient(v1::ClientRequest request, Reply reply) override {
    cluster::Backlog backlog = nullptr;
    // A request that is asked very often, like a commit in many pieces, would never succeed.
    constexpr uint32_t kUnsteadyAttemptsMax = 8;
    if (!request.has_admin() && request.attempt() < kUnsteadyAttemptsMax) backlog = UnsteadyReader;
    HandleStream(std::move(request), std::move(reply), std::move(backlog));
  }

  void HandleStream(v1::ClientRequest request, Reply reply, Backlog backlog) override {
    clients_.Handle(std::move(request), std::move(reply), std::move(backlog));
  }

  std::string AppliedRecordKey(ShardId group) const override {
    return cluster::AppliedRecordKey(group);
  }
  std::string LoadingRecordKey(ShardId group) const override {
    return cluster::LoadingRecordKey(group);
  }

  StoreId MemberStore() const override { return node_.member_store(); }

  cluster::Node* cluster_node() override { return &node_; }
  int64_t WallUnixMilliseconds() const override { return clock_.WallUnixMilliseconds(); }

  ServerView Server() const override {
    return {node_.ready(), node_.has_users(), node_.serves_everybody(), node_.work()};
  }
  std::optional<std::string> PasswordHash(const std::string& user) const override {
    return node_.PasswordHash(user);
  }
  void HandLeadership(ShardId group, NodeId to) override { node_.HandLeadership(group, to); }

  void Drain(Duration limit, absl::AnyInvocable<void()> done) override {
    node_.Drain(limit, [this, end = clock_.Monotonic() + limit, done = std::move(done)]() mutable {
      GRAPHDB_CHECK(clock_.Monotonic() >= end || node_.work().running == 0)
          << "a drain has ended early while requests run";
      done();
    });
  }

  void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)> visit) const override {
    node_.VisitGroups([&](const cluster::GroupView& group) { Show(group, visit); });
  }

  void VisitNews(absl::FunctionRef<void(const ReplicaView&)> visit) override {
    node_.VisitStepped([&](const cluster::GroupView& group) { Show(group, visit); });
  }

  void VisitRaft(absl::FunctionRef<void(ShardId, const raft::Group&)> visit) const override {
    node_.VisitGroups([&](const cluster::GroupView& group) { visit(group.group, *group.raft); });
  }

 private:
  static void Show(const cluster::GroupView& group,
                   absl::FunctionRef<void(const ReplicaView&)> visit) {
    const raft::EntryLog& log = group.raft->log();
    const auto entry = [&log](LogIndex index) {
      const raft::Entry& e = log.At(index);
      return LogEntryView{e.term, Mix(HashBytes(e.data), static_cast<uint64_t>(e.kind))};
    };
    const auto term_at = [&log](LogIndex index) { return log.At(index).term; };
    const auto decision = [&log, &group](LogIndex index) {
      const raft::Entry& at = log.At(index);
      DecisionView view = DecisionOf(group.group, at);
      if (at.kind == raft::EntryKind::kNormal) view.command = at.data;
      return view;
    };
    const raft::Config& config = group.raft->config();
    const auto quorum = [&config](absl::FunctionRef<bool(NodeId)> with) {
      return HasMajority(config.voters, with) && HasMajority(config.outgoing, with);
    };
    ReplicaView view{.group = group.group,
                     .is_leader = group.raft->is_leader(),
                     .term = group.raft->term(),
                     .first = log.first_index(),
                     .last = log.last_index(),
                     .commit = group.raft->commit(),
                     .applied = group.applied,
                     .voters = VotersOf(config),
                     .replica = group.raft->options().self,
                     .campaigns = group.raft->role() == raft::Role::kCandidate ||
                                  group.raft->role() == raft::Role::kPreCandidate,
                     .durable = group.raft->durable(),
                     .config_epoch = config.epoch,
                     .quorum = quorum,
                     .entry = entry,
                     .term_at = term_at,
                     .decision = decision,
                     .knows_leader = group.raft->leader() != kNoReplica,
                     .hands_over = group.raft->transferring(),
                     .vote = group.raft->vote(),
                     .last_term = log.last_term(),
                     .reads_asked = group.raft->reads().asked(),
                     .reads_waiting = group.raft->reads().size(),
                     .reads_index = group.raft->reads().confirmed(),
                     .unanswered = group.unanswered,
                     .generation = group.generation,
                     .is_voter = config.IsVoter(group.raft->options().self),
                     .voting_nodes = VotingNodesOf(config)};
    const raft::ReadQueue::Witnessed& witnessed = group.raft->reads().witnessed();
    view.witnessed = {witnessed.count, config.NodeOf(witnessed.witness.replica),
                      witnessed.witness.term, witnessed.index};
    if (group.serving != nullptr) {
      view.newest_read = group.serving->newest_read();
      view.commit_floor = group.serving->commit_floor();
    }
    if (group.oracle != nullptr && group.oracle->leading()) {
      view.issues = true;
      view.issued = group.oracle->issued();
      view.last_round = group.oracle->last_round();
      view.confirmed_round = group.oracle->confirmed_round();
      view.released_after = group.oracle->released_after();
      view.released = group.oracle->released();
      view.released_witnessed = group.oracle->released_witnessed();
    }
    visit(view);
  }

  env::Clock& clock_;
  cluster::Node node_;
  ClientLoops clients_;
};

}  // namespace

ProgramFactory ClusterProgramFactory(uint32_t snapshot_page_entries) {
  return [snapshot_page_entries](const ProgramOptions& options,
                                 env::Env& env) -> std::unique_ptr<Program> {
    return std::make_unique<ClusterProgram>(OptionsOf(options, snapshot_page_entries), env);
  };
}

ProgramFactory EditedClusterProgramFactory(ConfigEdit edit) {
  return [edit = std::move(edit)](const ProgramOptions& options,
                                  env::Env& env) -> std::unique_ptr<Program> {
    cluster::NodeOptions node = OptionsOf(options, 0);
    edit(&node);
    return std::make_unique<ClusterProgram>(std::move(node), env);
  };
}

}  // namespace graphdb::sim
