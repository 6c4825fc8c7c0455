// A search takes its label from a dynamic one. The reference is the plain plan, which tests the
// label of every node.
#include <string>
#include <vector>

#include "core/cypher/testing/run_query.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

MemoryGraph Graph(bool indexed) {
  MemoryGraph graph;
  EXPECT_TRUE(RunQuery(graph,
                       "UNWIND range(0, 29) AS i CREATE (:A {id: i}), (:B {id: i, l: 'A'}), "
                       "(:A:B {id: i + 15}), (:C {id: i}), ({id: i})")
                  .ok());
  if (indexed) graph.indexes.push_back({"by_id", "A", {"id"}});
  return graph;
}

std::string OutcomeOf(MemoryGraph graph, const std::string& text) {
  const absl::StatusOr<QueryResult> result = RunQuery(graph, text);
  if (result.ok()) return ToTable(*result);
  const std::string message(result.status().message());
  const size_t after_position = message.find(':');
  return message.substr(after_position, message.find_first_of("(\n") - after_position);
}

TEST(DynamicLabelTest, TheResultsAreThoseOfThePlainPlan) {
  const std::string nodes = " RETURN l, i, labels(n) AS s, n.id AS id ORDER BY l, i, s, id";
  for (const bool indexed : {false, true}) {
    for (const char* labels : {"['A', 'A', 'B', 'A', 'D']", "[['B', 'A'], [], ['C']]",
                               "['A', null]", "['A', '']", "['B', 1]"}) {
      for (const char* clause :
           {"MATCH (n:$(l) {id: i})", "MATCH (n:$(l)) WHERE n.id > i", "MATCH (n:$(l))",
            "MATCH (n:$any(l) {id: i})", "MATCH (n:!$(l) {id: i})", "MATCH (n:C|$(l) {id: i})",
            "OPTIONAL MATCH (n:B:$(l) {id: i})", "MATCH (n) WHERE n:$(l) AND n.id IN [i, 3]",
            "MATCH (m:B {id: i}) MATCH (n:$(coalesce(m.l, 'C')) {id: i})", "MERGE (n:$(l) {id: i})",
            "MERGE (n:$(l) {id: i}) ON MATCH SET n:D"}) {
        const std::string text =
            std::string("UNWIND [20, 50, 20] AS i UNWIND ") + labels + " AS l " + clause + nodes;
        EXPECT_EQ(OutcomeOf(Graph(indexed), text),
                  OutcomeOf(Graph(indexed), "/*+ plain */ " + text))
            << text;
      }
    }
  }
}

TEST(DynamicLabelTest, OnlyNodesOfTheLabelAreRead) {
  for (const auto& [text, most] : std::vector<std::pair<std::string, int>>{
           {"WITH 'C' AS l MATCH (n:$(l)) RETURN count(n)", 30},
           {"UNWIND range(0, 9) AS i MATCH (n:$(['A', 'C'][i % 2]) {id: i}) RETURN n", 10},
           {"UNWIND range(0, 9) AS i MERGE (n:$('A') {id: i})", 10}}) {
    MemoryGraph graph = Graph(true);
    const absl::StatusOr<QueryResult> result = RunQuery(graph, text);
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_EQ(result->calls.nodes_found, most) << text;
  }
}

}  // namespace
}  // namespace graphdb::cypher
