// Goal: each kind of copy is complete or fails with an error that names the damage (rule K1).
// Method: one node serves one shard from an engine that omits or has lost keys. The graph has
// 10 nodes and 4 relationships at the timestamp of the copies, and 11 nodes afterwards.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/cluster/admin/admin.h"
#include "core/cluster/admin/recount.h"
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
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/stored_read.h"
#include "core/storage/elements.h"

namespace graphdb::cluster {
namespace {

constexpr ShardId kOnlyShard{0};
constexpr Timestamp kCopyAt{50};
constexpr uint64_t kLoggedChanges = 5;
constexpr char kSender[] = "node1";

using storage::Tag;

storage::KeyRange KeysOfNode(uint64_t id) {
  return storage::PrefixRange(storage::NodeKey(ElementId(id)));
}
storage::KeyRange OutEdgesOf(uint64_t id) {
  return storage::EdgeRange(ElementId(id), graph::Direction::kOutgoing);
}

v1::ShardStateRecord StateWithCounts(bool counted) {
  v1::ShardStateRecord state;
  state.mutable_indexes()->set_journal_from(1);
  state.mutable_indexes()->set_counted(counted);
  state.mutable_changes()->set_next(kLoggedChanges);
  return state;
}

// Node 3 has two versions, node 11 is deleted, and node 12 is created after kCopyAt.
void FillShard(const v1::ShardStateRecord& state, env::KvEngine* kv) {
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

testing::AssertionResult NamesDamage(const absl::Status& status, absl::string_view finding) {
  if (absl::IsDataLoss(status) && absl::StrContains(status.message(), finding) &&
      absl::StrContains(status.message(), "`graphdb-cli node rebuild node1`")) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << status;
}

absl::Status BadFile() { return absl::DataLossError("000012.sst has a wrong checksum"); }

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
    const control::SnapshotSource::Visit count = [this](const ElementVersion&) {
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
  Admin admin_{options_, ports_, identity_, router_, groups_};
  std::unique_ptr<SnapshotSender> sender_;
};

struct KindOfCopy {
  const char* name;
  void (*start)(CopyingNode& node);
  uint64_t complete;  // what it copies of the intact graph
};

constexpr KindOfCopy kPagedCopies[] = {
    {"snapshot", [](CopyingNode& node) { node.Snapshot(); }, 14},
    {"scan", [](CopyingNode& node) { node.Scan(/*relationships=*/false); }, 10},
    {"backfill", [](CopyingNode& node) { node.Backfill(); }, 22},
};

// The error of a backfill stops the migration, which takes another code.
absl::Status OutcomeOf(const CopyingNode& node) {
  const absl::Status status = node.result.value_or(absl::UnknownError("it has not ended"));
  return absl::IsOutOfRange(status) ? absl::DataLossError(status.message()) : status;
}

TEST(CopyTotalsTest, ACopyOfAnIntactGraphNeedsNoVerification) {
  for (const KindOfCopy& kind : kPagedCopies) {
    CopyingNode node;
    kind.start(node);
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus()) << kind.name;
    EXPECT_EQ(node.copied, kind.complete) << kind.name;
  }
}

TEST(CopyTotalsTest, ACopyWithoutANodeFails) {
  for (const KindOfCopy& kind : kPagedCopies) {
    for (const bool lost : {false, true}) {
      EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.copy-counts", [&] {
        CopyingNode node;
        node.kv.omitted = KeysOfNode(7);
        if (lost) node.kv.Lose(std::exchange(node.kv.omitted, {}));
        kind.start(node);
        return NamesDamage(OutcomeOf(node),
                           "shard 0 found 9 nodes, but the shard has counted 10") &&
               node.halts().empty();
      })) << kind.name;
    }
  }
}

TEST(CopyTotalsTest, ACopyWithoutARelationshipFails) {
  CopyingNode snapshot;
  CopyingNode scan;
  CopyingNode backfill;
  snapshot.kv.omitted = scan.kv.omitted = backfill.kv.omitted = OutEdgesOf(2);
  snapshot.Snapshot();
  scan.Scan(/*relationships=*/true);
  backfill.Backfill();
  for (const CopyingNode* node : {&snapshot, &scan, &backfill}) {
    EXPECT_TRUE(NamesDamage(OutcomeOf(*node), "3 relationships, but the shard has counted 4"));
  }
  EXPECT_TRUE(absl::IsOutOfRange(backfill.result.value_or(absl::OkStatus())));
}

