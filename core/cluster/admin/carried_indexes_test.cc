// Goal: a file lists only constraints that hold for its data, and an import neither removes the
// cluster's own definitions nor keeps a constraint that may not hold.
#include "core/cluster/admin/carried_indexes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/graph/schema_proto.h"

namespace graphdb::cluster::admin {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Definitions = std::vector<graph::IndexDefinition>;

graph::IndexDefinition Index(const std::string& name) { return {name, "L", {"p"}, false}; }
graph::IndexDefinition Unique(const std::string& name) { return {name, "L", {"q"}, true}; }

v1::Schema SchemaOf(const Definitions& definitions, v1::IndexPhase phase = v1::INDEX_ONLINE,
                    uint64_t created = 1) {
  v1::Schema schema;
  for (const graph::IndexDefinition& definition : definitions) {
    v1::SchemaIndex* const index = schema.add_indexes();
    *index->mutable_definition() = graph::ToProto(definition);
    index->set_phase(phase);
    index->set_created(created);
  }
  return schema;
}

v1::MetaStateView Target(const Definitions& all, const Definitions& imported) {
  v1::MetaStateView meta;
  *meta.mutable_schema() = SchemaOf(all);
  *meta.mutable_copy()->mutable_indexes() = graph::ToProto(imported);
  return meta;
}

std::string Refusal(const v1::MetaStateView& meta, const Definitions& file) {
  return std::string(CheckOwnIndexes(meta, graph::ToProto(file)).message());
}

TEST(CarriedIndexesTest, AFileHasTheConstraintsThatWereInForceThroughout) {
  const Definitions both = {Index("i"), Unique("u")};
  EXPECT_EQ(schema::InForceThroughout(SchemaOf(both), SchemaOf(both)), both);
  for (const v1::Schema& before : {v1::Schema(), SchemaOf(both, v1::INDEX_VALIDATING),
                                   SchemaOf(both, v1::INDEX_ONLINE, /*created=*/7)}) {
    EXPECT_THAT(schema::InForceThroughout(before, SchemaOf(both)), ElementsAre(Index("i")));
  }
  EXPECT_THAT(schema::InForceThroughout(SchemaOf(both), v1::Schema()), IsEmpty());
}

TEST(CarriedIndexesTest, AnImportReplacesTheSourcesDefinitionsAndKeepsTheOwn) {
  v1::MetaStateView meta = Target({Unique("gone"), Index("own")}, {Unique("gone")});
  EXPECT_EQ(Refusal(meta, {}), "");
  EXPECT_THAT(IndexesAfterImport(meta), ElementsAre(Index("own")));
  *meta.mutable_copy()->mutable_next_indexes() = graph::ToProto(Definitions{Unique("new")});
  const Definitions after = IndexesAfterImport(meta);
  EXPECT_THAT(after, ElementsAre(Unique("new"), Index("own")));
  *meta.mutable_schema() = SchemaOf(after);
  EXPECT_EQ(IndexesAfterImport(meta), after) << "the last step may be repeated";
}

TEST(CarriedIndexesTest, AnOwnDefinitionThatCannotStayRefusesTheFile) {
  EXPECT_THAT(Refusal(Target({Unique("own")}, {}), {}), HasSubstr("DROP CONSTRAINT"));
  EXPECT_EQ(Refusal(Target({Unique("own")}, {}), {Unique("same_rule")}), "");
  EXPECT_EQ(Refusal(Target({Index("x")}, {}), {Index("x")}), "");
  EXPECT_THAT(Refusal(Target({Index("x")}, {}), {Unique("x")}),
              HasSubstr("the file has constraint `x`"));
  Definitions many;
  while (many.size() < graph::kIndexesMax) many.push_back(Index(absl::StrCat(many.size())));
  EXPECT_EQ(Refusal(Target({}, {}), many), "");
  EXPECT_THAT(Refusal(Target({Index("own")}, {}), many), HasSubstr("schema.indexes_max"));
}

}  // namespace
}  // namespace graphdb::cluster::admin
