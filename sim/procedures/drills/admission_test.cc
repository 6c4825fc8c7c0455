// A node is listed as active once the cluster has recorded it, even if it has missed its admission.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

constexpr NodeId kNewcomer(2);

class MissedAdmissionTest : public testing::Test {
 protected:
  MissedAdmissionTest() {
    FaultAction crash;
    crash.target.node = kNewcomer;
    world_.Apply(crash);
    cluster_.RunFor(Duration::Seconds(5));
    v1::MembershipRequest replace;
    replace.mutable_replace()->set_name("node3");
    Ask(replace);
    world_.fabric().SetSendListener([this](NodeId from, NodeId to, absl::string_view bytes) {
      v1::PeerMessage message;
      const bool admits = message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
                          message.has_admit();
      admissions_ += admits ? 1 : 0;
      world_.fabric().Heal(from, to);
      if (admits && loses_) world_.fabric().Cut(from, to);
    });
    world_.Wipe(kNewcomer);
    while (admissions_ == 0) GRAPHDB_CHECK(world_.Step());
  }

  v1::MembershipState Ask(const v1::MembershipRequest& command) {
    v1::ClientRequest request;
    *request.mutable_admin()->mutable_membership() = command;
    request.set_timeout_ms(30'000);
    const v1::ClientResponse response = cluster_.Call(NodeId(0), request).response;
    EXPECT_EQ(response.error().message(), "");
    return response.admin().membership();
  }
  v1::MembershipState Balance() {
    v1::MembershipRequest balance;
    balance.mutable_balance();
    return Ask(balance);
  }

  bool loses_ = true;
  int admissions_ = 0;
  TestCluster cluster_;
  World& world_ = cluster_.world();
};

TEST_F(MissedAdmissionTest, ItIsRepeatedWithinASecond) {
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_GT(admissions_, 1);
}

TEST_F(MissedAdmissionTest, ABalanceWaitsForTheNode) {
  world_.loop().After(Duration::Seconds(3), world_.ClientLife(0), "test.heal",
                      [this] { loses_ = false; });
  EXPECT_THAT(Balance().passed_over(), testing::IsEmpty());
}

TEST_F(MissedAdmissionTest, ABalancePassesOverANodeThatNeverJoins) {
  EXPECT_THAT(Balance().passed_over(), testing::ElementsAre("node3"));
}

}  // namespace
}  // namespace graphdb::sim
