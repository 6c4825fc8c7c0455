// Users are added and removed while nodes crash and are cut off. The simulator takes a request's
// user name on trust; passwords are checked in prod/frontend.
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/operations/faulty_cluster.h"

namespace graphdb::sim {
namespace {

constexpr int kSteps = 25;
// A node that has applied a change has stored it after this long.
constexpr Duration kStoredWithin = Duration::Seconds(1);

v1::ClientRequest As(const std::string& user, v1::ClientRequest request) {
  request.mutable_credentials()->set_user(user);
  return request;
}

v1::ClientRequest Add(const std::string& name, v1::Role role = v1::ROLE_READER) {
  v1::ClientRequest request;
  v1::UserChange* const change = request.mutable_admin()->mutable_user()->mutable_add();
  change->set_name(name);
  change->set_role(role);
  return As("root", request);
}

v1::ClientRequest Remove(const std::string& name) {
  v1::ClientRequest request;
  request.mutable_admin()->mutable_user()->set_remove(name);
  return As("root", request);
}

// No name is used twice, so a user who has been removed must never be let in again.
class UsersRun {
 public:
  explicit UsersRun(FaultyCluster& cluster) : cluster_(cluster) {}

  void Run() {
    ASSERT_TRUE(Succeeded(cluster_.Insist(Add("root", v1::ROLE_ADMIN))));
    cluster_.RunFor(kStoredWithin * 2);
    for (int step = 0; step < kSteps && !::testing::Test::HasFailure(); ++step) {
      cluster_.Disturb();
      if (cluster_.rng().Chance(1, 2)) cluster_.world().StartWhoIsDown();
      Probe();
      if (present_.empty() || cluster_.rng().Chance(1, 2)) {
        AddTwo(step);
      } else {
        RemoveOne();
      }
      Probe();
      cluster_.RunFor(cluster_.rng().UniformDuration(Duration::Seconds(3)));
    }
    cluster_.world().EndFaults();
    ReplaceANode();
    CheckFinalState();
  }

  size_t removals() const { return removed_.size(); }

 private:
  struct Knowledge {
    uint64_t incarnation = 0;       // in which the command reached the node
    std::optional<Duration> since;  // when the node first refused the user by name
    bool stored = false;
  };

  bool Reached(const CallResult& result, NodeId node) {
    return !absl::c_linear_search(result.response.admin().users().nodes_not_reached(),
                                  NodeName(node));
  }

  // Concurrent commands must not overwrite each other.
  void AddTwo(int step) {
    std::map<std::string, FaultyCluster::Pending> calls;
    for (const char* const prefix : {"a", "b"}) {
      const std::string name = absl::StrCat(prefix, step);
      calls[name] = cluster_.Send(cluster_.DrawNode(), Add(name));
    }
    for (const auto& [name, call] : calls) {
      const CallResult result = cluster_.Await(call);
      if (!Succeeded(result)) continue;
      present_.insert(name);
      const NodeId node = cluster_.DrawNode();
      if (!Reached(result, node)) continue;
      EXPECT_NE(Ask(node, name).response.error().reason(), v1::NOT_LOGGED_IN) << name;
    }
  }

  void RemoveOne() {
    const std::string name = present_.extract(present_.begin()).value();
    const CallResult result = cluster_.Call(cluster_.DrawNode(), Remove(name));
    if (!Succeeded(result)) return;
    auto& nodes = removed_[name];
    for (uint32_t n = 0; n < cluster_.nodes(); ++n) {
      if (Reached(result, NodeId(n))) {
        nodes[NodeId(n)].incarnation = cluster_.world().incarnation(NodeId(n));
      }
    }
  }

  // A node answers this without the others, so nothing but its list of users can refuse it.
  CallResult Ask(NodeId node, const std::string& user) {
    v1::ClientRequest request;
    request.mutable_admin()->mutable_raft_stats();
    return cluster_.Call(node, As(user, request));
  }

  void Probe() {
    for (auto& [name, nodes] : removed_) {
      for (auto& [node, known] : nodes) ProbeRemoved(name, node, &known);
    }
    for (uint32_t n = 0; n < cluster_.nodes(); ++n) {
      EXPECT_FALSE(Succeeded(Ask(NodeId(n), ""))) << NodeName(NodeId(n)) << " lets anybody in";
    }
    if (!present_.empty()) {
      cluster_.Send(cluster_.DrawNode(), As(*present_.rbegin(), Statement("CREATE ()")));
    }
  }

  void ProbeRemoved(const std::string& name, NodeId node, Knowledge* known) {
    const CallResult result = Ask(node, name);
    const bool same_start = cluster_.world().incarnation(node) == known->incarnation;
    if (same_start || known->stored) {
      EXPECT_FALSE(Succeeded(result)) << NodeName(node) << " lets " << name << " in";
    }
    if (!same_start || result.response.error().reason() != v1::NOT_LOGGED_IN) return;
    const Duration now = cluster_.world().now();
    known->since = known->since.value_or(now);
    known->stored = now - known->since.value_or(now) > kStoredWithin;
  }

