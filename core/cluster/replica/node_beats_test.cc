// Goal: an answer to a beat counts in the term of the group that it speaks of, and in no
// other: one of a higher term is a veto (rule L2). The bug planted has to be seen. And what a
// leader does for those who follow it, or don't.
#include "core/cluster/replica/node_beats.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/members/membership.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/testing/standing_env_testing.h"
#include "core/raft/codec.h"
#include "core/raft/log/memory_disk_testing.h"
#include "core/storage/memory_kv.h"
#include "proto/peer.pb.h"
#include "proto/shard.pb.h"

namespace graphdb {

namespace {
const char* active_mutant = nullptr;
}  // namespace

// This test answers them itself, so it is linked without //core/base:mutants_off.
const char* ActiveMutant() { return active_mutant; }
void CoverHit(const char* name) {}
bool BuggifyFires(const char*) { return false; }

namespace cluster {
namespace {

constexpr ShardId kShard{0};
constexpr ReplicaId kSelf{11}, kOther{12}, kThird{13};
constexpr uint64_t kLogBytesMax = 8 * (64 << 10);

class NotedMachine final : public StateMachine {
 public:
  absl::Status Apply(const raft::Entry&, env::KvBatch*) override { return absl::OkStatus(); }
  void Advance(const raft::Entry&, env::KvBatch*) override {}
  void Applied(const raft::Entry&) override {}
  void BecameLeader(Term) override {}
  void LostLeadership(Term) override {}
  void ReadReady(raft::ReadId, LogIndex) override { ++reads_served; }
  void ReadFailed(raft::ReadId) override { ++reads_failed; }
  std::vector<storage::KeyRange> OwnedRanges() const override { return {}; }
  absl::Status Restored() override { return absl::OkStatus(); }
  int reads_served = 0;
  int reads_failed = 0;
};

Identity Member() {
  Identity identity;
  identity.state = Identity::State::kMember;
  identity.store = StoreId(kSelf.value());
  identity.node = "node1";
  identity.cluster_id = "0123456789abcdef";
  identity.starts = 2;
  return identity;
}

// One node that leads one group of three; the test speaks for the others.
class NodeBeatsTest : public testing::Test, protected StandingEnv, public BeatHost {
 protected:
  NodeBeatsTest()
      : identity_(Member()),
        link_(env_, identity_, peers_),
        log_(disk_, process_, events_, log_host_,
             raft::NodeLogOptions{.segment_bytes = 64 << 10, .log_bytes_max = kLogBytesMax}),
        beats_(env_, link_, identity_, *this),
        host_(options_, env_, link_, log_, beats_, kShard, kSelf) {
    log_.Open([](const absl::StatusOr<raft::RecoveredLog>& recovered) {
      EXPECT_TRUE(recovered.ok()) << recovered.status();
    });
    disk_.Pump();
    raft::RecoveredGroup fresh;
    fresh.created.replica = kSelf;
    fresh.created.config.voters = {{kSelf, NodeId(0)}, {kOther, NodeId(1)}, {kThird, NodeId(2)}};
    raft::LogBatch founding;
    founding.writes.emplace_back();
    founding.writes.back().shard = kShard;
    founding.writes.back().created = fresh.created;
    log_.Append(std::move(founding), [](const absl::Status&) {});
    disk_.Pump();
    host_.SetMachine(&machine_);
    EXPECT_TRUE(host_.Start(std::move(fresh)).ok());
    beats_.Start();
    beats_.Add(&host_);
  }
  ~NodeBeatsTest() override { active_mutant = nullptr; }

  GroupHost* GroupForMessage(ShardId, ReplicaId) override { return &host_; }

  raft::Message FromOther(raft::MessageType type) {
    raft::Message m;
    m.type = type;
    m.shard = kShard;
    m.from = kOther;
    m.to = kSelf;
    m.term = host_.raft()->term();
    return m;
  }

  // Wins an election and commits the first entry of its term.
  void Lead() {
    clock_.now = clock_.now + Duration::Seconds(2);
    host_.Tick();
    raft::Message yes = FromOther(raft::MessageType::kPreVoteReply);
    yes.term = yes.term.Next();
    host_.OnRaftMessage(NodeId(1), yes);
    disk_.Pump();
    host_.OnRaftMessage(NodeId(1), FromOther(raft::MessageType::kVoteReply));
    disk_.Pump();
    HaveAll();
    ASSERT_TRUE(host_.is_leader());
    ASSERT_GE(host_.applied().index, LogIndex(1));
  }

  // The second node has the whole log; the third never says anything.
  void HaveAll() {
    raft::Message have = FromOther(raft::MessageType::kAppendReply);
    have.index = host_.raft()->log().last_index();
    host_.OnRaftMessage(NodeId(1), have);
    disk_.Pump();
  }

  // Ten entries, which the engine holds durably.
  void Write() {
    while (host_.applied().index < LogIndex(10)) {
      ASSERT_TRUE(host_.Propose("x").ok());
      disk_.Pump();
      HaveAll();
    }
    host_.OnEngineDurable(LogIndex(10));
  }

  // A read's own beat, as the others hear it.
  raft::Beat BeatOfARead() {
    network_.sent.clear();
    EXPECT_TRUE(host_.ReadIndex(raft::ReadId(7)).ok());
    raft::Beat beat;
    for (const std::string& bytes : network_.sent) {
      v1::PeerMessage message;
      EXPECT_TRUE(message.ParseFromString(bytes));
      for (const std::string& inner : message.raft()) {
        if (!raft::IsBeat(inner)) continue;
        const absl::StatusOr<raft::Beat> decoded = raft::DecodeBeat(inner);
        EXPECT_TRUE(decoded.ok()) << decoded.status();
        if (decoded.ok() && decoded->to == kOther) beat = *decoded;
      }
    }
    EXPECT_EQ(beat.groups.size(), 1u);
    return beat;
  }

