#include "sim/oracles/version_watch.h"

#include <gtest/gtest.h>

#include <memory>

namespace graphdb::sim {
namespace {

constexpr NodeId kNode(1);

// Has not come as far as to have replicas.
class Beginner final : public Program {
 public:
  absl::Status Start() override { return absl::OkStatus(); }
  void HandleClient(v1::ClientRequest, Reply) override {}
  void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)>) const override {}
};

class VersionWatchTest : public testing::Test {
 protected:
  VersionWatchTest() {
    world_.StartAll();
    DecisionView member;
    member.member = kNode;
    EXPECT_FALSE(watch_.OnCommitted(kMetaGroup, LogIndex(1), member));
  }

  // Until it is started again.
  void Do(FaultKind kind) {
    FaultAction action;
    action.kind = kind;
    action.target.node = kNode;
    const uint64_t before = world_.incarnation(kNode);
    world_.Apply(action);
    while (world_.incarnation(kNode) == before && world_.Step()) {
    }
  }
  MaybeViolation Switch() {
    DecisionView switched;
    switched.version = shard::VersionWith(&shard::Features::migration);
    return watch_.OnCommitted(kMetaGroup, LogIndex(2), switched);
  }

  World world_{RunOptions(),
               [](const ProgramOptions&, env::Env&) { return std::make_unique<Beginner>(); }};
  VersionWatch watch_{world_};
};

TEST_F(VersionWatchTest, MetaSwitchesToWhatAProgramOfEveryMemberKnows) {
  const MaybeViolation early = Switch();
  ASSERT_TRUE(early);
  EXPECT_EQ(early->oracle, "version");
}

// It may have said so with its first message, while its disk was still being read.
TEST_F(VersionWatchTest, AProgramKnowsItBeforeItHasReplicas) {
  Do(FaultKind::kUpgrade);
  EXPECT_FALSE(Switch());
}

TEST_F(VersionWatchTest, WhatAProgramHasSaidStaysSaid) {
  Do(FaultKind::kUpgrade);
  Do(FaultKind::kDowngrade);
  EXPECT_FALSE(Switch());
}

// Has one entry of meta that is not committed, which switches to `version`; 0: to none.
class Member final : public Program {
 public:
  explicit Member(uint32_t version) : version_(version) {}
  absl::Status Start() override { return absl::OkStatus(); }
  void HandleClient(v1::ClientRequest, Reply) override {}
  void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)> visit) const override {
    const auto quorum = [](absl::FunctionRef<bool(NodeId)>) { return true; };
    const auto entry = [](LogIndex) { return LogEntryView{}; };
    const auto decision = [this](LogIndex) {
      DecisionView switches;
      switches.version = version_;
      return switches;
    };
    visit(ReplicaView{.group = kMetaGroup,
                      .term = Term(1),
                      .first = LogIndex(1),
                      .last = LogIndex(1),
                      .commit = LogIndex(0),
                      .applied = LogIndex(0),
                      .replica = ReplicaId(1),
                      .durable = LogIndex(1),
                      .config_epoch = LogIndex(0),
                      .quorum = quorum,
                      .entry = entry,
                      .term_at = [&](LogIndex index) { return entry(index).term; },
                      .decision = decision});
  }

 private:
  const uint32_t version_;
};

TEST(ProposalTest, WhoIsHeardWithAnOlderProgramKeepsALeaderFromTheSwitch) {
  for (const bool heard : {false, true}) {
    World world(RunOptions(), [](const ProgramOptions&, env::Env&) {
      return std::make_unique<Member>(shard::VersionWith(&shard::Features::migration));
    });
    world.StartAll();
    VersionWatch watch(world);
    DecisionView member;
    member.member = kNode;
    EXPECT_FALSE(watch.OnCommitted(kMetaGroup, LogIndex(1), member));
    MaybeViolation found;
    world.VisitReplicas(NodeId(0), [&](const ReplicaView& view) {
      ReplicaView leader = view;
      const auto hears = [heard](NodeId) { return heard; };
      leader.last = LogIndex(0);
      EXPECT_FALSE(watch.LookAtProposals(NodeId(0), leader, hears));
      ReplicaView deposed = leader;
      deposed.term = view.term.Prev();
      EXPECT_FALSE(watch.LookAtProposals(kNode, deposed, hears));
      found = watch.LookAtProposals(NodeId(0), view, hears);
    });
    EXPECT_EQ(found.has_value(), heard);
  }
}

TEST(TooOldTest, ANodeStopsForItsAgeOnlyWhereMetaMovesOn) {
  for (const bool moves_on : {true, false}) {
    const uint32_t version = moves_on ? shard::VersionWith(&shard::Features::migration) : 0;
    World world(RunOptions(), [version](const ProgramOptions&, env::Env&) {
      return std::make_unique<Member>(version);
    });
    world.StartAll();
    const MaybeViolation found = VersionWatch(world).OnTooOld({kNode, shard::kFirstClusterVersion});
    EXPECT_EQ(found.has_value(), !moves_on);
  }
}

}  // namespace
}  // namespace graphdb::sim
