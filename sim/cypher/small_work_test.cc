// Searches that no index serves alone: rare types, nodes without a property, and best matches.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/cypher/test_cluster.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

using testing::ElementsAre;

class SmallWorkTest : public testing::Test {
 protected:
  SmallWorkTest() {
    cluster_.Query("CREATE INDEX FOR (p:P) ON (p.at)");
    cluster_.Query("UNWIND range(1, 600) AS i CREATE (p:P {i: i, at: i})-[:COMMON]->(p)");
    cluster_.RunFor(Duration::Seconds(2));
    ResetCoverCounts();
  }
  ~SmallWorkTest() override { SetActiveMutant(""); }

  std::string TimestampOf(const std::string& write) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(write);
    return std::to_string(cluster_.Call(NodeId(0), request).response.commit_timestamp());
  }
  std::vector<int64_t> Numbers(const std::string& text, const std::string& at = "") {
    std::vector<int64_t> numbers;
    const v1::QueryRows rows = cluster_.Query(text, at);
    for (const v1::Row& row : rows.rows()) numbers.push_back(row.values(0).int_value());
    return numbers;
  }

  static void KeepThePast(cluster::NodeOptions* options) { options->history = {}; }

  TestCluster cluster_{{}, KeepThePast, {.nodes = 1, .shards = 2}};
};

TEST_F(SmallWorkTest, NodesWithoutThePropertyComeFirstInDescendingOrder) {
  const std::string last = "MATCH (p:P) RETURN p.i ORDER BY p.at DESC LIMIT 2";
  EXPECT_THAT(Numbers(last), ElementsAre(600, 599));
  cluster_.Query("MATCH (p:P {at: 5}) REMOVE p.at");
  EXPECT_THAT(Numbers(last), ElementsAre(5, 600));
  cluster_.Query("MATCH (p:P {i: 5}) SET p.at = 599.5");
  EXPECT_THAT(Numbers(last), ElementsAre(600, 5));
  EXPECT_GE(CoverCounts()["txn.short_list_used"], 4u);
}

TEST_F(SmallWorkTest, TheListOfARareTypeOutlastsItsMembers) {
  const std::string rare = "MATCH ()-[r:RARE]->() RETURN r.round";
  for (int round = 1; round <= 20; ++round) {
    cluster_.Query("MATCH (p:P) CREATE (p)-[:RARE {round: " + std::to_string(round) + "}]->(p)");
    cluster_.Query("MATCH (p)-[r:RARE]->() WHERE p.i <> " + std::to_string(round) +
                   " OR r.round <> p.i DELETE r");
    cluster_.RunFor(Duration::Seconds(1));
    ResetCoverCounts();
    ASSERT_THAT(Numbers(rare), ElementsAre(round));
  }
  EXPECT_EQ(CoverCounts()["txn.short_list_used"], 2u);
  EXPECT_THAT(cluster_.Query("EXPLAIN MATCH ()-[r:RARE]->() RETURN count(r)").DebugString(),
              testing::HasSubstr("RelationshipCount"));
}

TEST_F(SmallWorkTest, AListDoesNotDependOnTheTimestampOfItsFirstSearch) {
  const auto is_right = [this](const std::string& type, bool past_first) {
    const std::string before = TimestampOf("CREATE ()-[:" + type + " {n: 1}]->(:P {at: -1})");
    cluster_.Query("MATCH (p:P {at: -1}) DETACH DELETE p CREATE ()-[:" + type + " {n: 2}]->()");
    const std::string search = "MATCH ()-[r:" + type + "]->() RETURN r.n";
    Numbers(search, past_first ? before : "");
    return Numbers(search, past_first ? "" : before) == std::vector<int64_t>{past_first ? 2 : 1};
  };
  EXPECT_TRUE(is_right("A", true));
  EXPECT_TRUE(is_right("B", false));
  SetActiveMutant("rule-X13.later-writes");
  EXPECT_FALSE(is_right("C", true));
  SetActiveMutant("rule-X13.older-search");
  EXPECT_FALSE(is_right("D", false));
}

TEST_F(SmallWorkTest, TheShardsSelectTheBestMatches) {
  cluster_.Query("CREATE FULLTEXT INDEX notes FOR (n:Note) ON EACH [n.text]");
  cluster_.Query("UNWIND range(1, 9000) AS i CREATE (:Note {i: i, text: 'common words here'})");
  // A shorter text is the better match.
  cluster_.Query("MATCH (n:Note) WHERE n.i < 3 SET n.text = ['common words', 'common'][n.i - 1]");
  cluster_.RunFor(Duration::Seconds(2));
  const std::string best =
      "CALL db.index.fulltext.queryNodes('notes', 'common') YIELD node RETURN node.i LIMIT ";
  EXPECT_THAT(Numbers(best + "2"), ElementsAre(2, 1));
  cluster_.Query("MATCH (n:Note {i: 2}) DELETE n");
  EXPECT_THAT(Numbers(best + "1"), ElementsAre(1));
  EXPECT_EQ(CoverCounts()["txn.ranked_on_shards"], 2u);
  SetActiveMutant("rule-X9.follows-garbage");
  cluster_.Query("CREATE (:Note {i: 0, text: 'common'})");
  cluster_.Query("MATCH (n:Note {i: 0}) SET n.text = 'other'");
  EXPECT_THAT(Numbers(best + "1"), ElementsAre(0));
}

}  // namespace
}  // namespace graphdb::sim