TEST(CopyTotalsTest, WithoutCountsACopyEndsOnlyAfterTheFilesAreVerified) {
  for (const KindOfCopy& kind : kPagedCopies) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.copy-files", [&] {
      CopyingNode node(StateWithCounts(false));
      kind.start(node);
      node.Wait(100);
      const bool waited = !node.result.has_value() && node.kv.verifications.size() == 1;
      node.kv.EndVerifications(absl::OkStatus());
      node.Wait();
      return waited && OutcomeOf(node).ok() && node.copied == kind.complete;
    })) << kind.name;
  }
}

TEST(CopyTotalsTest, ADamagedFileFailsTheCopyAndStopsTheNode) {
  for (const KindOfCopy& kind : kPagedCopies) {
    CopyingNode node(StateWithCounts(false));
    kind.start(node);
    node.kv.EndVerifications(BadFile());
    node.Wait();
    EXPECT_TRUE(NamesDamage(OutcomeOf(node), "000012.sst")) << kind.name;
    EXPECT_EQ(node.halts().size(), 1u) << kind.name;
  }
}

TEST(CopyTotalsTest, AVerificationThatFailsOrIsNotAnsweredIsNoDamageAndNoSuccess) {
  for (const bool silent : {false, true}) {
    CopyingNode node(StateWithCounts(false));
    node.Snapshot();
    node.answers_jobs = !silent;
    if (!silent) node.kv.EndVerifications(absl::ResourceExhaustedError("too many open files"));
    node.Wait(60);
    EXPECT_TRUE(absl::IsUnavailable(OutcomeOf(node))) << OutcomeOf(node);
    EXPECT_TRUE(node.halts().empty());
  }
}

TEST(CopyTotalsTest, CountsAreNotUsedForATimeThatTheyDoNotDescribe) {
  v1::ShardStateRecord trimmed = StateWithCounts(true);
  trimmed.mutable_indexes()->set_journal_from(kCopyAt.value() + 1);
  v1::ShardStateRecord followed = StateWithCounts(true);
  followed.mutable_live()->set_serves_from(kCopyAt.value() + 1);
  for (const v1::ShardStateRecord& state : {trimmed, followed}) {
    CopyingNode node(state);
    node.Scan(/*relationships=*/false);
    EXPECT_EQ(node.kv.verifications.size(), 1u);
    node.kv.EndVerifications(absl::OkStatus());
    node.Wait();
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  }
}

TEST(CopyTotalsTest, ABackfillThatAnotherDriverBeganVerifiesTheFiles) {
  CopyingNode node;
  v1::LiveProgress progress;
  progress.set_copy_after(shard::AllKeysOf(Tag::kRelationship).begin);
  node.Backfill(progress);
  EXPECT_EQ(node.kv.verifications.size(), 1u);
  node.kv.EndVerifications(absl::OkStatus());
  node.Wait();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
}

TEST(CopyTotalsTest, ABackfillWithoutTheRecordsOfRelationshipsVerifiesTheFiles) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.derived-keys", [] {
    CopyingNode node;
    node.kv.omitted = shard::AllKeysOf(Tag::kRelationship);
    node.Backfill();
    node.kv.EndVerifications(BadFile());
    node.Wait();
    return static_cast<bool>(NamesDamage(OutcomeOf(node), "000012.sst"));
  }));
}

TEST(CopyTotalsTest, AVerificationThatIsUnderWayDoesNotCountForALaterRequest) {
  CopyingNode node;
  control::PendingVerifications jobs[3];
  const auto poll = [&node](control::PendingVerifications& job) {
    Spawn(control::PollVerifications(node.context(), &job),
          [](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    node.Wait();
    return job.empty();
  };
  for (control::PendingVerifications& job : jobs) {
    control::AddVerification(NodeId(0), kOnlyShard, &job);
    EXPECT_FALSE(poll(job));
  }
  node.kv.EndVerifications(absl::OkStatus());
  EXPECT_TRUE(poll(jobs[0]));
  EXPECT_FALSE(poll(jobs[1]));
  node.kv.EndVerifications(absl::OkStatus());
  EXPECT_TRUE(poll(jobs[1]));
  EXPECT_TRUE(poll(jobs[2]));
  EXPECT_TRUE(node.kv.verifications.empty());
}

TEST(CopyTotalsTest, AScanOfAReplicaSaysWhetherCountsConfirmIt) {
  for (const bool counted : {false, true}) {
    CopyingNode node(StateWithCounts(counted));
    node.ScanReplica();
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
    EXPECT_EQ(node.copied, 14u);
    EXPECT_EQ(node.uncounted, !counted);
  }
}

TEST(CopyTotalsTest, AScanOfADamagedReplicaFailsButLeavesTheNodeRunning) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.scan-counts", [] {
    CopyingNode node;
    node.kv.omitted = KeysOfNode(7);
    node.ScanReplica();
    return NamesDamage(OutcomeOf(node), "10 nodes, but the shard has counted 11") &&
           NamesDamage(node.TakeContradiction(), "shard repair --recount") && node.halts().empty();
  }));
}

