// Goal: a transfer of a snapshot that is superseded leaves no file, and does not disturb the one
// after it (rule L6). Method: a real follower gets first pieces in a chosen order, while its disk
// or the load of an entry makes it wait.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/crc32c.h"
#include "core/cluster/replica/group_host.h"
#include "core/cluster/replica/staged_snapshot.h"
#include "core/cluster/testing/leading_node.h"
#include "core/shard/planted.h"

namespace graphdb::cluster {
namespace {

class SlowLoadMachine final : public NotedMachine {
 public:
  bool NeedsLoad(const raft::Entry&) override { return true; }
  Task<absl::StatusOr<PreparedLoad>> PrepareLoad(const raft::Entry&) override {
    Completion<void> waited = prepared;
    co_await waited;
    co_return PreparedLoad();
  }

  Completion<void> prepared;
};

class SnapshotReceiver final : StandingEnv, BeatHost {
 public:
  SnapshotReceiver() {
    log_.Open([](const absl::StatusOr<raft::RecoveredLog>&) {});
    disk_.Pump();
    host_.SetMachine(&machine_);
    EXPECT_TRUE(host_.StartEmpty().ok());
    Settle();
  }

  void BeginLoad() {
    raft::Message append = FromLeader(raft::MessageType::kAppend);
    append.entries.push_back({Term(1), LogIndex(1), raft::EntryKind::kNormal, "x"});
    append.commit = LogIndex(1);
    host_.OnRaftMessage(NodeId(1), append);
    Settle();
  }
  void EndLoad() { machine_.prepared.Resolve(); }

  // Commits all entries that the snapshot covers.
  void CatchUp() {
    raft::Message append = FromLeader(raft::MessageType::kAppend);
    for (uint64_t index = 1; index <= kIndex; ++index) {
      append.entries.push_back({Term(1), LogIndex(index), raft::EntryKind::kNormal, "x"});
    }
    append.commit = LogIndex(kIndex);
    host_.OnRaftMessage(NodeId(1), append);
  }

  // The first piece of a transfer.
  void Receive(uint64_t transfer, bool is_last = true) {
    raft::Message header = FromLeader(raft::MessageType::kSnapshot);
    header.snapshot = raft::SnapshotMeta{LogIndex(kIndex), Term(1), {}};
    header.snapshot->config.voters = {{kSelf, NodeId(0)}, {kLeader, NodeId(1)}};
    v1::SnapshotPiece piece;
    piece.set_snapshot(transfer);
    piece.set_to_replica(kSelf.value());
    raft::EncodeMessage(header, piece.mutable_meta());
    PutStagedPair(piece.mutable_data(), "key", "value");
    piece.set_crc32c(Crc32c(piece.data()));
    piece.set_last(is_last);
    host_.OnSnapshotPiece(NodeId(1), piece, /*compresses=*/false);
  }

  void Settle() {
    for (int round = 0; round < 10; ++round) {
      disk_.Pump();
      timers_.RunFor(options_.heartbeat);
    }
  }

  void Wait(Duration time) {
    Settle();
    timers_.RunFor(time);
    Settle();
  }

  bool installed() const {
    return host_.applied().index == LogIndex(kIndex) && process_.halts.empty();
  }
  size_t staged_files() const {
    size_t count = 0;
    for (const auto& [name, bytes] : disk_.files) count += absl::StartsWith(name, kStagedPrefix);
    return count;
  }
  bool receives() const { return host_.receives_snapshot(); }
  void CompleteOneDiskCall() { disk_.PumpOne(); }

 private:
  static constexpr ReplicaId kSelf{11}, kLeader{12};
  static constexpr uint64_t kIndex = 9;

  static NodeOptions TwoPeers() {
    NodeOptions options;
    options.peers = {{"node1", "", ""}, {"node2", "", ""}};
    return options;
  }
  static raft::Message FromLeader(raft::MessageType type) {
    raft::Message message;
    message.type = type;
    message.from = kLeader;
    message.to = kSelf;
    message.term = Term(1);
    return message;
  }
  GroupHost* GroupForMessage(ShardId, ReplicaId) override { return &host_; }

  Timers timers_{&clock_};
  env::Env timed_{clock_, timers_, network_, disk_, kv_, random_, events_, process_};
  const NodeOptions options_ = TwoPeers();
  const Identity identity_;
  NoPeers peers_;
  PeerLink link_{timed_, identity_, peers_};
  raft::MemoryHost log_host_;
  raft::NodeLog log_{disk_, process_, events_, log_host_, {.segment_bytes = 64 << 10}};
  NodeBeats beats_{timed_, link_, identity_, *this};
  SlowLoadMachine machine_;
  GroupHost host_{options_, timed_, link_, log_, beats_, ShardId(0), kSelf};
};

TEST(GroupSnapshotsTest, ACompleteSnapshotThatIsSupersededDuringALoadLeavesNoFile) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L6.removes-superseded", [] {
    SnapshotReceiver receiver;
    receiver.BeginLoad();
    for (const uint64_t transfer : {1, 2}) {
      receiver.Receive(transfer);
      receiver.Settle();
    }
    EXPECT_FALSE(receiver.installed());
    receiver.EndLoad();
    receiver.Settle();
    EXPECT_TRUE(receiver.installed());
    return receiver.staged_files() == 0;
  }));
}

TEST(GroupSnapshotsTest, TheEndOfAnEarlierStageDoesNotEndALaterOneOfTheSameTransfer) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L6.own-stage", [] {
    SnapshotReceiver receiver;
    for (const uint64_t transfer : {1, 2, 1}) receiver.Receive(transfer);
    receiver.CompleteOneDiskCall();  // the first stage notices that it was given up
    const bool goes_on = receiver.receives();
    receiver.Settle();
    EXPECT_TRUE(!goes_on || receiver.staged_files() == 0);
    return goes_on;
  }));
}

TEST(GroupSnapshotsTest, AnIncompleteSnapshotIsGivenUpOnceTheLogHasCaughtUp) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L6.drops-useless-stage", [] {
    SnapshotReceiver receiver;
    receiver.Receive(1, /*is_last=*/false);
    receiver.Wait(Duration::Seconds(1));
    EXPECT_TRUE(receiver.receives());
    receiver.EndLoad();
    receiver.CatchUp();
    receiver.Wait(Duration::Seconds(1));
    return !receiver.receives() && receiver.staged_files() == 0;
  }));
}

// The second stage of transfer 1 finds the name of its file taken.
TEST(GroupSnapshotsTest, ALateFirstPieceDuringALoadDoesNotInstallARemovedFile) {
  SnapshotReceiver receiver;
  receiver.BeginLoad();
  receiver.Receive(1);
  receiver.Settle();
  receiver.Receive(2);
  receiver.Receive(1);
  receiver.EndLoad();
  receiver.Settle();
  EXPECT_EQ(receiver.staged_files(), 0u);
  receiver.Receive(3);
  receiver.Settle();
  EXPECT_TRUE(receiver.installed());
}

}  // namespace
}  // namespace graphdb::cluster
