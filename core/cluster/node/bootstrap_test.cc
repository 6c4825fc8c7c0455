// Goal: a node belongs to a cluster only as the store that was admitted (rule I1): what
// was meant for a store that is lost admits no other one, and a member that the cluster
// knows under another store stops. The bug planted has to be seen.
#include "core/cluster/node/bootstrap.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/testing/standing_env_testing.h"
#include "proto/peer.pb.h"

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

constexpr StoreId kStore{11}, kLostStore{12};
const std::string kCluster = "0123456789abcdef";

NodeOptions Second() {
  NodeOptions options;
  options.self = NodeId(1);
  options.peers = {{"node1", "", ""}, {"node2", "", ""}, {"node3", "", ""}};
  return options;
}

Identity Alone() {
  Identity identity;
  identity.store = kStore;
  identity.node = "node2";
  return identity;
}

// node2, whose disk is new; the test speaks for the leader of meta.
class BootstrapTest : public testing::Test, protected StandingEnv, public BootstrapHost {
 protected:
  BootstrapTest()
      : options_(Second()),
        identity_(Alone()),
        link_(env_, identity_, peers_),
        bootstrap_(options_, env_, link_, identity_, *this) {
    bootstrap_.Start();
  }
  ~BootstrapTest() override { active_mutant = nullptr; }

  void WriteFirstState() override { ADD_FAILURE() << "founds a cluster"; }
  void BecameMember() override { member_ = true; }

  void Admit(StoreId store) {
    v1::PeerMessage message;
    message.mutable_admit()->set_cluster_id(kCluster);
    message.mutable_admit()->set_store_id(store.value());
    bootstrap_.OnHello(NodeId(0), message);
    disk_.Pump();
  }
  void Refuse(StoreId store, bool other_store) {
    v1::PeerMessage message;
    message.mutable_refuse()->set_store_id(store.value());
    message.mutable_refuse()->set_cluster_id(kCluster);
    message.mutable_refuse()->set_other_store(other_store);
    bootstrap_.OnHello(NodeId(0), message);
  }

  NodeOptions options_;
  Identity identity_;
  NoPeers peers_;
  PeerLink link_;
  Bootstrap bootstrap_;
  bool member_ = false;
};

TEST_F(BootstrapTest, IsAdmittedAsTheStoreThatItIs) {
  Admit(kLostStore);
  EXPECT_FALSE(member_) << "sent to the disk that was here before";
  EXPECT_EQ(identity_.state, Identity::State::kAlone);
  Admit(kStore);
  EXPECT_TRUE(member_);
}

TEST_F(BootstrapTest, ThePlantedBugIsSeen) {
  active_mutant = "rule-I1.admits-any-store";
  Admit(kLostStore);
  EXPECT_TRUE(member_);
}

TEST_F(BootstrapTest, AMemberStopsWhereTheClusterKnowsAnotherStore) {
  Admit(kStore);
  Refuse(kStore, /*other_store=*/false);
  EXPECT_TRUE(process_.halts.empty()) << "a refusal from before it was admitted";
  Refuse(kLostStore, /*other_store=*/true);
  EXPECT_TRUE(process_.halts.empty()) << "another one is meant";
  Refuse(kStore, /*other_store=*/true);
  ASSERT_EQ(process_.halts.size(), 1u);
  EXPECT_EQ(process_.halts[0].code(), absl::StatusCode::kFailedPrecondition);
}

// node2 with `bootstrap: true`, while it is still asking its peers.
class TwoFoundersTest : public BootstrapTest {
 protected:
  void Meet(bool we_are_restored, bool they_are_restored) {
    options_.bootstrap = true;
    options_.founding_state = [we_are_restored](const env::KvReader&) {
      FoundingState state;
      state.restored = we_are_restored;
      return state;
    };
    v1::PeerMessage message;
    v1::Identity* const theirs = message.mutable_hello()->mutable_identity();
    *theirs = ToProto(identity_, /*bootstrap=*/true);
    theirs->set_node("node1");
    theirs->set_restored(they_are_restored);
    bootstrap_.OnHello(NodeId(0), message);
  }
  std::string Halt() const {
    return process_.halts.empty() ? "" : std::string(process_.halts[0].message());
  }
};

TEST_F(TwoFoundersTest, TheRestoredOneSaysSoGoesOnAndIsNeverAdmitted) {
  Meet(/*we_are_restored=*/true, /*they_are_restored=*/false);
  EXPECT_EQ(Halt(), "");
  v1::PeerMessage reply;
  ASSERT_TRUE(reply.ParseFromString(network_.sent.at(0)));
  EXPECT_TRUE(reply.hello_reply().identity().restored());
  Admit(kStore);
  EXPECT_FALSE(member_);
}

TEST_F(TwoFoundersTest, TheEmptyOneStops) {
  Meet(/*we_are_restored=*/false, /*they_are_restored=*/true);
  EXPECT_THAT(Halt(), testing::HasSubstr("Set raft.bootstrap to false on node2"));
}

TEST_F(TwoFoundersTest, TwoRestoredOnesStop) {
  Meet(/*we_are_restored=*/true, /*they_are_restored=*/true);
  EXPECT_THAT(Halt(), testing::HasSubstr("both hold a restored snapshot"));
}

TEST_F(TwoFoundersTest, TwoEmptyOnesStop) {
  Meet(/*we_are_restored=*/false, /*they_are_restored=*/false);
  EXPECT_THAT(Halt(), testing::HasSubstr("only one node founds the cluster"));
}

class FounderTest : public BootstrapTest {
 protected:
  FounderTest() { options_.bootstrap = true; }
  void Answer(uint32_t node, uint32_t newest) {
    v1::PeerMessage message;
    *message.mutable_hello_reply()->mutable_identity() = ToProto(identity_, /*bootstrap=*/false);
    message.set_newest_version(newest);
    bootstrap_.OnHello(NodeId(node), message);
  }
};

TEST_F(FounderTest, FoundsAtTheNewestVersionThatAllNodesKnow) {
  Answer(0, 9);
  EXPECT_EQ(bootstrap_.founding_version(), std::nullopt);
  Answer(2, shard::kNewestClusterVersion + 1);
  EXPECT_EQ(bootstrap_.founding_version(), 9u);
}

TEST_F(FounderTest, FoundsAtNoVersionBeyondItsOwn) {
  for (const uint32_t node : {0u, 2u}) Answer(node, shard::kNewestClusterVersion + 1);
  EXPECT_EQ(bootstrap_.founding_version(), shard::kNewestClusterVersion);
}

TEST_F(BootstrapTest, AWaitingNodeDoesNotStopForAnotherWaitingNodesConfig) {
  v1::PeerMessage message;
  message.mutable_hello()->mutable_identity()->set_num_shards(5);
  bootstrap_.OnHello(NodeId(2), message);
  EXPECT_TRUE(process_.halts.empty());
  message.mutable_hello()->mutable_identity()->set_bootstrap(true);
  bootstrap_.OnHello(NodeId(0), message);
  EXPECT_EQ(process_.halts.size(), 1u) << "the founder's config decides";
}

}  // namespace
}  // namespace cluster
}  // namespace graphdb