TEST(CopyTotalsTest, AScanForARecountReportsTheLoss) {
  CopyingNode node;
  node.kv.Lose(KeysOfNode(7));
  node.ScanReplica(/*recount=*/true);
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  EXPECT_EQ(node.miscount.ShortDebugString(),
            "found_nodes: 10 counted_nodes: 11 found_relationships: 4 counted_relationships: 4");
}

// One shard with three voters. Each scanned replica is a digest and the number of nodes it lacks.
std::string RecountAfter(const std::vector<std::pair<const char*, int>>& replicas) {
  v1::MetaStateView meta;
  meta.set_num_shards(1);
  v1::ReplicaReport& report = *meta.add_replicas();
  while (report.voters_size() < 3) report.add_voters();
  v1::Stats scans;
  for (const auto& [digest, lost] : replicas) {
    v1::ShardStats& scan = *scans.add_shards();
    scan.set_digest(digest);
    if (lost == 0) continue;
    scan.mutable_miscount()->set_found_nodes(scans.shards_size());  // writes go on meanwhile
    scan.mutable_miscount()->set_counted_nodes(scans.shards_size() + lost);
  }
  const auto shared = admin::SharedMiscounts(scans, meta);
  return !shared.ok() ? "refused" : shared->empty() ? "needless" : "recounted";
}

TEST(CopyTotalsTest, OnlyALossThatAllReplicasShareIsRecounted) {
  EXPECT_EQ(RecountAfter({{"a", 0}, {"a", 0}, {"a", 0}}), "needless");
  EXPECT_EQ(RecountAfter({{"a", 2}, {"a", 2}, {"a", 2}}), "recounted");
  EXPECT_EQ(RecountAfter({{"a", 2}, {"a", 2}}), "recounted");
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.recount-shared", [] {
    return RecountAfter({{"a", 2}}) == "refused" &&
           RecountAfter({{"a", 2}, {"a", 2}, {"b", 0}}) == "refused" &&
           RecountAfter({{"a", 0}, {"a", 0}, {"a", 2}}) == "refused" &&
           RecountAfter({{"a", 2}, {"b", 2}, {"a", 2}}) == "refused";
  }));
}

TEST(CopyTotalsTest, ACopyWithoutCountsHasOnlyTheFilesWithElementsVerified) {
  CopyingNode node(StateWithCounts(false));
  node.Snapshot();
  const auto covers = [&node](const std::string& key) {
    return absl::c_any_of(node.kv.last_verified.ranges, [&key](const auto& range) {
      return range.first <= key && key < range.second;
    });
  };
  EXPECT_TRUE(covers(KeysOfNode(7).begin));
  EXPECT_TRUE(covers(OutEdgesOf(2).begin));
  EXPECT_FALSE(covers(shard::JournalKey(kOnlyShard, Timestamp(60), "")));
  node.kv.EndVerifications(absl::OkStatus());
  node.Wait();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
}

TEST(CopyTotalsTest, AnIntactShardIsTransferredWithoutVerification) {
  CopyingNode node;
  node.Transfer();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  EXPECT_TRUE(node.halts().empty());
}

TEST(CopyTotalsTest, TheLastPieceOfADamagedShardIsNeverSent) {
  const std::pair<storage::KeyRange, const char*> cases[] = {
      {KeysOfNode(7), "10 nodes, but the shard has counted 11"},
      {OutEdgesOf(2), "3 relationships, but the shard has counted 4"},
      {storage::ShardKeyRange(Tag::kCount, kOnlyShard), "missed a record"},
      {storage::ShardKeyRange(Tag::kShardMeta, kOnlyShard), "missed a record"}};
  for (const auto& one : cases) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.transfer-counts", [&one] {
      CopyingNode node;
      node.kv.omitted = one.first;
      node.Transfer();
      return NamesDamage(OutcomeOf(node), one.second) && node.halts().empty();
    })) << one.second;
  }
}

