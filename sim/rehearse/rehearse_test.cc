// Goal: the parts of a rehearsal that need no simulated cluster are correct. Method: small scripts,
// graphs and timelines with known results. //sim/tool:rehearse_test covers whole runs.
#include "absl/strings/str_cat.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/keys.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/rehearse/model_graph.h"
#include "sim/rehearse/report.h"
#include "sim/rehearse/shrink_case.h"
#include "sim/rehearse/statement_text.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::rehearse {
namespace {

using ::testing::ElementsAre;

std::set<std::string> Drawn(absl::string_view text) {
  const Generator generator = ParseGenerator(text).value();
  Random random(1);
  std::set<std::string> values;
  for (uint64_t i = 1; i <= 100; ++i) values.insert(ValueText(generator.Draw(random, i)));
  return values;
}

TEST(GeneratorTest, DrawsEveryValueOfItsRangeAndNoOther) {
  EXPECT_THAT(Drawn("integer(-1, 1)"), ElementsAre("-1", "0", "1"));
  EXPECT_THAT(Drawn(" Choice (1 + 1, [3, 4], null) "), ElementsAre("2", "[3, 4]", "null"));
  EXPECT_THAT(Drawn("float(2, 3)"), ::testing::Each(::testing::StartsWith("2.")));
  EXPECT_EQ(Drawn("sequence(100)").size(), 100u);
  EXPECT_EQ(*Drawn("sequence(100)").begin(), "101");
  EXPECT_EQ(Drawn("choice(date('2025-01-31'), 'a')").size(), 2u);
  EXPECT_THAT(Drawn("list(0, 2, choice(7))"), ElementsAre("[7, 7]", "[7]", "[]"));
  EXPECT_EQ(Drawn("uuid()").size(), 100u);
}

TEST(GeneratorTest, RefusesWrongArguments) {
  for (const char* text : {"",
                           "integer",
                           "integer(1)",
                           "integer(2, 1)",
                           "integer(1, 2.5)",
                           "integer(1, 2",
                           "sequence(9223372036854775807)",
                           "float('a', 1)",
                           "float(-1e308, 1e308)",
                           "choice()",
                           "choice(a)",
                           "choice(rand())",
                           "choice(date())",
                           "uuid(1)",
                           "list",
                           "list(2, 1, uuid())",
                           "list(1, 1001, uuid())",
                           "list(1, 2, uuid()",
                           "query(RETURN 1, 2)",
                           "query(CREATE (n) RETURN 1)"}) {
    EXPECT_FALSE(ParseGenerator(text).ok()) << text;
  }
}

TEST(ScriptTest, DirectivesInStringsAndBlockCommentsAreIgnored) {
  const std::string first = "RETURN '\n// @weight 7'";
  const ScriptFile file{
      "f",
      "/*\n// @setup\nRETURN 2; */\n" + first + ";\n//@weight 3\n// @unchecked\nRETURN 2",
      {first, "RETURN 2"}};
  const std::vector<Statement> script = CompileScript(file, ScriptKind::kStatements).value();
  ASSERT_EQ(script.size(), 2u);
  EXPECT_EQ(script[0].when, When::kDrawn);
  EXPECT_EQ(script[0].weight, 1u);
  EXPECT_TRUE(script[0].comparable);
  EXPECT_EQ(script[1].place, "f: line 8");
  EXPECT_EQ(script[1].weight, 3u);
  EXPECT_FALSE(script[1].comparable);
}

TEST(StatementTextTest, AShapeHasNoLiteralsAndNoGeneratedNames) {
  EXPECT_EQ(ShapeOf("MATCH (n:T1700000001 {a: -1.5}) // x\nWHERE n.b IN [1, 'x'] SET n.c = true;"),
            ShapeOf("MATCH (n:`T1700000002`{a:$a}) WHERE n.b IN [2] SET n.c = $other"));
  EXPECT_NE(ShapeOf("MATCH (n) SET n.a = n.a - 1"), ShapeOf("MATCH (n) SET n.a = n.a + 1"));
  EXPECT_NE(ShapeOf("CREATE (:A1)"), ShapeOf("CREATE (:A2)"));
}

TEST(StatementTextTest, FindsTheNamesOfTheGraph) {
  EXPECT_THAT(GraphNamesIn("MATCH (a:A {k: v})-[r:`R 1`]->(b) WHERE b:B AND a.at.year > r.n "
                           "AND a.at IS :: DATE RETURN apoc.coll.sum([]), {x: y}"),
              ElementsAre("A", "B", "R 1", "at", "n"));
  EXPECT_FALSE(Mentions("(:Orders), (:PreOrder)", "Order"));
  EXPECT_TRUE(Mentions("(:Orders), (:Order)", "Order"));
}

TEST(SelectionTest, TextSurvivesParsing) {
  Selection selection;
  for (const char* text : {"all", "none", "1", "1-2,4,7-9"}) {
    ASSERT_TRUE(ParseSelection(text, 9, &selection));
    EXPECT_EQ(SelectionText(selection), text);
  }
  for (const char* text : {"", "0", "10", "3-2", "1,", "1-2-3"}) {
    EXPECT_FALSE(ParseSelection(text, 9, &selection)) << text;
  }
}

TEST(ModelGraphTest, EvaluateReportsChangesAndUndoesThem) {
  ModelGraph model;
  model.Put(ElementId(1), graph::Node{ElementId(1), {"A"}, {}});
  model.KeepChanges();
  EXPECT_THAT(
      DescribeChanges(model.Evaluate("MATCH (a) SET a.x = 1 CREATE (a)-[:R]->(:B)")->changes),
      ElementsAre("new node (:B {})", "new relationship [:R {}] from node 1 to new node",
                  "node 1 (:A {x: 1})"));
  EXPECT_THAT(DescribeChanges(model.Evaluate("MATCH (a) DETACH DELETE a")->changes),
              ElementsAre("node 1 deleted"));
}

// A ring of the nodes 1 to 10, and the isolated nodes 11 and 12.
std::string RingSnapshot() {
  snapshot::SnapshotHeader header;
  header.cluster = header.snapshot_id = std::string(32, 'a');
  header.to_seq = Timestamp(1);
  header.shards = 1;
  snapshot::SnapshotWriter writer(header);
  std::map<std::string, uint64_t> ids;
  for (uint64_t id = 1; id <= 12; ++id) ids[storage::NodeKey(ElementId(id))] = id;
  for (const auto& [key, id] : ids) {
    EXPECT_TRUE(writer.Add(graph::Node{ElementId(id), {}, {}}, Timestamp(1)).ok());
  }
  for (const auto& [key, id] : ids) {
    const graph::Relationship next{
        RelationshipId(id), "NEXT", ElementId(id), ElementId(id % 10 + 1), {}};
    EXPECT_TRUE(id > 10 || writer.Add(next, Timestamp(1)).ok());
  }
  writer.Finish();
  return writer.TakeOutput();
}

GraphSample Sampled(const std::string& file, uint64_t elements_max) {
  return SampleGraph([&](ByteSink sink) { return sink(file); }, elements_max).value();
}

TEST(GraphSampleTest, AGraphThatFitsIsUnchanged) {
  EXPECT_EQ(Sampled(RingSnapshot(), 22).snapshot, RingSnapshot());
  EXPECT_TRUE(Sampled(RingSnapshot(), 22).complete());
  EXPECT_FALSE(Sampled(RingSnapshot(), 21).complete());
}

TEST(GraphSampleTest, ASampleIsAValidConnectedSnapshot) {
  const GraphSample again = Sampled(Sampled(RingSnapshot(), 10).snapshot, 100);
  EXPECT_EQ(again.nodes, 5u);
  EXPECT_EQ(again.relationships, 4u);
  EXPECT_EQ(again.parts, 1u);
}

Entry Write(int64_t at, int64_t completed, bool acknowledged) {
  return {.at = Duration::Seconds(at),
          .completed = Duration::Seconds(completed),
          .writes = true,
          .effective = acknowledged,
          .unavailable = !acknowledged};
}

TEST(WritePauseTest, LastsFromAnAttemptToTheNextAcknowledgment) {
  const auto seconds = [](const Timeline& timeline) {
    return LongestWritePause(DecodeTimeline(EncodeTimeline(timeline))).length.milliseconds() / 1000;
  };
  EXPECT_EQ(seconds({}), 0);
  EXPECT_EQ(seconds({Write(0, 1, true), Write(50, 52, true)}), 2);
  EXPECT_EQ(seconds({Write(3, 4, false), Write(5, 6, false), Write(9, 10, true)}), 7);
  EXPECT_EQ(seconds({Write(0, 10, true), Write(1, 2, true)}), 8);
  EXPECT_EQ(seconds({Write(0, 10, true), {Entry::Kind::kLoadEnd, 0, Duration::Seconds(3)}}), 3);
}

// It fails with fault 2 and the requests 3 and 9. Without request 9 it breaks another invariant.
std::optional<RunResult> FakeRun(const Case& run) {
  Timeline timeline;
  for (uint32_t number = 1; number <= 12; ++number) {
    if (Selects(run.faults, number)) timeline.push_back({Entry::Kind::kFault, number});
    if (Selects(run.requests, number)) timeline.push_back({Entry::Kind::kRequest, number});
  }
  RunResult result;
  result.attachment = EncodeTimeline(timeline);
  if (Selects(run.faults, 2) && Selects(run.requests, 3)) result.oracle = "invariant";
  result.message = absl::StrCat(Selects(run.requests, 9) ? "one" : "other", "\n", timeline.size());
  return result;
}

TEST(ShrinkCaseTest, KeepsExactlyWhatTheSameFailureNeeds) {
  Case run;
  run.change = Change::kUpgrade;
  const Case small = ShrinkCase({run, *FakeRun(run)}, FakeRun).run;
  EXPECT_EQ(small.change, Change::kNone);
  EXPECT_EQ(SelectionText(small.faults), "2");
  EXPECT_EQ(SelectionText(small.requests), "3,9");
}

}  // namespace
}  // namespace graphdb::sim::rehearse
