// The options of the path procedures, and that they find their paths on demand.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cypher/testing/run_query.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

class PathExpanderTest : public testing::Test {
 protected:
  // The first column, joined by spaces.
  std::string Column(const std::string& text) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph_, text);
    if (!result.ok()) return std::string(result.status().message());
    std::vector<std::string> cells;
    for (const DatumList& row : result->rows) {
      cells.push_back(row[0].is_string() ? row[0].string() : row[0].ToString());
    }
    return absl::StrJoin(cells, " ");
  }
  // Each path from the node `a`, as the names of its nodes.
  std::string Paths(absl::string_view config, absl::string_view order = " ORDER BY names") {
    return Column(absl::StrCat("MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {", config,
                               "}) YIELD path RETURN reduce(s = '', x IN nodes(path) | s + x.n) "
                               "AS names",
                               order));
  }

  MemoryGraph graph_;
};

TEST_F(PathExpanderTest, ALimitEndsTheTraversal) {
  Column("UNWIND range(1, 12) AS i CREATE (:K {i: i})");
  Column("MATCH (a:K), (b:K) WHERE a.i < b.i CREATE (a)-[:T {w: 1}]->(b)");
  for (const char* call :
       {"apoc.path.expandConfig(a, {})", "apoc.path.expandConfig(a, {bfs: false, minLevel: 20})",
        "apoc.path.expandConfig(a, {uniqueness: 'NONE'})", "apoc.path.expand(a, null, null, 1, -1)",
        "apoc.algo.allSimplePaths(a, b, '', 12)",
        "apoc.algo.dijkstra(a, b, '', 'w', 1, 9999999)"}) {
    EXPECT_EQ(Column(absl::StrCat("MATCH (a:K {i: 1}), (b:K {i: 2}) CALL ", call,
                                  " YIELD path RETURN 1 LIMIT 3")),
              "1 1 1")
        << call;
  }
}

TEST_F(PathExpanderTest, FiltersRepeatAlongThePath) {
  Column(
      "CREATE (a:X {n: 'a'})-[:R]->(b:Y {n: 'b'})-[:S]->(c:X {n: 'c'})-[:R]->(:Y {n: 'd'}), "
      "(b)-[:R]->(:Y:`p:q` {n: 'e'}), (c)-[:S]->(:X {n: 'f'})");
  EXPECT_EQ(Paths("relationshipFilter: 'R>, S>'"), "a ab abc abcd");
  EXPECT_EQ(Paths("relationshipFilter: 'R>,S>', beginSequenceAtStart: false"), "a ab abc abcf");
  EXPECT_EQ(Paths("labelFilter: 'X, Y'"), "a ab abc abcd");
  EXPECT_EQ(Paths("labelFilter: 'Y, X', beginSequenceAtStart: false"), "a ab abc abcd");
  EXPECT_EQ(Paths("labelFilter: 'Y, *', filterStartNode: true"), "");
  EXPECT_EQ(Paths("sequence: 'X, R>, >Y, S>', labelFilter: '-Y'"), "ab abcd");
  EXPECT_EQ(Paths("sequence: 'R>, Y, S>, /X', beginSequenceAtStart: false"), "abc");
  EXPECT_EQ(Paths(R"(labelFilter: '>Y:p\\:q')"), "abe");
  EXPECT_EQ(Paths("labelFilter: '-Z|Y'"), "a ab abe");
  EXPECT_EQ(Paths("labelFilter: null, sequence: null, maxLevel: 1, endNodes: null"), "a ab");
  EXPECT_EQ(Paths("minLevel: 9, optional: true"), "null");
  EXPECT_EQ(Column("CALL apoc.path.expandConfig(null, {}) YIELD path RETURN path"), "");
}

TEST_F(PathExpanderTest, OrdersAndUniqueness) {
  // Two ways of equal length to d, and a shorter one.
  Column(
      "CREATE (a {n: 'a'})-[:R {w: 1}]->()-[:R {w: 1}]->(d {n: 'd'})-[:R {w: 1}]->({n: 'e'}), "
      "(a)-[:R {w: 1}]->()-[:R {w: 2}]->(d), (a)-[:R {w: 5}]->(d)");
  Column("MATCH (x) WHERE x.n IS NULL SET x.n = 'b'");
  const auto with = [this](absl::string_view uniqueness) {
    return Paths(
        absl::StrCat("relationshipFilter: '>', minLevel: 2, uniqueness: '", uniqueness, "'"));
  };
  EXPECT_EQ(with("NONE"), "abd abd abde abde ade");
  EXPECT_EQ(with("node_global"), "ade");
  EXPECT_EQ(with("NODE_RECENT"), "ade");
  EXPECT_EQ(with("NODE_LEVEL"), "abd abde ade");
  EXPECT_EQ(with("RELATIONSHIP_GLOBAL"), "abd abd ade");
  EXPECT_EQ(with("RELATIONSHIP_RECENT"), "abd abd ade");
  EXPECT_EQ(with("RELATIONSHIP_LEVEL"), "abd abd abde ade");
  const std::string depth_first = Paths("relationshipFilter: '>', bfs: false", "");
  EXPECT_NE(depth_first.find("ab abd abde"), std::string::npos) << depth_first;
  EXPECT_NE(depth_first.find("ad ade"), std::string::npos) << depth_first;
  EXPECT_EQ(Column("MATCH (a {n: 'a'}), (e {n: 'e'}) CALL apoc.algo.dijkstra(a, e, 'R', 'w', 1, 9) "
                   "YIELD weight RETURN weight"),
            "3.0 4.0 6.0");
}

}  // namespace
}  // namespace graphdb::cypher
