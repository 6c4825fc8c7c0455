// Goal: neither results nor charges of memory depend on whether a list of floats is packed.
// Method: the list of separate values gives each expected result.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/cypher/api/datum_proto.h"
#include "core/cypher/testing/run_query.h"

namespace graphdb::cypher {
namespace {

const std::vector<double> kEmbedding = {0.5, -0.0, 3, 4, 5, 6, 7, 8, 1e30};

Datum PackedEmbedding() { return Datum::PackedList(graph::PackFloats(kEmbedding)); }

Datum SeparateEmbedding() {
  DatumList items;
  for (const double item : kEmbedding) items.push_back(Datum::Float(item));
  return Datum::List(items);
}

void ExpectSameList(const Datum& actual, const Datum& expected) {
  EXPECT_EQ(actual.MemoryBytes(), expected.MemoryBytes());
  EXPECT_EQ(actual.HeldBytes(), expected.HeldBytes());
  EXPECT_EQ(actual.depth(), expected.depth());
  EXPECT_EQ(actual.revision(), expected.revision());
  v1::Value messages[2];
  ToProto(actual, &messages[0]);
  ToProto(expected, &messages[1]);
  EXPECT_EQ(messages[0].SerializeAsString(), messages[1].SerializeAsString());
  EXPECT_EQ(actual.ToString(), expected.ToString());
}

TEST(PackedDatumTest, BehavesAsItsItemsAlsoWhenItGrows) {
  Datum packed = PackedEmbedding();
  Datum plain = SeparateEmbedding();
  ExpectSameList(packed, plain);
  EXPECT_EQ(packed.numbers(), plain.numbers());
  const Datum sharing = Datum::PackedList(packed.packed_list());
  packed.AppendItem(Datum::String("x"));
  plain.AppendItem(Datum::String("x"));
  ExpectSameList(packed, plain);
  ExpectSameList(sharing, SeparateEmbedding());
}

TEST(PackedDatumTest, APropertySharesTheFloatsAndIsChargedForItsItems) {
  const auto node_with = [](const Datum& value) {
    const auto record = std::make_shared<NodeRecord>();
    EXPECT_TRUE(ToGraphValue(value, &record->node.properties["v"]));
    return Datum::Node(record);
  };
  const Datum packed = PackedEmbedding();
  const Datum node = node_with(packed);
  EXPECT_EQ(node.MemoryBytes(), node_with(SeparateEmbedding()).MemoryBytes());
  EXPECT_EQ(FromGraphValue(node.node()->node.properties["v"]).packed_list(), packed.packed_list());
}

TEST(PackedDatumTest, EachFormOfAParameterGivesTheSameList) {
  for (const size_t separate : {size_t{0}, size_t{2}, kEmbedding.size()}) {
    v1::Value message;
    v1::ListValue& list = *message.mutable_list_value();
    for (size_t i = 0; i < separate; ++i) list.add_items()->set_float_value(kEmbedding[i]);
    for (size_t i = separate; i < kEmbedding.size(); ++i) list.add_floats(kEmbedding[i]);
    EXPECT_TRUE(FromProto(message, 2)->is_packed_list());
    ExpectSameList(*FromProto(message, 2), SeparateEmbedding());
    EXPECT_FALSE(FromProto(message, 1).ok());
  }
}

TEST(PackedDatumTest, StatementsGiveTheSameResults) {
  for (const char* text :
       {"RETURN $v AS a, size($v) AS b, $v[-1] AS c, $v[1..3] AS d, $v + 1 AS e, 3 IN $v AS f",
        "RETURN toFloatList($v) AS a, toIntegerList($v[..3]) AS b, valueType($v) AS c",
        "RETURN vector.similarity.cosine($v, reverse($v)) AS a, apoc.coll.sumLongs($v[..3]) AS b",
        "RETURN apoc.text.join($v, '') AS a",
        "UNWIND [$v, [x IN $v | x]] AS v RETURN count(DISTINCT v) AS a",
        "CREATE (n {v: $v}) RETURN n, n.v[2] AS a, n.v = $v AS b"}) {
    const auto run = [text](Datum list) {
      MemoryGraph stored;
      RunOptions options;
      options.parameters["v"] = std::move(list);
      const absl::StatusOr<QueryResult> result = RunQuery(stored, text, options);
      return result.ok() ? ToTable(*result) : std::string(result.status().message());
    };
    EXPECT_EQ(run(PackedEmbedding()), run(SeparateEmbedding())) << text;
  }
}

}  // namespace
}  // namespace graphdb::cypher
