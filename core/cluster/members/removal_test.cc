// Goal: a node counts as drained only when no present or future leader can give it a vote.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "core/cluster/members/topology_sync.h"
#include "core/cluster/members/voter_census.h"

namespace graphdb::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr ShardId kShard(0);
constexpr NodeId kDraining(3);

// Nodes 0 to 2 vote in the meta group and in the only shard, and node 0 leads both.
class VoterCensusTest : public ::testing::Test {
 protected:
  VoterCensusTest() {
    meta_.mutable_topology()->set_revision(7);
    meta_.mutable_topology()->add_shards();
    for (uint32_t node = 0; node < 3; ++node) {
      v1::ReplicaLogs& answer = answers_.emplace_back();
      answer.set_store(100 + node);
      answer.set_topology_revision(7);
      for (const ShardId group : {kShard, kMetaGroup}) {
        v1::ReplicaLog* const log = answer.add_logs();
        log->set_group(group.value());
        log->set_term(5);
        log->set_config_epoch(40);
        log->set_settled_leader(node == 0);
        for (uint32_t voter = 0; voter < 3; ++voter) AddVoter(voter, log);
      }
    }
  }

  static void AddVoter(uint32_t node, v1::ReplicaLog* log) {
    v1::Replica* const voter = log->add_voters();
    voter->set_node(node);
    voter->set_store(100 + node);
  }

  v1::ReplicaLog* ShardOn(size_t node) { return answers_[node].mutable_logs(0); }

  std::vector<ShardId> Holding() const {
    VoterCensus census(meta_);
    for (const v1::ReplicaLogs& answer : answers_) census.Add(answer);
    return census.GroupsHolding(kDraining);
  }

  v1::MetaStateView meta_;
  std::vector<v1::ReplicaLogs> answers_;
};

TEST_F(VoterCensusTest, TheLeaderAndAMajoritySuffice) {
  answers_.pop_back();
  EXPECT_THAT(Holding(), IsEmpty());
  answers_.pop_back();
  EXPECT_THAT(Holding(), ElementsAre(kMetaGroup, kShard));
}

TEST_F(VoterCensusTest, AVoterIsHeld) {
  AddVoter(kDraining.value(), ShardOn(0));
  EXPECT_THAT(Holding(), ElementsAre(kShard));
}

TEST_F(VoterCensusTest, AChangeUnderWayMayStillPromoteTheNode) {
  ShardOn(0)->set_settled_leader(false);
  EXPECT_THAT(Holding(), ElementsAre(kShard));
}

TEST_F(VoterCensusTest, TheLeaderMustKnowOfTheDrain) {
  answers_[0].set_topology_revision(6);
  EXPECT_THAT(Holding(), ElementsAre(kMetaGroup, kShard));
}

TEST_F(VoterCensusTest, ADeposedLeaderDoesNotCount) {
  ShardOn(1)->set_term(6);
  ShardOn(2)->set_term(6);
  EXPECT_THAT(Holding(), ElementsAre(kShard));
}

TEST_F(VoterCensusTest, AMajorityMustHaveTheConfig) {
  ShardOn(1)->set_config_epoch(39);
  ShardOn(2)->set_config_epoch(39);
  EXPECT_THAT(Holding(), ElementsAre(kShard));
}

class TopologySyncTest : public ::testing::Test {
 protected:
  std::vector<TopologySync::Done> reads_;
  TopologySync sync_{[this](TopologySync::Done done) { reads_.push_back(std::move(done)); }};
};

TEST_F(TopologySyncTest, ALeaderWaitsUntilItHasAppliedWhatItRead) {
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  ASSERT_EQ(reads_.size(), 1u);
  reads_[0](5);
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  EXPECT_TRUE(sync_.IsCurrent(kShard, Term(2), 5));
}

TEST_F(TopologySyncTest, AReadOfAnEarlierTermDoesNotCount) {
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(3), 4));
  ASSERT_EQ(reads_.size(), 2u);
  reads_[0](4);
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(3), 4));
  reads_[1](4);
  EXPECT_TRUE(sync_.IsCurrent(kShard, Term(3), 4));
}

TEST_F(TopologySyncTest, AFailedReadIsRepeated) {
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  ASSERT_EQ(reads_.size(), 1u);
  reads_[0](std::nullopt);
  EXPECT_FALSE(sync_.IsCurrent(kShard, Term(2), 4));
  EXPECT_EQ(reads_.size(), 2u);
}

}  // namespace
}  // namespace graphdb::cluster
