// CopyingNode: one node that serves one shard from an engine that can omit keys, and makes each
// kind of copy of it. The graph has 10 nodes and 4 relationships at kCopyAt, and 11 nodes later.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/cluster/admin/admin.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/control/snapshot_source.h"
#include "core/cluster/live/backfill.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/copy_answers.h"
#include "core/cluster/replica/damage.h"
#include "core/cluster/replica/replica_scan.h"
#include "core/cluster/replica/snapshot_sender.h"
#include "core/cluster/testing/no_groups.h"
#include "core/cluster/testing/omitting_kv.h"
#include "core/cluster/testing/standing_env_testing.h"
#include "core/shard/change_log.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/records.h"
#include "core/shard/stored_read.h"
#include "core/storage/elements.h"

namespace graphdb::cluster {

inline constexpr ShardId kOnlyShard{0};
inline constexpr Timestamp kCopyAt{50};
inline constexpr uint64_t kLoggedChanges = 5;
inline constexpr char kSender[] = "node1";

inline v1::ShardStateRecord StateWithCounts(bool counted) {
  v1::ShardStateRecord state;
  state.mutable_indexes()->set_journal_from(1);
  state.mutable_indexes()->set_counted(counted);
  state.mutable_changes()->set_next(kLoggedChanges);
  return state;
}

// Node 3 has two versions, node 11 is deleted, and node 12 is created after kCopyAt.
inline void FillShard(const v1::ShardStateRecord& state, env::KvEngine* kv) {
  env::KvBatch batch;
  const auto put_node = [&batch](uint64_t id, uint64_t ts) {
    graph::Node node;
    node.id = ElementId(id);
    storage::PutNode(&batch, node, Timestamp(ts));
  };
  for (uint64_t id = 1; id <= 11; ++id) put_node(id, 10);
  put_node(3, 20);
  storage::PutTombstone(&batch, storage::NodeKey(ElementId(11)), Timestamp(20));
  put_node(12, 60);
  v1::JournalRecord later;
  later.add_deltas()->set_delta(1);
  batch.Put(shard::JournalKey(kOnlyShard, Timestamp(60), ""), shard::EncodeRecord(later));
  for (uint64_t id = 1; id <= 4; ++id) {
    const graph::Relationship r{RelationshipId(id), "R", ElementId(id), ElementId(id + 1), {}};
    storage::PutRelationship(&batch, r, Timestamp(10));
  }
  const shard::CountMap counts = {{{shard::Counted::kNodes, ""}, 11},
                                  {{shard::Counted::kRelationships, ""}, 4}};
  GRAPHDB_CHECK_OK(shard::AddToStoredCounts(*kv, kOnlyShard, counts, &batch));
  v1::ChangeLogState log;
  while (log.next() < kLoggedChanges) shard::AppendChange(kOnlyShard, {}, &log, &batch);
  batch.Put(shard::StateKey(kOnlyShard), shard::EncodeRecord(state));
  PutApplied(&batch, kOnlyShard, AppliedRecord{LogIndex(5), Term(1), {}});
  GRAPHDB_CHECK_OK(kv->Write(kOnlyShard, LogIndex(5), std::move(batch)));
}

// Each method that makes a copy starts it, and `result` is set when it has ended.
class CopyingNode final : public RouterHost, private StandingEnv {
 public:
  explicit CopyingNode(const v1::ShardStateRecord& state = StateWithCounts(true)) {
    FillShard(state, &kv);
  }

  NodeId LeaderOf(ShardId) const override { return NodeId(0); }
  const shard::ShardMap& Map() const override { return map_; }
  bool Hears(NodeId) const override { return false; }
  void ServeLocally(ShardId group, std::string body,
                    absl::AnyInvocable<void(RpcResponse)> reply) override {
    auto answer = [reply = std::move(reply)](const auto& message) mutable {
      reply({.body = message.SerializeAsString()});
    };
    if (group == kNodeGroup) {
      v1::NodeRequest request;
      GRAPHDB_CHECK(request.ParseFromString(body));
      if (!answers_jobs) return;
      return admin_.Serve(std::move(request), std::move(answer));
    }
    v1::ShardRequest request;
    GRAPHDB_CHECK(request.ParseFromString(body));
    WithCopyChecks(options_, ports_, host_, request, std::move(answer))(Respond(request));
  }

