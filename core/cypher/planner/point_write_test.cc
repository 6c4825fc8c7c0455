// Goal: a plan names its node exactly if the statement finds and changes only that one.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/cypher/api/query.h"

namespace graphdb::cypher {
namespace {

std::string WrittenNodeOf(const std::string& text) {
  const auto plan = Prepare(text, {});
  if (!plan.ok()) return std::string(plan.status().message());
  const std::optional<NamedNode>& node = (*plan)->written_node();
  if (!node.has_value()) return "none";
  const auto shown = [](const NamedNode::Operand& operand) {
    return operand.parameter.empty() ? absl::StrCat(operand.literal.integer())
                                     : "$" + operand.parameter;
  };
  std::string named = node->id.has_value() ? "id=" + shown(*node->id) : "";
  for (const std::string& label : node->labels) absl::StrAppend(&named, ":", label);
  for (const auto& [name, operand] : node->properties) {
    absl::StrAppend(&named, " ", name, "=", shown(operand));
  }
  return named;
}

TEST(PointWriteTest, NamesTheNode) {
  EXPECT_EQ(WrittenNodeOf("MATCH (n) WHERE id(n) = $id SET n.v = $v"), "id=$id");
  EXPECT_EQ(WrittenNodeOf("MATCH (n) WHERE n.v > 1 AND $e = elementId(n) DELETE n"), "id=$e");
  EXPECT_EQ(WrittenNodeOf("MATCH (n:A {k: 7}) REMOVE n.v RETURN n"), ":A k=7");
  EXPECT_EQ(WrittenNodeOf("MATCH (n:A WHERE n.j = 1) WHERE n.k = $k SET n:B"), ":A j=1 k=$k");
  EXPECT_EQ(WrittenNodeOf("MERGE (n:A {k: $k}) ON CREATE SET n.v = 0"), ":A k=$k");
}

TEST(PointWriteTest, NamesNoneForOtherStatements) {
  for (const char* text : {
           "MATCH (n) WHERE id(n) = 1 RETURN n",
           "EXPLAIN MATCH (n) WHERE id(n) = 1 SET n.v = 1",
           "MATCH (n) WHERE id(n) > 1 SET n.v = 1",
           "MATCH (n) WHERE id(n) = 1 OR n.v = 2 SET n.v = 1",
           "MATCH (n {k: 1}) SET n.v = 1",
           "MATCH (n:A) WHERE n.k = n.j SET n.v = 1",
           "MATCH (n:A {k: 1}) DETACH DELETE n",
           "MATCH (n:A {k: 1}) SET n.v = COUNT { (m) }",
           "MATCH (n:A {k: 1})-->(m) SET m.v = 1",
           "MATCH (n:A {k: 1}), (m) SET m.v = 1",
           "MATCH (n:A {k: 1}) CREATE (n)-[:R]->()",
       }) {
    EXPECT_EQ(WrittenNodeOf(text), "none") << text;
  }
}

}  // namespace
}  // namespace graphdb::cypher
