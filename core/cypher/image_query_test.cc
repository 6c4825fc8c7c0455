// Statements on an image: their plans, their tasks, and images that lack something.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/run_query.h"
#include "core/env/random.h"
#include "core/shard/planted.h"

namespace graphdb::cypher {
namespace {

using testing::HasSubstr;
using testing::Not;

class ImageQueryTest : public testing::Test {
 protected:
  void Make(const std::string& text, size_t bytes_max = SIZE_MAX) {
    ASSERT_TRUE(RunQuery(graph_, text).ok());
    options_.image = *ImageOf(graph_.state, 6, {bytes_max});
  }
  // The only row, or the error.
  std::string Ask(const std::string& text) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options_);
    if (!result.ok()) return std::string(result.status().message());
    last_ = *result;
    return result->rows.size() == 1 ? Datum::List(result->rows[0]).ToString() : "not one row";
  }
  void UseTasks(uint64_t seed) {
    options_.prepare.limits.task_rows = options_.execute.limits.task_rows = 4;
    RunTasksInTurn(seed, &tasks_, &options_);
  }

  MemoryGraph graph_;
  RunOptions options_;
  QueryResult last_;
  int tasks_ = 0;
};

constexpr char kHub[] =
    "CREATE (h:Hub) WITH h UNWIND range(1, 1000) AS i CREATE (h)-[:R]->(:Leaf {i: i})";

TEST_F(ImageQueryTest, PathsAreCountedWithoutBeingListed) {
  Make(kHub);
  int yields = 0;
  options_.host.yield = [&yields]() -> Task<absl::Status> {
    ++yields;
    co_return absl::OkStatus();
  };
  EXPECT_EQ(Ask("MATCH (h:Hub)-->() MATCH (h)-->() MATCH (h)-->() MATCH (h)-->() RETURN count(*)"),
            "[1000000000000]");
  EXPECT_EQ(Ask("MATCH (:Leaf)<-[:R]-()-[:R]->(:Leaf) RETURN count(*)"), "[999000]");
  EXPECT_LT(yields, 5);
}

// Sparse, with loops and parallel relationships.
GraphState RandomGraph(Random& random) {
  GraphState state;
  const uint64_t nodes = random.Between(1, 9);
  for (uint64_t id = 1; id <= nodes; ++id) state.nodes[ElementId(id)] = {ElementId(id), {"N"}, {}};
  for (uint64_t id = 100, end = id + random.Below(nodes + 3); id < end; ++id) {
    state.relationships[RelationshipId(id)] = {RelationshipId(id),
                                               random.Chance(3, 4) ? "R" : "S",
                                               ElementId(random.Between(1, nodes)),
                                               ElementId(random.Between(1, nodes)),
                                               {}};
  }
  return state;
}

TEST_F(ImageQueryTest, SearchesOnNumbersAgreeWithTheListOfAllTrails) {
  const auto rows_of = [this](const std::string& text, const RunOptions& options) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options);
    EXPECT_TRUE(result.ok()) << text << ": " << result.status();
    std::multiset<std::string> rows;
    for (const DatumList& row : result.value_or(QueryResult()).rows) {
      rows.insert(Datum::List(row).ToString());
    }
    return rows;
  };
  RunOptions plain;
  plain.prepare.optimize = false;
  CoverCounts().clear();
  for (uint64_t seed = 1; seed <= 1500; ++seed) {
    Random random(seed);
    graph_.state = RandomGraph(random);
    options_.image = *ImageOf(graph_.state, 2, {SIZE_MAX});
    options_.execute.limits.batch_rows = random.Chance(1, 2) ? 2 : 1024;
    const std::string most = random.Chance(1, 6) ? "" : absl::StrCat(random.Between(1, 6));
    const uint64_t direction = random.Below(4);
    const std::string hop =
        absl::StrCat(direction == 0 ? "<" : "", "-[", random.Chance(1, 2) ? ":R" : "", "*",
                     random.Below(4) == 0 ? 0 : 1, "..", most, "]-", direction == 1 ? ">" : "");
    const std::string reach = "MATCH (a:N)" + hop + "(b) RETURN DISTINCT id(a), id(b)";
    ASSERT_EQ(rows_of(reach, options_), rows_of(reach, plain)) << seed << ": " << reach;
    const std::string pairs = "MATCH (a:N), (b:N) WHERE a <> b MATCH p = ";
    ASSERT_EQ(rows_of(pairs + "shortestPath((a)" + hop +
                          "(b)) RETURN id(a), id(b), length(p), all(i IN range(1, length(p)) WHERE "
                          "nodes(p)[i - 1] IN [startNode(relationships(p)[i - 1]), "
                          "endNode(relationships(p)[i - 1])]) AND last(nodes(p)) = b",
                      options_),
              rows_of(pairs + "(a)" + hop + "(b) RETURN id(a), id(b), min(length(p)), true", plain))
        << seed << ": " << hop;
  }
  EXPECT_GE(CoverCounts()["query.reach_on_image"], 1500u);
  EXPECT_GE(CoverCounts()["query.path_on_image"], 1500u);
}

