// Goal: a leader that cannot hand its group over still takes new members into it.
#include "core/cluster/members/membership.h"

#include <gtest/gtest.h>

#include <string>

#include "core/cluster/testing/leading_node.h"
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

}  // namespace
}  // namespace graphdb::cluster
