// Checks the verdicts and the refusals of rules D1 and D3 on written-out cases.
#include "core/cluster/scrub/findings.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::cluster::scrub {
namespace {

// A letter is a hash, and a capital the same hash on a replica that was blamed before. '-' is a
// node that is down, and '!' one with damaged files. Nodes are numbered from 1.
std::string VerdictOn(const std::string& replicas, size_t doubted_node = 0) {
  std::vector<Testimony> testimonies;
  for (const char replica : replicas) {
    Testimony& one = testimonies.emplace_back();
    one.node = absl::StrCat(testimonies.size());
    if (replica == '-') continue;
    one.digest.set_state(replica == '!' ? v1::ReplicaDigest::DAMAGED : v1::ReplicaDigest::DONE);
    one.digest.set_hash(std::string(1, static_cast<char>(replica | ' ')));
    one.digest.set_blamed(replica < 'a');
    one.digest.set_doubted(testimonies.size() == doubted_node);
  }
  const v1::ReplicaCheck check = Judge(testimonies);
  return absl::StrCat("equal ", absl::StrJoin(check.equal(), ""), ", differing ",
                      absl::StrJoin(check.differing(), ""), ", disputed ",
                      absl::StrJoin(check.disputed(), ""));
}

TEST(JudgeTest, BlamesOnlyAReplicaThatDiffersFromTwoThatAgree) {
  EXPECT_EQ(VerdictOn("aaa"), "equal 123, differing , disputed ");
  EXPECT_EQ(VerdictOn("baa"), "equal 23, differing 1, disputed ");
  EXPECT_EQ(VerdictOn("aa-b-"), "equal 12, differing 4, disputed ");
  EXPECT_EQ(VerdictOn("aabbb"), "equal 345, differing 12, disputed ");
  EXPECT_EQ(VerdictOn("ab-"), "equal , differing , disputed 12");
  EXPECT_EQ(VerdictOn("ab!"), "equal , differing , disputed 12");
  EXPECT_EQ(VerdictOn("abc"), "equal , differing , disputed 123");
  EXPECT_EQ(VerdictOn("aabbc"), "equal , differing , disputed 12345");
}

TEST(JudgeTest, ReplicasThatWereBlamedHaveNoVoteButCanBeCleared) {
  EXPECT_EQ(VerdictOn("BBa--"), "equal 3, differing , disputed ");
  EXPECT_EQ(VerdictOn("Aaa"), "equal 123, differing , disputed ");
  EXPECT_EQ(VerdictOn("Baa"), "equal 23, differing 1, disputed ");
}

TEST(JudgeTest, AVersionThatContradictsItselfNeverPrevailsOverAnother) {
  EXPECT_EQ(VerdictOn("aaa", 1), "equal 123, differing , disputed ");
  EXPECT_EQ(VerdictOn("baa", 1), "equal 23, differing 1, disputed ");
  EXPECT_EQ(VerdictOn("ba-", 1), "equal 2, differing , disputed ");
  EXPECT_EQ(VerdictOn("bba", 1), "equal 3, differing , disputed ");
  EXPECT_EQ(VerdictOn("bac", 1), "equal , differing , disputed 23");
}

// One shard on all nodes: 'o' is intact, '-' down, '!' damaged and '?' disputed.
std::string RefusalForFirst(const std::string& states) {
  v1::MetaStateView meta;
  meta.set_num_shards(1);
  v1::ReplicaReport* const report = meta.add_replicas();
  std::vector<v1::NodeScrub> nodes;
  for (const char state : states) {
    v1::NodeScrub& node = nodes.emplace_back();
    node.set_name(absl::StrCat("node", nodes.size()));
    node.set_store(nodes.size());
    report->add_voters()->set_store(node.store());
    if (state == '-') node.set_error("down");
    if (state == '!') node.mutable_record()->mutable_damage()->add_groups(0);
    if (state != '-') node.add_replicas()->set_disputed(state == '?');
  }
  return std::string(CheckRebuild("node1", StoreId(1), meta, nodes).message());
}

TEST(RebuildTest, NeedsAnIntactMajorityOnOtherNodes) {
  for (const char* const safe : {"!oo", "-oo", "ooo", "!!ooo", "!-ooo"}) {
    EXPECT_EQ(RefusalForFirst(safe), "") << safe;
  }
  for (const auto& [states, why] : {std::pair("!", "the only copy of shard 0"),
                                    {"!o", "needs 2 intact replicas on other nodes and has 1"},
                                    {"!o-", "node3 does not answer"},
                                    {"!!o", "node2 is damaged"},
                                    {"???", "node2 disagrees"},
                                    {"!!-oo", "needs 3 intact replicas"}}) {
    EXPECT_TRUE(absl::StrContains(RefusalForFirst(states), why)) << RefusalForFirst(states);
  }
}

}  // namespace
}  // namespace graphdb::cluster::scrub