TEST_F(ImageQueryTest, ACountThatOverflowsIsAnError) {
  Make(kHub);
  std::string text = "MATCH (h:Hub)";
  for (int i = 0; i < 7; ++i) text += " MATCH (h)-->()";
  EXPECT_THAT(Ask(text + " RETURN count(*)"), HasSubstr("more than 64 bits"));
}

TEST_F(ImageQueryTest, ASumOfFloatsDoesNotDependOnTheOrderOfTheTasks) {
  Make("UNWIND range(1, 2000) AS i CREATE (:N {x: (1 - i % 2 * 2) * 1.1 ^ (i % 300) / 3})");
  std::set<std::string> answers;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    UseTasks(seed);
    answers.insert(Ask("MATCH (n:N) RETURN sum(n.x), stDev(n.x), collect(n.x)[700]"));
  }
  EXPECT_EQ(answers.size(), 1u);
  EXPECT_GT(tasks_, 100);
}

TEST_F(ImageQueryTest, AnErrorInATaskIsThatOfTheFirstRow) {
  Make(
      "UNWIND range(1, 2000) AS i CREATE (:N {x: CASE i WHEN 100 THEN 'a' WHEN 1900 THEN 0 ELSE 1 "
      "END})");
  const std::string text = "MATCH (n:N) RETURN sum(1 / n.x)";
  const std::string expected = Ask(text);
  EXPECT_THAT(expected, HasSubstr("a string"));
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    UseTasks(seed);
    EXPECT_EQ(Ask(text), expected);
  }
  EXPECT_GT(tasks_, 0);
}

TEST_F(ImageQueryTest, TasksStayWithinTheMemoryOfTheStatement) {
  Make(kHub);
  UseTasks(1);
  options_.execute.limits.memory_bytes_max = 1u << 20;
  EXPECT_THAT(Ask("MATCH (a:Leaf), (b:Leaf) RETURN size(collect(a.i + b.i))"),
              HasSubstr("memory_bytes_max"));
  // Each task alone has nearly all of the groups.
  EXPECT_EQ(Ask("MATCH (a:Leaf), (b:Leaf) WITH b.i AS i, count(*) AS n RETURN sum(n)"),
            "[1000000]");
  EXPECT_LE(last_.summary.memory_bytes_peak, 1u << 20);
}

