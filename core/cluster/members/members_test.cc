// Goal: placement is even and moves little, commands that would lose data are refused, and the
// stored topology keeps its bytes.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/topology/placement.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster {
namespace {

using ::testing::HasSubstr;

NodeOptions OptionsOf(uint32_t nodes, uint16_t shards) {
  NodeOptions options;
  options.num_shards = shards;
  for (uint32_t i = 1; i <= nodes; ++i)
    options.peers.push_back({absl::StrCat("n", i), absl::StrCat("r:", i), absl::StrCat("c:", i)});
  return options;
}

void ExpectEven(const v1::Topology& topology, uint32_t nodes, uint32_t factor) {
  std::vector<int> replicas(nodes);
  std::vector<int> leaders(nodes);
  for (const v1::Placement& shard : topology.shards()) {
    EXPECT_EQ(std::set<uint32_t>(shard.nodes().begin(), shard.nodes().end()).size(),
              std::min(nodes, factor));
    for (const uint32_t node : shard.nodes()) ++replicas.at(node);
    ++leaders.at(shard.nodes(0));
  }
  for (const std::vector<int>& counts : {replicas, leaders}) {
    const auto [least, most] = std::minmax_element(counts.begin(), counts.end());
    EXPECT_LE(*most - *least, 1) << topology.ShortDebugString();
  }
}

TEST(PlacementTest, AnyChangeOfSizeEndsEvenAndStable) {
  constexpr uint32_t kNodesMax = 8;
  for (const int shards : {1, 2, 9, 10, 64}) {
    for (const uint32_t factor : {1u, 3u, 5u}) {
      for (uint32_t pair = 0; pair < kNodesMax * kNodesMax; ++pair) {
        const uint32_t before = pair / kNodesMax + 1;
        const uint32_t after = pair % kNodesMax + 1;
        SCOPED_TRACE(
            absl::StrCat(shards, " shards x", factor, ", ", before, " to ", after, " nodes"));
        v1::Topology topology =
            FirstTopology(OptionsOf(before, static_cast<uint16_t>(shards)), factor);
        ExpectEven(topology, before, factor);
        const NodeOptions grown = OptionsOf(after, 1);
        while (topology.members_size() < static_cast<int>(after)) topology.add_members();
        Rebalance(AllPeers(grown), /*even_out=*/true, &topology);
        ExpectEven(topology, after, factor);
        const std::string balanced = topology.SerializeAsString();
        Rebalance(AllPeers(grown), /*even_out=*/true, &topology);
        ASSERT_EQ(topology.SerializeAsString(), balanced);
      }
    }
  }
}

TEST(PlacementTest, BytesAreFixed) {
  EXPECT_EQ(absl::BytesToHexString(FirstTopology(OptionsOf(2, 2), 3).SerializeAsString()),
            "0801120e0a026e311203723a311a03633a31120e0a026e321203723a321a03633a32"
            "1a040a0200011a040a0201002003");
}

class EditsTest : public ::testing::Test {
 protected:
  void Found(uint32_t nodes, uint32_t factor) {
    const NodeOptions options = OptionsOf(nodes, 4);
    *meta_.mutable_topology() = FirstTopology(options, factor);
    for (const NodeId node : AllPeers(options))
      *meta_.add_members() = MemberOf(options, node, StoreId(100 + node.value()));
    for (const v1::Placement& shard : meta_.topology().shards()) {
      v1::ReplicaReport* const report = meta_.add_replicas();
      for (const uint32_t node : shard.nodes()) {
        v1::Replica* const voter = report->add_voters();
        voter->set_node(node);
        voter->set_store(100 + node);
      }
    }
  }

  // Returns the error, or an empty text.
  std::string Edit(const std::string& text) {
    v1::MembershipRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
    v1::Topology next = meta_.topology();
    const absl::Status status = EditTopology(request, meta_, &next, down_);
    if (status.ok()) *meta_.mutable_topology() = next;
    return std::string(status.message());
  }

  int ReplicasOn(uint32_t node) const {
    int count = 0;
    for (const v1::Placement& shard : meta_.topology().shards()) {
      count += static_cast<int>(std::count(shard.nodes().begin(), shard.nodes().end(), node));
    }
    return count;
  }

