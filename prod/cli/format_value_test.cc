#include "prod/cli/format_value.h"

#include <limits>

#include "gtest/gtest.h"
#include "nlohmann/json.hpp"

namespace graphdb::cli {
namespace {

v1::Value Int(int64_t v) {
  v1::Value value;
  value.set_int_value(v);
  return value;
}
v1::Value Text(const std::string& v) {
  v1::Value value;
  value.set_string_value(v);
  return value;
}
v1::Value Float(double v) {
  v1::Value value;
  value.set_float_value(v);
  return value;
}

TEST(FormatValueTest, TextIsCypher) {
  EXPECT_EQ(ValueText(v1::Value()), "null");
  EXPECT_EQ(ValueText(Int(-3)), "-3");
  EXPECT_EQ(ValueText(Float(1)), "1.0");
  EXPECT_EQ(ValueText(Float(0.1)), "0.1");
  EXPECT_EQ(ValueText(Float(1e300)), "1e+300");
  EXPECT_EQ(ValueText(Float(-123456789012345)), "-123456789012345.0");
  EXPECT_EQ(ValueText(Float(1e-310)), "1e-310");
  EXPECT_EQ(ValueText(Float(5e-324)), "5e-324") << "the smallest there is";
  EXPECT_EQ(ValueText(Text("it's\n\x01")), "'it\\'s\\n\\u0001'");
  v1::Value node;
  node.mutable_node_value()->set_id(12);
  node.mutable_node_value()->add_labels("Person");
  node.mutable_node_value()->add_labels("odd label");
  v1::MapEntry* entry = node.mutable_node_value()->mutable_properties()->add_entries();
  entry->set_key("name");
  *entry->mutable_value() = Text("Alice");
  EXPECT_EQ(ValueText(node), "(#12:Person:`odd label` {name: 'Alice'})");
  EXPECT_EQ(ValueJson(node).dump(),
            R"({"id":12,"labels":["Person","odd label"],"properties":{"name":"Alice"},)"
            R"("element_id":"12"})");
}

TEST(FormatValueTest, EveryIdOfAnElementIsAlsoAString) {
  v1::Value value;
  v1::PathValue* const path = value.mutable_list_value()->add_items()->mutable_path_value();
  path->add_nodes()->set_id(9007199254740993);
  v1::RelationshipValue* const edge = path->add_relationships();
  edge->set_id(3306571175288370911);
  edge->set_type("R");
  edge->set_start(9007199254740993);
  edge->set_end(7);
  EXPECT_EQ(ValueJson(value)[0]["nodes"][0]["element_id"].dump(), R"("9007199254740993")");
  EXPECT_EQ(ValueJson(value)[0]["relationships"][0].dump(),
            R"({"id":3306571175288370911,"type":"R","start":9007199254740993,"end":7,)"
            R"("properties":{},"element_id":"3306571175288370911",)"
            R"("start_element_id":"9007199254740993","end_element_id":"7"})");
}

TEST(FormatValueTest, JsonHasNoNumberForInfinity) {
  EXPECT_EQ(ValueJson(Float(std::numeric_limits<double>::infinity())).dump(), "\"Infinity\"");
  EXPECT_EQ(ValueJson(Int(std::numeric_limits<int64_t>::max())).dump(), "9223372036854775807");
}

TEST(FormatValueTest, DeepNestingIsCut) {
  v1::Value value;
  v1::Value* inner = &value;
  for (int i = 0; i < kNestingMax; ++i) inner = inner->mutable_list_value()->add_items();
  EXPECT_EQ(ValueText(value).find("..."), std::string::npos);
  inner->mutable_list_value()->add_items();
  EXPECT_NE(ValueText(value).find("..."), std::string::npos);
}

}  // namespace
}  // namespace graphdb::cli