  void Wait(int seconds = 5) { timers_.RunFor(Duration::Seconds(seconds)); }
  const std::vector<absl::Status>& halts() const { return process_.halts; }

  // The source of snapshot files, exports and the full snapshots of a backup.
  void Snapshot() { Start(ReadSnapshot()); }
  // As `diff`, `migrate verify` and `migrate postflight` read one side.
  void Scan(bool relationships) { Start(ScanPages(relationships)); }
  void Backfill(v1::LiveProgress from = {}) { Start(CopyPages(std::move(from))); }
  // As `stats` and `shard validate` read one replica.
  void ScanReplica(bool recount = false) { Start(RunReplicaScan(recount)); }
  absl::Status TakeContradiction() { return host_.TakeContradiction(); }

  // Acknowledges every piece. `result` is OK once the last one has been sent, or the error.
  void Transfer() {
    SnapshotTransfer transfer;
    transfer.from_name = kSender;
    transfer.to = NodeId(1);
    transfer.piece_bytes = 200;
    const storage::SlotSet slots({{Slot(0), Slot(kSlotCount - 1)}});
    sender_ = std::make_unique<SnapshotSender>(
        ports_, link_, std::move(transfer), kv.Snapshot(), storage::OwnedRanges(kOnlyShard, slots),
        [this](const absl::Status& ended) { result = ended; });
    sender_->Start();
    ReceivePieces();
  }
  void ReceivePieces() {
    while (!network_.sent.empty()) {
      for (const std::string& bytes : std::exchange(network_.sent, {})) {
        v1::PeerMessage message;
        GRAPHDB_CHECK(message.ParseFromString(bytes));
        const v1::SnapshotPiece& piece = message.snapshot_piece();
        if (piece.last()) result = absl::OkStatus();
        if (!piece.last() && piece.data().empty()) ++keep_alives;
        v1::SnapshotAck ack;
        ack.set_offset(piece.offset() + piece.data().size());
        sender_->OnAck(ack);
      }
    }
  }

  // Unset if the node has sent no answer.
  std::optional<v1::ShardResponse> Ask(const v1::ShardRequest& request) {
    std::optional<v1::ShardResponse> sent;
    WithCopyChecks(options_, ports_, host_, request, [&sent](v1::ShardResponse response) {
      sent = std::move(response);
    })(Respond(request));
    return sent;
  }

  const control::Context& context() const { return admin_.context(); }

  OmittingKv kv;
  bool answers_jobs = true;
  std::optional<absl::Status> result;
  uint64_t copied = 0;
  bool uncounted = false;
  v1::Miscount miscount;
  int keep_alives = 0;

 private:
  static NodeOptions TwoPeers() {
    NodeOptions options;
    options.peers = {{kSender, "", ""}, {"node2", "", ""}};
    options.self = NodeId(0);
    options.num_shards = 1;
    options.snapshot_page_entries = 3;
    options.tuning.count_step_entries = 3;
    options.live.page_keys = 3;
    return options;
  }

  v1::ShardResponse Respond(const v1::ShardRequest& request) const {
    v1::ShardResponse response;
    response.set_status(v1::SHARD_OK);
    if (request.has_control()) response.mutable_control();
    if (request.has_changes()) {
      const auto read = request.changes().packed() ? shard::ReadPackedChanges : shard::ReadChanges;
      const absl::StatusOr<v1::ChangePage> page = read(kOnlyShard, kv, request.changes(), {9, 999});
      if (page.ok()) *response.mutable_changes() = *page;
      if (response.changes().records().empty() && response.changes().packed().empty()) {
        response.set_status(v1::SHARD_BUSY);
      }
    }
    if (!request.has_read()) return response;
    shard::StoredRead read;
    read.plain_scan = request.read().plain_scan();
    read.counts.assign(request.read().counts().begin(), request.read().counts().end());
    for (const v1::ReadRange& range : request.read().ranges()) {
      read.ranges.push_back({range.range().begin(), range.range().end()});
      read.limits.push_back(range.limit());
      read.packed = range.packed();
    }
    shard::ReadOptions options;
    options.entries_max = 100;
    options.bytes_max = 1 << 20;
    *response.mutable_read() =
        shard::ReadStored(kv, read, Timestamp(request.read().read_ts()), options).value();
    return response;
  }