TEST_F(ImageQueryTest, ADroppedColumnIsReadFromTheShards) {
  Make(absl::StrCat("UNWIND range(1, 200) AS i CREATE (:N {i: i, text: '", std::string(1000, 'x'),
                    "' + i})"),
       /*bytes_max=*/24'000);
  EXPECT_LE(options_.image->footprint().memory(), 24'000u);
  UseTasks(1);
  EXPECT_EQ(Ask("MATCH (n:N) RETURN sum(n.i)"), "[20100]");
  EXPECT_EQ(last_.calls.get_nodes, 0);
  EXPECT_EQ(Ask("MATCH (n:N) WHERE n.text ENDS WITH 'x7' RETURN sum(n.i), max(size(keys(n)))"),
            "[7, 2]");
  EXPECT_GT(last_.calls.get_nodes, 0);
}

TEST_F(ImageQueryTest, AValueAboveTheLimitIsReadFromTheShards) {
  options_.parameters["longest"] = Datum::String(std::string(image::kValueBytesMax, 'x'));
  Make("CREATE ()");
  ASSERT_TRUE(RunQuery(graph_,
                       "CREATE (:N {fits: $longest, long: $longest + 'x'})"
                       "-[:R {long: $longest + 'x'}]->()",
                       options_)
                  .ok());
  options_.image = *ImageOf(graph_.state);
  EXPECT_EQ(Ask("MATCH (n:N) RETURN n.fits = $longest"), "[true]");
  EXPECT_EQ(last_.calls.get_nodes, 0);
  EXPECT_EQ(Ask("MATCH (n:N)-[:R]->() RETURN size(n.long)"), "[65536]");
  EXPECT_THAT(last_.plan_on_image, HasSubstr("CachedExpand"));
  EXPECT_EQ(Ask("MATCH ()-[r:R]->() RETURN size(r.long)"), "[65536]");
  EXPECT_EQ(last_.plan_on_image, "");
}

TEST_F(ImageQueryTest, KeysAboveTheLimitAreReadFromTheShards) {
  graph::Node& node = graph_.state.nodes[ElementId(1)];
  node.id = ElementId(1);
  for (size_t i = 0; i <= image::kColumnsMax; ++i) {
    node.properties[absl::StrCat("k", 10'000 + i)] = graph::Value::Integer(1);
  }
  options_.image = *ImageOf(graph_.state);
  EXPECT_EQ(Ask("MATCH (n) RETURN n.k10000"), "[1]");
  EXPECT_EQ(last_.calls.get_nodes, 0);
  EXPECT_EQ(Ask("MATCH (n) RETURN n.k14096, size(keys(n))"), "[1, 4097]");
}

TEST_F(ImageQueryTest, AGraphAboveALimitHasNoImage) {
  Make(kHub);
  EXPECT_THAT(ImageOf(graph_.state, 6, {10'000}).status().message(), HasSubstr("query.read_cache"));
  GraphState labels;
  GraphState types = graph_.state;
  const ElementId hub = types.nodes.begin()->first;
  for (uint64_t id = 10'000; id <= 10'000 + image::kLabelSetsMax; ++id) {
    labels.nodes[ElementId(id)] = {ElementId(id), {absl::StrCat("L", id)}, {}};
    types.relationships[RelationshipId(id)] = {
        RelationshipId(id), absl::StrCat("T", id), hub, hub, {}};
  }
  EXPECT_THAT(ImageOf(labels).status().message(), HasSubstr("read_cache.label_sets_max"));
  EXPECT_THAT(ImageOf(types).status().message(), HasSubstr("read_cache.types_max"));
  graph_.state.nodes.erase(hub);
  EXPECT_THAT(ImageOf(graph_.state).status().message(), HasSubstr("shard repair"));
}

TEST_F(ImageQueryTest, AnEditLeavesTheImageBeforeItAsItWas) {
  Make(kHub);
  const GraphState before = graph_.state;
  ASSERT_TRUE(
      RunQuery(graph_, "MATCH (n:Leaf) WHERE n.i <= 2 SET n.i = 0 WITH n LIMIT 1 DETACH DELETE n")
          .ok());
  const image::ImageRef after = *EditImage(options_.image, before, graph_.state);
  const std::string text = "MATCH (:Hub)-->(n) RETURN count(*), min(n.i)";
  EXPECT_EQ(Ask(text), "[1000, 1]");
  EXPECT_EQ(&after->nodes.blocks()[5], &options_.image->nodes.blocks()[5]);
  options_.image = after;
  EXPECT_EQ(Ask(text), "[999, 0]");
}

TEST_F(ImageQueryTest, AHopSeesTheNewLabelsOfItsEnds) {
  Make(kHub);
  const GraphState before = graph_.state;
  const image::ImageRef first = options_.image;
  ASSERT_TRUE(RunQuery(graph_, "MATCH (n:Leaf {i: 7}) SET n:New REMOVE n:Leaf").ok());
  EXPECT_TRUE(HoldsAndIsGuarded("rule-R2.labels-of-ends", [&] {
    options_.image = *EditImage(first, before, graph_.state);
    return Ask("MATCH (h:Hub) RETURN count { (h)-->(:New) }, count { (h)-->(:Leaf) }") ==
           "[1, 999]";
  }));
}

TEST_F(ImageQueryTest, TheOrderOfHopsFollowsDegreesAndValues) {
  Make(
      "UNWIND range(0, 999) AS i CREATE (:A {kind: i % 2, name: i})-[:R]->"
      "(:B {kind: i % 2, name: i})");
  Ask("MATCH (a:A {kind: 1})-[:R]->(b:B {name: 7}) RETURN a.name");
  EXPECT_THAT(last_.plan_on_image, HasSubstr("CachedScan :B"));
  Ask("PROFILE MATCH (a:A {name: 7})-[:R]->(b:B {kind: 1}) RETURN a.name");
  EXPECT_THAT(last_.plan_on_image, HasSubstr("CachedScan :A"));
  Ask("PROFILE MATCH (a:A)-[:R]->(b:B) WHERE a.name < 250 RETURN count(*)");
  for (const OperatorProfile& step : last_.summary.profile) {
    EXPECT_NEAR(step.estimated_rows, step.rows, 1) << step.name;
  }
}

TEST_F(ImageQueryTest, AnEqualityBetweenPatternsIsAHashJoin) {
  Make(kHub);
  EXPECT_EQ(Ask("MATCH (a:Leaf), (b:Leaf) WHERE a.i * 2.0 = b.i RETURN count(*)"), "[500]");
  EXPECT_THAT(last_.plan_on_image, HasSubstr("HashJoin"));
}

TEST_F(ImageQueryTest, ALimitOrARandomNumberSeesEveryRow) {
  Make(kHub);
  Random random(1);
  options_.execute.random = &random;
  EXPECT_EQ(Ask("MATCH (h:Hub)-->() WITH h LIMIT 10 RETURN count(*)"), "[10]");
  EXPECT_THAT(last_.plan_on_image, Not(HasSubstr("counted")));
  EXPECT_EQ(Ask("MATCH (h:Hub)-->() WITH rand() AS r RETURN count(DISTINCT r)"), "[1000]");
}

TEST_F(ImageQueryTest, APatternMayBeTheOperandOfNotInAProjection) {
  Make(kHub);
  EXPECT_EQ(Ask("MATCH (h:Hub) RETURN NOT (h)-->(), not((h)<--()), false OR (h)--()"),
            "[false, true, true]");
}

}  // namespace
}  // namespace graphdb::cypher
