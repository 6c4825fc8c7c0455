// Goal: a voter counts only if it is known to be running and current, and the advice fits the case.
// Method: five nodes answer for one shard on the first three and a meta group on all.
#include "core/cluster/admin/health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class HealthTest : public ::testing::Test {
 protected:
  HealthTest() {
    NodeOptions options;
    options.num_shards = 1;
    for (int i = 1; i <= 5; ++i) options.peers.push_back({absl::StrCat("n", i), "r:1", "c:1"});
    meta_.set_num_shards(1);
    *meta_.mutable_topology() = FirstTopology(options, 3);
    v1::ReplicaReport* const report = meta_.add_replicas();
    for (uint32_t node = 0; node < 5; ++node) {
      *meta_.add_members() = MemberOf(options, NodeId(node), StoreId(100 + node));
      NodeReport& answer = nodes_.emplace_back(NodeReport{options.peers[node].name});
      answer.status.emplace().set_store_id(100 + node);
      answer.replicas.emplace();
      if (node < 3) *report->add_voters() = VoterOn(node);
      if (node < 3) AddLog(node, 0, 3);
      AddLog(node, kMetaGroup.value(), 5);
    }
    nodes_[0].status->set_meta_leader(true);
    nodes_[0].status->add_shards_led(0);
  }

  static v1::Replica VoterOn(uint32_t node) {
    v1::Replica voter;
    voter.set_node(node);
    voter.set_store(100 + node);
    return voter;
  }

  void AddLog(uint32_t node, uint32_t group, uint32_t voters) {
    v1::ReplicaLog* const log = nodes_[node].replicas->add_logs();
    log->set_group(group);
    log->set_commit(9000);
    log->set_last_index(9000);
    log->set_settled_leader(node == 0);
    for (uint32_t voter = 0; voter < voters; ++voter) *log->add_voters() = VoterOn(voter);
  }

  v1::ReplicaLog* ShardOn(size_t node) { return nodes_[node].replicas->mutable_logs(0); }
  void Kill(size_t node) { nodes_[node] = {nodes_[node].name}; }
  v1::ClusterHealth Health() const { return JudgeHealth(meta_, nodes_); }

  std::string MayStop() const {
    std::string names;
    const v1::ClusterHealth health = Health();
    for (const v1::NodeDuty& duty : health.nodes()) {
      if (duty.needed_by().empty()) names += duty.node();
    }
    return names;
  }

  v1::MetaStateView meta_;
  std::vector<NodeReport> nodes_;
};

TEST_F(HealthTest, AWholeClusterCanSpareAnyNode) {
  EXPECT_THAT(Health().problems(), IsEmpty());
  EXPECT_THAT(Health().remedies(), IsEmpty());
  EXPECT_EQ(MayStop(), "n1n2n3n4n5");
}

TEST_F(HealthTest, ADeadNodeMakesItsPartnersIndispensable) {
  Kill(2);
  EXPECT_THAT(Health().problems(),
              ElementsAre("Short of replicas: the meta group and shard 0 (down: n3)"));
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("node replace n3")));
  EXPECT_EQ(MayStop(), "n3n4n5");
}

TEST_F(HealthTest, RemovalIsSuggestedOnlyIfOtherNodesCanTakeTheReplicas) {
  Kill(2);
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("node remove n3")));
  for (const int spare : {3, 4}) {
    meta_.mutable_topology()->mutable_members(spare)->set_standing(v1::Member::DRAINING);
  }
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("node replace n3")));
  EXPECT_THAT(Health().remedies(), ElementsAre(::testing::Not(HasSubstr("node remove"))));
}

TEST_F(HealthTest, RecoveryNamesEveryNodeThatIsDown) {
  for (const size_t node : {0, 1, 4}) Kill(node);
  EXPECT_THAT(Health().problems(), ElementsAre(HasSubstr("no majority: the meta group and shard")));
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("cluster recover --lost n1,n2,n5`")));
  EXPECT_EQ(MayStop(), "");
  Kill(2);
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("restore a backup")));
}