  v1::MetaStateView meta_;
  std::set<NodeId> down_;
};

TEST_F(EditsTest, ARemovedNodeCannotReturnToAnAddressThatIsTaken) {
  Found(3, 3);
  const std::string add = "add { name: 'n4' raft_address: 'r:4' client_address: 'c:4' }";
  EXPECT_EQ(Edit(add), "");
  EXPECT_EQ(Edit("drain: 'n4'"), "");
  EXPECT_EQ(Edit("remove: 'n4'"), "");
  EXPECT_EQ(Edit("add { name: 'n5' raft_address: 'r:4' client_address: 'c:5' }"), "");
  EXPECT_EQ(Edit(add), "r:4 is already an address of n5");
}

TEST_F(EditsTest, ANodeThatIsDownReceivesNothing) {
  Found(6, 3);
  down_ = {NodeId(5)};
  const int before = ReplicasOn(5);
  for (const char* const command :
       {"drain: 'n5'", "balance {}", "balance { replication_factor: 4 }"}) {
    EXPECT_EQ(Edit(command), "");
    EXPECT_LE(ReplicasOn(5), before) << command;
  }
  EXPECT_THAT(Edit("balance { on_every_node: true }"), HasSubstr("down: n6"));
  EXPECT_THAT(Edit("drain: 'n4'"), HasSubstr("down: n6"));
}

TEST_F(EditsTest, ARepeatedDrainAvoidsADestinationThatHasFailed) {
  Found(6, 3);
  std::vector<int> before;
  before.reserve(6);
  for (uint32_t node = 0; node < 6; ++node) before.push_back(ReplicasOn(node));
  EXPECT_EQ(Edit("drain: 'n6'"), "");
  uint32_t taker = 0;
  while (ReplicasOn(taker) <= before.at(taker)) ++taker;
  down_ = {NodeId(taker)};
  EXPECT_EQ(Edit("drain: 'n6'"), "");
  EXPECT_EQ(ReplicasOn(taker), before[taker]);
  EXPECT_EQ(ReplicasOn(5), 0);
}

TEST_F(EditsTest, ANodeLeavesOnlyAfterItsReplicas) {
  Found(4, 3);
  EXPECT_THAT(Edit("remove: 'n4'"), HasSubstr("not been drained"));
  EXPECT_EQ(Edit("drain: 'n4'"), "");
  EXPECT_THAT(Edit("remove: 'n4'"), HasSubstr("not been drained"));
  EXPECT_THAT(Edit("drain: 'n3'"), HasSubstr("replication factor is 3"));
  EXPECT_THAT(Edit("move { shard: 0 from: 'n1' to: 'n4' }"), HasSubstr("draining"));
}

TEST_F(EditsTest, TheOnlyCopyOfAShardIsNotGivenUp) {
  Found(3, 1);
  EXPECT_NE(Edit("replace { name: 'n2' store_id: 101 }"), "");
  EXPECT_TRUE(meta_.topology().members(1).retired_stores().empty());
}

TEST_F(EditsTest, ARepeatedReplaceLeavesTheNewStoreAlone) {
  Found(3, 3);
  EXPECT_EQ(Edit("replace { name: 'n2' store_id: 101 }"), "");
  meta_.mutable_members(1)->set_store_id(500);
  EXPECT_EQ(Edit("replace { name: 'n2' store_id: 101 }"), "");
  EXPECT_THAT(meta_.topology().members(1).retired_stores(), ::testing::ElementsAre(101));
}

TEST_F(EditsTest, TheKeyIsEnforcedOnlyAfterEveryMemberHasConfirmedIt) {
  Found(3, 3);
  for (int node = 0; node < 3; ++node) {
    EXPECT_FALSE(meta_.key_enforced()) << "after " << node << " confirmations";
    v1::MetaMember confirmed = meta_.members(node);
    confirmed.set_has_key(true);
    shard::ApplyMember(confirmed, &meta_);
  }
  EXPECT_TRUE(meta_.key_enforced());
}

TEST_F(EditsTest, BadInputIsNamed) {
  Found(3, 3);
  EXPECT_THAT(Edit("add { name: 'a b' raft_address: 'r:9' client_address: 'c:9' }"),
              HasSubstr("node name"));
  EXPECT_THAT(Edit("add { name: 'n4' raft_address: 'r' client_address: 'c:9' }"),
              HasSubstr("host:port"));
  EXPECT_THAT(Edit("add { name: 'n4' raft_address: 'r:1' client_address: 'c:9' }"),
              HasSubstr("n1"));
  EXPECT_THAT(Edit("drain: 'n9'"), HasSubstr("n9"));
  EXPECT_THAT(Edit("move { shard: 4 from: 'n1' to: 'n2' }"), HasSubstr("0 to 3"));
  EXPECT_THAT(Edit("balance { replication_factor: 4 }"), HasSubstr("above the number"));
}

}  // namespace
}  // namespace graphdb::cluster