TEST(CopyTotalsTest, WithoutCountsTheLastPieceWaitsForTheVerification) {
  for (const absl::Status& verified : {absl::OkStatus(), BadFile()}) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.transfer-files", [&verified] {
      CopyingNode node(StateWithCounts(false));
      node.Transfer();
      node.Wait(60);  // three times as long as a receiver waits for a piece
      node.ReceivePieces();
      const bool waited = !node.result.has_value() && node.keep_alives > 3;
      node.kv.EndVerifications(verified);
      node.ReceivePieces();
      return waited && node.result.has_value() == verified.ok() &&
             node.halts().empty() == verified.ok();
    })) << verified;
  }
}

TEST(CopyTotalsTest, ARestoredFolderIsUsedOnlyIfItsFilesAreIntact) {
  for (const absl::Status& verified : {absl::OkStatus(), BadFile()}) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.restored-files", [&verified] {
      CopyingNode node;
      bool founded = false;
      VerifyRestoredFiles(node.context().env, [&founded] { founded = true; });
      const bool waited = !founded;
      node.kv.EndVerifications(verified);
      return waited && founded == verified.ok() && node.halts().empty() == verified.ok();
    })) << verified;
  }
}

v1::ShardRequest RequestForChanges(uint64_t first, uint64_t end, bool packed) {
  v1::ShardRequest request;
  request.mutable_changes()->set_first(first);
  request.mutable_changes()->set_end(end);
  request.mutable_changes()->set_packed(packed);
  return request;
}

// Deltas and migrations read records one by one, and backups read them packed.
TEST(CopyTotalsTest, APageOfTheChangeLogWithAGapIsRefused) {
  for (uint64_t gap = 0; gap < kLoggedChanges; ++gap) {
    for (const bool packed : {false, true}) {
      EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.change-log", [gap, packed] {
        CopyingNode node;
        std::string number;
        PutBig64(&number, gap);
        node.kv.omitted =
            storage::PrefixRange(storage::ShardKey(Tag::kChangeLog, kOnlyShard, number));
        const uint64_t first = packed || gap + 1 == kLoggedChanges ? gap : 0;
        const v1::ShardResponse sent = node.Ask(RequestForChanges(first, kLoggedChanges, packed))
                                           .value_or(v1::ShardResponse());
        const absl::Status finding = node.TakeContradiction();
        return NamesDamage(finding, absl::StrCat("0 to 4, but record ", gap)) &&
               sent.status() == v1::SHARD_BUSY && !sent.has_changes() &&
               sent.message() == finding.message() && node.halts().empty();
      })) << gap;
    }
  }
}

TEST(CopyTotalsTest, AReplicaThatHasNotAppliedARecordYetIsNotDamaged) {
  CopyingNode node;
  for (const bool packed : {false, true}) {
    EXPECT_TRUE(node.Ask(RequestForChanges(0, kLoggedChanges + 2, packed)).has_value());
    EXPECT_TRUE(node.Ask(RequestForChanges(kLoggedChanges, 9, packed)).has_value());
  }
  EXPECT_EQ(node.TakeContradiction(), absl::OkStatus());
  EXPECT_TRUE(node.halts().empty());
}

TEST(CopyTotalsTest, TheFenceOfACutoverReportsADigestThatContradictsTheCounts) {
  const auto damage = [](uint64_t nodes, bool complete) {
    v1::ShardStateRecord state = StateWithCounts(true);
    v1::ShardDigest& digest = *state.mutable_live()->mutable_digest();
    digest.set_nodes(nodes);
    digest.set_relationships(4);
    digest.set_complete(complete);
    v1::ShardRequest fence;
    fence.mutable_control()->mutable_live_role()->mutable_role()->set_mode(v1::LIVE_FENCED);
    return CopyingNode(state).Ask(fence).value_or(v1::ShardResponse()).control().digest_damage();
  };
  EXPECT_EQ(damage(11, true), "");
  EXPECT_EQ(damage(6, false), "");
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.live-digest", [&damage] {
    return absl::StrContains(damage(6, true), "6 nodes, but the shard has counted 11");
  }));
}

}  // namespace
}  // namespace graphdb::cluster