  void Start(Task<absl::Status> copy) {
    Spawn(std::move(copy), [this](const absl::Status& status) { result = status; });
    Wait();
  }

  Task<absl::Status> ReadSnapshot() {
    control::SnapshotSource source(context(), map_, kCopyAt);
    const control::SnapshotSource::Visit count = [this](const snapshot::SnapshotRecord&) {
      ++copied;
      return absl::OkStatus();
    };
    while (!source.done()) GRAPHDB_CO_RETURN_IF_ERROR(co_await source.Next(count));
    co_return absl::OkStatus();
  }

  Task<absl::Status> ScanPages(bool relationships) {
    v1::ClientRequest request;
    v1::ScanRequest& scan = *request.mutable_admin()->mutable_scan();
    scan.set_timestamp(kCopyAt.value());
    scan.set_relationships(relationships);
    scan.mutable_tally();
    do {
      Completion<v1::ClientResponse> answered;
      admin_.Run(
          request, [answered](v1::ClientResponse one) mutable { answered.Resolve(std::move(one)); },
          nullptr);
      const v1::ClientResponse response = co_await answered;
      GRAPHDB_CO_RETURN_IF_ERROR(absl::Status(
          static_cast<absl::StatusCode>(response.error().code()), response.error().message()));
      const v1::ScanPage& page = response.admin().scan();
      copied += static_cast<uint64_t>(page.elements_size());
      scan.set_cursor(page.next());
      *scan.mutable_tally() = page.tally();
    } while (!scan.cursor().empty());
    co_return absl::OkStatus();
  }

  Task<absl::Status> CopyPages(v1::LiveProgress progress) {
    live::Link link(context());
    progress.set_copy_at(kCopyAt.value());
    const live::StreamEnds ends{&link, {}, 1, live::Side::kCluster, live::Side::kCluster};
    live::Backfill backfill(context(), ends, &progress);
    while (!progress.copy_done()) GRAPHDB_CO_RETURN_IF_ERROR((co_await backfill.Step()).status());
    copied = progress.keys_copied();
    co_return absl::OkStatus();
  }

  Task<absl::Status> RunReplicaScan(bool recount) {
    ReplicaScan scan(options_, ports_, router_, host_, kCopyAt);
    const std::function<bool()> awaited = [] { return true; };
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ShardStats stats,
                                co_await scan.Run(awaited, true, recount));
    miscount = stats.miscount();
    copied = stats.nodes() + stats.edges();
    uncounted = stats.uncounted();
    co_return absl::OkStatus();
  }

  const NodeOptions options_ = TwoPeers();
  const shard::ShardMap map_ = shard::ShardMap::Equal(1);
  Identity identity_;
  NoPeers peers_;
  Timers timers_{&clock_};
  env::Env ports_{clock_, timers_, network_, disk_, kv, random_, events_, process_};
  PeerLink link_{ports_, identity_, peers_};
  Router router_{options_, ports_, link_, *this};
  raft::MemoryHost log_host_;
  raft::NodeLog raft_log_{disk_, process_, events_, log_host_};
  raft::GroupBeats beats_;
  GroupHost host_{options_, ports_, link_, raft_log_, beats_, kOnlyShard, ReplicaId(1)};
  NoGroups groups_;
  BackgroundBudget background_{ports_};
  Admin admin_{{options_, ports_, identity_, router_, groups_, background_}};
  std::unique_ptr<SnapshotSender> sender_;
};

}  // namespace graphdb::cluster