  void Answer(const raft::Beat& beat, Term term) {
    std::string bytes;
    raft::EncodeBeat(
        {raft::Beat::Kind::kReply, kOther, kSelf, beat.round, {{kShard, term, LogIndex()}}},
        &bytes);
    beats_.OnBeat(NodeId(1), bytes);
  }

  NodeOptions options_;
  Identity identity_;
  NoPeers peers_;
  PeerLink link_;
  raft::MemoryHost log_host_;
  raft::NodeLog log_;
  NodeBeats beats_;
  NotedMachine machine_;
  GroupHost host_;
};

TEST_F(NodeBeatsTest, AnAnswerOfTheTermServesTheRead) {
  Lead();
  Answer(BeatOfARead(), host_.raft()->term());
  EXPECT_EQ(machine_.reads_served, 1);
  EXPECT_TRUE(host_.is_leader());
}

TEST_F(NodeBeatsTest, AnAnswerOfAHigherTermIsAVeto) {
  Lead();
  const Term newer = host_.raft()->term().Next();
  Answer(BeatOfARead(), newer);
  EXPECT_EQ(machine_.reads_served, 0);
  EXPECT_EQ(machine_.reads_failed, 1);
  EXPECT_FALSE(host_.is_leader());
  EXPECT_EQ(host_.raft()->term(), newer);
}

TEST_F(NodeBeatsTest, AnAnswerOfAnEarlierTermServesNothing) {
  Lead();
  Answer(BeatOfARead(), Term(host_.raft()->term().value() - 1));
  EXPECT_EQ(machine_.reads_served, 0);
  EXPECT_TRUE(host_.is_leader());
}

// As while a snapshot is installed: what isn't flushed yet is the difference.
TEST_F(NodeBeatsTest, TheEngineHoldsNoMoreThanIsApplied) {
  Lead();
  host_.OnEngineDurable(LogIndex(1000));
  EXPECT_EQ(host_.engine_durable(), host_.applied().index);
}

// Rule L5: it gets entries, where a snapshot would be too old on its arrival.
TEST_F(NodeBeatsTest, TheLogWaitsForAFollowerThatIsThere) {
  Lead();
  Write();
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(0));
  for (int i = 0; i < 3; ++i) {
    clock_.now = clock_.now + Duration::Milliseconds(300);
    Answer(BeatOfARead(), host_.raft()->term());
  }
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(8));
}

// Rule L5. Who lacks no more than the newest entries, of whatever group, needs no snapshot.
TEST_F(NodeBeatsTest, AtItsSizeBoundTheLogLetsGoOfItsOldestSegmentsAlone) {
  Lead();
  while (log_host_.flushes.empty()) {
    ASSERT_LT(host_.applied().index, LogIndex(1000));
    ASSERT_TRUE(host_.Propose(std::string(6000, 'x')).ok());
    disk_.Pump();
    HaveAll();
  }
  host_.OnEngineDurable(host_.applied().index);
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(0)) << "the third node lacks it all";
  host_.MakeRoom();
  disk_.Pump();
  EXPECT_GT(host_.raft()->log().compacted_index(), LogIndex(0));
  EXPECT_LT(log_.total_bytes(), kLogBytesMax);
  EXPECT_GE(log_.total_bytes(), kLogBytesMax / 2);
}

// Without a topology, Membership asks nothing of the meta group.
class UnusedRouterHost final : public RouterHost {
 public:
  NodeId LeaderOf(ShardId) const override { return kNoNode; }
  void ServeLocally(ShardId, std::string, absl::AnyInvocable<void(RpcResponse)>) override {}
  const shard::ShardMap& Map() const override { return map_; }
  bool Hears(NodeId) const override { return false; }

 private:
  shard::ShardMap map_;
};

// As where its orders to campaign get lost.
TEST_F(NodeBeatsTest, AnUnfitLeaderThatNobodyRelievesTakesInMembers) {
  Lead();
  options_.peers.resize(4);
  v1::MetaStateView meta;
  v1::MetaMember* const newcomer = meta.add_members();
  newcomer->set_node(3);
  newcomer->set_store_id(14);
  UnusedRouterHost router_host;
  Router router(options_, env_, link_, router_host);
  Membership membership(options_, env_, router);
  membership.NoteHeard(NodeId(1));
  membership.Advance(host_, meta, /*fit=*/false);
  EXPECT_TRUE(host_.raft()->transferring());
  for (int i = 0; i < 2; ++i) {
    clock_.now = clock_.now + Duration::Milliseconds(300);
    Answer(BeatOfARead(), host_.raft()->term());
    membership.NoteHeard(NodeId(1));
  }
  ASSERT_FALSE(host_.raft()->transferring());
  membership.Advance(host_, meta, /*fit=*/false);
  disk_.Pump();
  HaveAll();
  EXPECT_TRUE(host_.raft()->config().Contains(ReplicaId(14)));
}

TEST_F(NodeBeatsTest, ThePlantedBugIsSeen) {
  Lead();
  active_mutant = "rule-L2.answer-term";
  Answer(BeatOfARead(), host_.raft()->term().Next());
  EXPECT_EQ(machine_.reads_served, 1) << "a read of a deposed leader";
  EXPECT_TRUE(host_.is_leader());
}

}  // namespace
}  // namespace cluster
}  // namespace graphdb