TEST_F(HealthTest, AVoterCountsOnlyWhileItIsCurrent) {
  ShardOn(2)->set_last_index(4000);
  EXPECT_EQ(MayStop(), "n1n2n3n4n5");
  ShardOn(2)->set_last_index(3999);
  EXPECT_EQ(MayStop(), "n3n4n5");
  ShardOn(2)->set_last_index(8000);
  ShardOn(0)->set_first_index(8002);
  EXPECT_EQ(MayStop(), "n3n4n5");
  ShardOn(0)->set_first_index(8001);
  ShardOn(1)->set_leaderless(true);
  EXPECT_EQ(MayStop(), "n2n4n5");
}

TEST_F(HealthTest, AVoterThatHasNotAppliedTheLeadersConfigIsNotReliedOn) {
  ShardOn(0)->set_config_epoch(9000);
  ShardOn(1)->set_config_epoch(9000);
  EXPECT_THAT(Health().groups(1).behind(), ElementsAre("n3"));
  EXPECT_EQ(MayStop(), "n3n4n5");
}

TEST_F(HealthTest, ADamagedReplicaVotesButIsNotReliedOn) {
  nodes_[2].damage.add_groups(0);
  EXPECT_THAT(Health().groups(1).current(), ElementsAre("n1", "n2"));
  EXPECT_THAT(Health().problems(), ElementsAre("Short of replicas: shard 0 (damaged: n3)"));
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("node rebuild n3")));
  EXPECT_EQ(MayStop(), "n3n4n5");
  Kill(1);
  EXPECT_EQ(Health().groups(1).state(), v1::GroupHealth::SHORT);
  EXPECT_EQ(MayStop(), "");
}

TEST_F(HealthTest, ADamagedNodeThatIsDownNeedsARebuild) {
  Kill(2);
  nodes_[2].damage.set_files("bad checksum");
  EXPECT_THAT(Health().problems(), ElementsAre(HasSubstr("shard 0 (down: n3; damaged: n3)")));
  EXPECT_THAT(Health().remedies(), ElementsAre(HasSubstr("node rebuild n3")));
}

TEST_F(HealthTest, ADamagedLeaderServesOnlyIfNoReplicaIsIntact) {
  Kill(2);
  for (const size_t node : {0, 1}) nodes_[node].damage.add_groups(0);
  EXPECT_EQ(Health().groups(1).state(), v1::GroupHealth::STALLED);
  nodes_[2].damage.add_groups(0);
  EXPECT_EQ(Health().groups(1).state(), v1::GroupHealth::SHORT);
  const auto restore = HasSubstr("Restore a backup");
  EXPECT_THAT(Health().remedies(), ElementsAre(restore, restore, restore));
}

TEST_F(HealthTest, AnotherStoreDoesNotInheritTheVote) {
  nodes_[2].status->set_store_id(7);
  EXPECT_THAT(Health().groups(1).down(), ElementsAre("n3"));
}

TEST_F(HealthTest, AJointConfigNeedsBothMajorities) {
  for (const uint32_t node : {0, 3, 4}) *ShardOn(0)->add_outgoing() = VoterOn(node);
  ShardOn(0)->set_settled_leader(false);
  EXPECT_EQ(MayStop(), "");
  Kill(3);
  Kill(4);
  EXPECT_EQ(Health().groups(1).state(), v1::GroupHealth::NO_MAJORITY);
}

TEST_F(HealthTest, TheComingVotersMustSufficeToo) {
  meta_.mutable_topology()->mutable_shards(0)->mutable_nodes()->Truncate(1);
  EXPECT_EQ(MayStop(), "n2n3n4n5");
}

TEST_F(HealthTest, AMoveToADeadNodeIsNamed) {
  meta_.mutable_topology()->mutable_shards(0)->set_nodes(2, 3);
  EXPECT_THAT(Health().problems(), IsEmpty());
  Kill(3);
  EXPECT_THAT(Health().problems(), Contains(HasSubstr("that is down: shard 0 (down: n4)")));
}

TEST_F(HealthTest, ANodeThatCannotDescribeItsReplicasCountsOnlyIfItIsHealthy) {
  nodes_[2].replicas.reset();
  EXPECT_EQ(MayStop(), "n1n2n3n4n5");
  nodes_[2].status->set_health(v1::DEGRADED);
  EXPECT_EQ(MayStop(), "n3n4n5");
}

}  // namespace
}  // namespace graphdb::cluster::admin
