// Goal: a leader that cannot hand its group over still takes new members into it.
#include "core/cluster/members/membership.h"

#include <gtest/gtest.h>

#include <string>

#include "core/cluster/testing/leading_node.h"
#include "core/cluster/topology/placement.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {
namespace {

using MembershipTest = LeadingNodeTest;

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
TEST_F(MembershipTest, AnUnfitLeaderThatNobodyRelievesTakesInMembers) {
  Lead();
  options_.peers.resize(4);
  v1::MetaStateView meta;
  v1::MetaMember* const newcomer = meta.add_members();
  newcomer->set_node(3);
  newcomer->set_store_id(14);
  UnusedRouterHost router_host;
  Router router(options_, env_, link_, router_host);
  const PeerVitals vitals(env_.clock);
  Membership membership(options_, env_, router, vitals);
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

v1::MetaStateView NineNodes() {
  v1::MetaStateView meta;
  meta.set_formed(true);
  meta.set_cluster_version(7);
  meta.mutable_topology()->set_revision(1);
  meta.mutable_topology()->set_replication_factor(3);
  for (uint32_t node = 0; node < 9; ++node) {
    meta.mutable_topology()->add_members();
    meta.add_members()->set_node(node);
    meta.mutable_members()->rbegin()->set_store_id(10 + node);
  }
  return meta;
}

TEST(MetaVotersTest, AreFiveUnlessShardsHaveMoreOrTheClusterIsNotReady) {
  const auto voters = [](auto edit) {
    v1::MetaStateView meta = NineNodes();
    edit(meta);
    const WantedReplicas wanted = Wanted(kMetaGroup, meta);
    EXPECT_EQ(wanted.voters.size() + wanted.learners.size(), 9u);
    return wanted.voters.size();
  };
  EXPECT_EQ(voters([](auto&) {}), 5u);
  EXPECT_EQ(voters([](auto& meta) { meta.mutable_topology()->set_replication_factor(7); }), 7u);
  EXPECT_EQ(voters([](auto& meta) { meta.mutable_topology()->set_replication_factor(0); }), 9u);
  EXPECT_EQ(voters([](auto& meta) { meta.set_cluster_version(6); }), 9u);
  EXPECT_EQ(voters([](auto& meta) { meta.set_formed(false); }), 9u);
}

TEST(MetaVotersTest, AStandbyTakesTheVoteOfADrainedNode) {
  v1::MetaStateView meta = NineNodes();
  meta.mutable_topology()->mutable_members(1)->set_standing(v1::Member::DRAINING);
  const WantedReplicas wanted = Wanted(kMetaGroup, meta);
  EXPECT_EQ(wanted.voters.count(ReplicaId(11)), 0u);
  EXPECT_EQ(wanted.voters.count(ReplicaId(15)), 1u);
  raft::Config config;
  config.voters = wanted.voters;
  config.learners = wanted.learners;
  EXPECT_EQ(CountStandbys(config, meta), 3u);
}

}  // namespace
}  // namespace graphdb::cluster