  // Once it is a member, the new node must not mistake its empty state for "no users".
  void ReplaceANode() {
    ASSERT_TRUE(cluster_.AwaitSettled(As("root", {}).credentials()));
    const NodeId node(cluster_.nodes() - 1);
    cluster_.world().Wipe(node);
    v1::ClientRequest replace;
    replace.mutable_admin()->mutable_membership()->mutable_replace()->set_name(NodeName(node));
    ASSERT_TRUE(Succeeded(cluster_.Insist(As("root", replace), NodeId(0))));
    const Duration end = cluster_.world().now() + FaultyCluster::kPatience;
    while (Ask(node, "").response.error().reason() != v1::NOT_LOGGED_IN) {
      ASSERT_FALSE(Succeeded(cluster_.Call(node, Statement("MATCH (n) RETURN count(n)"))));
      ASSERT_LT(cluster_.world().now(), end);
    }
  }

  void CheckFinalState() {
    const v1::ClientRequest count = As("root", Statement("MATCH (n) RETURN count(n)"));
    for (uint32_t n = 0; n < cluster_.nodes(); ++n) {
      const CallResult counted = cluster_.Insist(count, NodeId(n));
      ASSERT_TRUE(Succeeded(counted)) << counted.response.ShortDebugString();
      EXPECT_EQ(counted.response.rows().rows(0).values(0).int_value(), 0) << "a reader wrote";
      for (const std::string& name : present_) EXPECT_TRUE(Succeeded(Ask(NodeId(n), name))) << name;
      for (const auto& [name, nodes] : removed_) {
        EXPECT_EQ(Ask(NodeId(n), name).response.error().reason(), v1::NOT_LOGGED_IN) << name;
      }
    }
  }

  FaultyCluster& cluster_;
  std::set<std::string> present_;  // readers whose addition was acknowledged
  std::map<std::string, std::map<NodeId, Knowledge>> removed_;
};

TEST(UsersTest, AChangeHoldsOnEveryNodeThatItReached) {
  size_t removals = 0;
  const uint64_t seeds =
      ForEachSeed(std::getenv("GRAPHDB_SEEDS"), 100, [&removals](FaultyCluster& cluster) {
        UsersRun run(cluster);
        run.Run();
        removals += run.removals();
      });
  EXPECT_GT(removals, seeds);
}

// The last node hears of a change of users from its peers, but never receives it from the leader.
// Returns false if it leads the meta group or receives the change after an election.
bool LoseAChangeOfUsers(FaultyCluster& cluster, NodeId survivor) {
  NodeId leader = survivor;
  for (uint32_t n = 0; n < cluster.nodes(); ++n) {
    cluster.world().VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (view.group == kMetaGroup && view.is_leader) leader = NodeId(n);
    });
  }
  if (leader == survivor) return false;
  cluster.Cut(leader, survivor);
  cluster.Send(NodeId(1 - leader.value()), Remove("ada"));
  cluster.RunFor(Duration::Milliseconds(200));
  for (uint32_t n = 0; n < survivor.value(); ++n) cluster.Crash(NodeId(n));
  cluster.HealNetwork();
  v1::ClientRequest stats;
  stats.mutable_admin()->mutable_raft_stats();
  const CallResult result = cluster.Call(survivor, As("root", stats));
  return absl::StrContains(result.response.error().message(), "is catching up");
}

// The advice of docs/operating/nodes.md for a survivor that refuses every client.
TEST(UsersTest, ASurvivorThatHasLostAChangeCanBeRecoveredAfterARestart) {
  int recovered = 0;
  ForEachSeed(nullptr, 20, [&recovered](FaultyCluster& cluster) {
    const NodeId survivor(2);
    if (cluster.nodes() != 3) return;
    ASSERT_TRUE(cluster.AwaitSettled());
    ASSERT_TRUE(Succeeded(cluster.Insist(Add("root", v1::ROLE_ADMIN))));
    ASSERT_TRUE(Succeeded(cluster.Insist(Add("ada"))));
    cluster.RunFor(kStoredWithin * 2);
    if (!LoseAChangeOfUsers(cluster, survivor)) return;
    cluster.Crash(survivor);
    cluster.Restart(survivor);
    v1::ClientRequest request;
    v1::RecoverRequest* const recover = request.mutable_admin()->mutable_recover();
    for (const uint32_t n : {0, 1}) recover->add_lost(NodeName(NodeId(n)));
    recover->set_apply(true);
    ASSERT_TRUE(Succeeded(cluster.Insist(As("root", request), survivor)));
    EXPECT_TRUE(Succeeded(cluster.Insist(Remove("ada"), survivor))) << "the removal was not lost";
    const v1::ClientRequest read = Statement("MATCH (n) RETURN count(n)");
    EXPECT_TRUE(Succeeded(cluster.Insist(As("root", read), survivor)));
    EXPECT_EQ(cluster.Call(survivor, As("ada", read)).response.error().reason(), v1::NOT_LOGGED_IN);
    ++recovered;
  });
  EXPECT_GT(recovered, 0);
}

}  // namespace
}  // namespace graphdb::sim
