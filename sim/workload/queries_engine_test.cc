// The query engine on a graph in memory against the naive graph: what a run of the
// simulator compares, without cluster and faults, some thousand statements a second.
#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/run_query.h"
#include "sim/statements/spelling.h"
#include "sim/workload/queries.h"

namespace graphdb::sim {
namespace {

const uint64_t kGraphs = std::getenv("GRAPHDB_LONG") != nullptr ? 400 : 120;
const uint64_t kWideGraphs = kGraphs / 2;
constexpr int kStatements = 100;  // on each

void AddRows(const cypher::QueryResult& result, v1::QueryRows* rows) {
  for (const std::string& column : result.columns) rows->add_columns(column);
  for (const cypher::DatumList& values : result.rows) {
    v1::Row* row = rows->add_rows();
    for (const cypher::Datum& value : values) cypher::ToProto(value, row->add_values());
  }
  cypher::ToProto(result.summary.counters, rows->mutable_counters());
}

// The operators that the plans on an image have used.
struct ImageUse {
  std::string plans;
  int tasks = 0;
};

OpOutcome Ask(const v1::QueryRequest& query, uint32_t batch_rows, cypher::MemoryGraph* graph,
              ImageUse* image = nullptr) {
  OpOutcome outcome;
  // The graph in memory does not enforce constraints, so they stay in doubt.
  if (absl::StartsWith(query.text(), "CREATE CONSTRAINT")) return outcome;
  outcome.outcome = Outcome::kFail;
  const auto plan = cypher::Prepare(query.text(), cypher::PrepareOptions());
  if (plan.ok() && query.read_only() && (*plan)->is_write()) {
    outcome.reason = v1::READ_ONLY;
    return outcome;
  }
  cypher::RunOptions options;
  options.execute.limits.batch_rows = batch_rows;
  options.parameters = *cypher::ParametersFromProto(query.parameters(), 100);
  if (image != nullptr) {
    options.image = *cypher::ImageOf(graph->state);
    options.prepare.limits.task_rows = options.execute.limits.task_rows = 1;
    cypher::RunTasksInTurn(batch_rows, &image->tasks, &options);
  }
  const auto result = cypher::RunQuery(*graph, query.text(), options);
  if (result.ok()) {
    if (image != nullptr) image->plans += result->plan_on_image;
    outcome.outcome = Outcome::kOk;
    AddRows(*result, &outcome.rows);
  } else {
    outcome.reason = cypher::ReasonOf(result.status()).value_or(v1::CONSTRAINT);
  }
  return outcome;
}

void Compare(QueriesWorkload::Variant variant, uint64_t graphs, ImageUse* image = nullptr) {
  for (uint64_t seed = 1; seed <= graphs; ++seed) {
    SCOPED_TRACE(seed);
    QueriesWorkload workload(seed, variant);
    cypher::MemoryGraph graph;
    Random rng(seed);
    const auto batch_rows = static_cast<uint32_t>(1 + rng.Below(5));
    for (int i = 0; i < kStatements; ++i) {
      PlanContext context;
      context.number = static_cast<uint64_t>(i);
      const PlannedOp op = workload.Plan(context, rng);
      workload.Done(op, Ask(op.query, batch_rows, &graph, image));
      const MaybeViolation violation = workload.Check().violation;
      ASSERT_FALSE(violation) << "statement " << i << ": " << violation->message;
    }
    const std::optional<PlannedOp> all = workload.NextFinal();
    workload.FinalDone(0, Ask(all->query, batch_rows, &graph));
    ASSERT_FALSE(workload.Check().violation) << workload.Check().violation->message;
  }
}

TEST(QueriesEngineTest, EngineAndNaiveGraphAgree) {
  Compare(QueriesWorkload::Variant::kBasic, kGraphs);
}

TEST(QueriesEngineTest, EngineAndNaiveGraphAgreeOnSearchesPathsAndSubqueries) {
  Compare(QueriesWorkload::Variant::kWide, kWideGraphs);
}

TEST(QueriesEngineTest, EngineOnAnImageAndNaiveGraphAgree) {
  ImageUse image;
  Compare(QueriesWorkload::Variant::kReports, kWideGraphs, &image);
  Compare(QueriesWorkload::Variant::kWide, kWideGraphs / 2, &image);
  Compare(QueriesWorkload::Variant::kHubs, kWideGraphs / 10, &image);
  EXPECT_GT(image.tasks, 1000);
  for (const char* name : {"CachedScan", "counted", "intersecting", "HashJoin", "Combine"}) {
    EXPECT_TRUE(absl::StrContains(image.plans, name)) << name;
  }
}

TEST(QueriesEngineTest, PlainHintTurnsOffIndexesAndFragments) {
  graph::Catalog catalog;
  catalog.indexes = {{"by_v", "Q", {"v"}}};
  catalog.nodes = catalog.labels["Q"] = 1'000;
  cypher::PrepareOptions options;
  options.catalog = &catalog;
  Statement statement = ReadAllStatement("Q");
  statement.plain_plan = true;
  const std::string hinted = ToQuery(statement).text();
  const std::string hint = hinted.substr(0, hinted.find("MATCH"));
  const std::string text = "MATCH (n:Q) WHERE n.v > 1 RETURN sum(n.a)";
  const std::string chosen = (*cypher::Prepare(text, options))->Describe();
  const std::string plain = (*cypher::Prepare(hint + text, options))->Describe();
  for (const char* name : {"IndexSeek", "OnShards"}) {
    EXPECT_NE(chosen.find(name), std::string::npos) << chosen;
    EXPECT_EQ(plain.find(name), std::string::npos) << plain;
  }
}

TEST(SpellingTest, EveryWayMeansTheSame) {
  cypher::MemoryGraph graph;
  std::set<std::string> ways;
  for (uint64_t number = 0; number < 300; ++number) {
    Spelling spelling(number);
    const std::string text = "a`\\'\"\b\f\n\r\t\xc3\xa9 \xf0\x9f\x98\x80";
    std::string query = spelling.Word("RETURN ") + spelling.Text(text);
    query += " AS " + spelling.Name("a`b") + ", " + spelling.Integer(77);
    query += " AS b," + spelling.Space() + spelling.Float(0.1) + " AS c";
    const auto result = cypher::RunQuery(graph, query);
    ASSERT_TRUE(result.ok()) << query << "\n" << result.status();
    EXPECT_EQ(result->columns[0], "a`b") << query;
    EXPECT_EQ(result->rows[0][0].string(), text) << query;
    EXPECT_EQ(result->rows[0][1].integer(), 77) << query;
    EXPECT_EQ(result->rows[0][2].float_value(), 0.1) << query;
    ways.insert(query);
  }
  EXPECT_GT(ways.size(), 100u);
}

}  // namespace
}  // namespace graphdb::sim
