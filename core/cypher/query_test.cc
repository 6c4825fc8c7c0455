// What the text scenarios can't say: parsing at the limits, values and their
// order, plans shared by executions, yields, memory.
#include "core/cypher/api/query.h"

#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/api/plan_cache.h"
#include "core/cypher/api/procedures.h"
#include "core/cypher/parser/parser.h"
#include "core/cypher/testing/run_query.h"
#include "core/cypher/value/compare.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

std::string Repeat(absl::string_view text, int times) {
  std::string out;
  for (int i = 0; i < times; ++i) absl::StrAppend(&out, text);
  return out;
}

std::string DetailOf(const absl::Status& status) {
  const std::optional<Error> error = ErrorOf(status);
  return error.has_value() ? error->detail : status.ToString();
}

TEST(ParserTest, NestingBeyondTheLimitIsAnErrorOfThatName) {
  for (const auto& [open, middle, close] :
       {std::tuple{"[", "1", "]"}, std::tuple{"(", "1", ")"}, std::tuple{"{a: ", "1", "}"},
        std::tuple{"NOT ", "true", ""}, std::tuple{"-", "a", ""},
        std::tuple{"[x IN [1] | ", "x", "]"}, std::tuple{"exists { MATCH (n) WHERE ", "true", "}"},
        std::tuple{"[(a)-->({k: ", "1", "}) | 1]"},
        std::tuple{"CASE WHEN true THEN ", "1", " END"}}) {
    const int depth = 20'000;
    const std::string text =
        absl::StrCat("RETURN ", Repeat(open, depth), middle, Repeat(close, depth));
    const auto parsed = Parse(text, Limits{});
    ASSERT_FALSE(parsed.ok()) << open;
    EXPECT_EQ(DetailOf(parsed.status()), "nesting_depth_max") << open;
  }
  const std::string postfix = absl::StrCat("RETURN a", Repeat(".b", 20'000));
  EXPECT_EQ(DetailOf(Parse(postfix, Limits{}).status()), "nesting_depth_max");
}

TEST(ParserTest, LongChainsOfOneLevelAreNotNesting) {
  for (const char* link : {" + 1", " OR true", " AND true", " * 2", " = 1", " XOR true"}) {
    EXPECT_TRUE(Parse(absl::StrCat("RETURN 1", Repeat(link, 20'000)), Limits{}).ok()) << link;
  }
}

TEST(ParserTest, NestingBelowTheLimitRuns) {
  MemoryGraph graph;
  const int depth = 90;
  const auto result =
      RunQuery(graph, absl::StrCat("RETURN ", Repeat("[", depth), Repeat("]", depth), " AS x"));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->rows[0][0].depth(), static_cast<uint32_t>(depth));
}

TEST(ParserTest, ATextThatIsTooLongIsRefusedUnread) {
  Limits limits;
  limits.query_bytes_max = 20;
  EXPECT_EQ(DetailOf(Parse("RETURN 1 AS abcdefghijklm", limits).status()), "query_bytes_max");
}

TEST(ParserTest, TooManyClausesAreRefused) {
  Limits limits;
  limits.clauses_max = 3;
  EXPECT_TRUE(Parse("WITH 1 AS x WITH x RETURN x", limits).ok());
  EXPECT_EQ(DetailOf(Parse("WITH 1 AS x WITH x WITH x RETURN x", limits).status()), "clauses_max");
}

TEST(QueryTest, PatternsOfTooManyNodesAreRefused) {
  PrepareOptions options;
  options.limits.pattern_nodes_max = 3;
  EXPECT_TRUE(Prepare("MATCH (a)-->(b), (c) CREATE (a)-[:T]->(d), () RETURN c", options).ok());
  for (const char* text :
       {"MATCH (a), (b) MATCH (c), (d) RETURN a", "MERGE ()-[:T]->()-[:T]->()-[:T]->()",
        "MATCH (a), (b) WHERE (a)--(b) RETURN a"}) {
    EXPECT_EQ(DetailOf(Prepare(text, options).status()), "pattern_nodes_max") << text;
  }
}

// It would take minutes if each choice of a beginning looked at all conditions for each node.
TEST(QueryTest, ManyNodesArePlannedAtOnce) {
  const std::string text =
      absl::StrCat("MATCH ({a: 1})", Repeat(", ({a: 1})", 3'000), " RETURN count(*) AS c");
  const auto plan = Prepare(text, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_LT((*plan)->Describe().size(), 2'000'000u);
}

TEST(QueryTest, RowsOfTheResultCountAsMemory) {
  MemoryGraph graph;
  RunOptions options;
  options.execute.limits.memory_bytes_max = 4 << 20;
  const auto result = RunQuery(
      graph,
      "UNWIND range(1, 2000) AS x RETURN reduce(s = '', i IN range(1, 500) | s + 'abcdefgh')",
      options);
  EXPECT_EQ(DetailOf(result.status()), "memory_bytes_max");
}

TEST(QueryTest, ValuesThatGrowByNestingAreRefused) {
  MemoryGraph graph;
  const auto result =
      RunQuery(graph, "RETURN size(reduce(acc = [], x IN range(1, 100000) | [acc])) AS x");
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(DetailOf(result.status()), "nesting_depth_max");
}

TEST(QueryTest, OnePlanServesManyExecutions) {
  MemoryGraph graph;
  const auto plan = Prepare("CREATE (n:P {x: $x}) RETURN n.x AS x", {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_TRUE((*plan)->is_write());
  EXPECT_EQ((*plan)->columns(), std::vector<std::string>{"x"});
  for (int i = 0; i < 3; ++i) {
    MemoryTransaction transaction(graph);
    CollectRows rows;
    bool done = false;
    Spawn(Execute(*plan, {{"x", Datum::Integer(i)}}, transaction, rows, {}),
          [&](absl::StatusOr<QuerySummary> summary) {
            ASSERT_TRUE(summary.ok()) << summary.status();
            EXPECT_EQ(summary->counters.nodes_created, 1u);
            done = true;
          });
    EXPECT_TRUE(done);
    ASSERT_EQ(rows.rows.size(), 1u);
    EXPECT_EQ(rows.rows[0][0].integer(), i);
  }
  EXPECT_TRUE(graph.state.nodes.empty()) << "nothing was committed";
}

TEST(QueryTest, AYieldThatFailsEndsTheStatement) {
  MemoryGraph graph;
  RunOptions options;
  int yields = 0;
  options.host.yield = [&]() -> Task<absl::Status> {
    co_return ++yields < 5 ? absl::OkStatus() : absl::CancelledError("killed");
  };
  const auto result =
      RunQuery(graph, "UNWIND range(1, 1000000) AS x RETURN count(x) AS c", options);
  EXPECT_EQ(result.status().code(), absl::StatusCode::kCancelled);
  EXPECT_EQ(yields, 5);
}

TEST(QueryTest, EveryRowDrawsItsOwnNumber) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, "UNWIND range(1, 1000) AS x CREATE (:A {x: x})").ok());
  Random random(1);
  RunOptions options;
  options.execute.random = &random;
  for (const char* text :
       {"MATCH (n) WHERE rand() < 0.5 RETURN count(n) AS c",
        "MATCH (n:A) WHERE id(n) = toInteger(rand() * 2) + n.x RETURN count(n)"}) {
    const auto result = RunQuery(graph, text, options);
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_GT(result->rows[0][0].integer(), 400) << text;
    EXPECT_LT(result->rows[0][0].integer(), 600) << text;
  }
}

TEST(QueryTest, RandomUuidsAreOfVersionFour) {
  MemoryGraph graph;
  Random random(1);
  RunOptions options;
  options.execute.random = &random;
  const auto result =
      RunQuery(graph, "UNWIND range(1, 100) AS x RETURN DISTINCT randomUUID() AS id", options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->rows.size(), 100u);
  for (const DatumList& row : result->rows) {
    const std::string& id = row[0].string();
    ASSERT_EQ(id.size(), 36u) << id;
    EXPECT_EQ(id[14], '4') << id;
    EXPECT_TRUE(absl::StrContains("89ab", id.substr(19, 1))) << id;
  }
}

// A scan that is joined with many rows works in full batches, not row by row.
TEST(QueryTest, AJoinedScanFillsItsBatches) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, "UNWIND range(1, 4) AS x CREATE (:A {x: x})").ok());
  RunOptions options;
  int turns = 0;
  options.execute.limits.yield_rows = 1;
  options.host.yield = [&turns]() -> Task<absl::Status> {
    ++turns;
    co_return absl::OkStatus();
  };
  const auto result =
      RunQuery(graph, "UNWIND range(1, 1000) AS i MATCH (n:A) RETURN sum(i * n.x) AS s", options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->rows[0][0].integer(), 5'005'000);
  EXPECT_LT(turns, 40);
}

TEST(QueryTest, MemoryIsBoundedByItsLimit) {
  MemoryGraph graph;
  RunOptions options;
  options.execute.limits.memory_bytes_max = 4 << 20;
  const auto too_much =
      RunQuery(graph, "UNWIND range(1, 400000) AS x RETURN collect(x) AS c", options);
  EXPECT_EQ(DetailOf(too_much.status()), "memory_bytes_max");
  const auto top =
      RunQuery(graph, "UNWIND range(1, 100000) AS x RETURN x ORDER BY x DESC LIMIT 1", options);
  ASSERT_TRUE(top.ok()) << top.status();
  EXPECT_EQ(top->rows[0][0].integer(), 100'000);
  const auto sorted =
      RunQuery(graph, "UNWIND range(1, 400000) AS x WITH x ORDER BY x RETURN count(x)", options);
  EXPECT_EQ(DetailOf(sorted.status()), "memory_bytes_max");
  const auto counted =
      RunQuery(graph, "UNWIND range(1, 100000) AS x RETURN count(x) AS c", options);
  EXPECT_TRUE(counted.ok()) << counted.status();
}

TEST(QueryTest, ASortGivesWayBetweenBatches) {
  MemoryGraph graph;
  RunOptions options;
  int turns = 0;
  options.execute.limits.yield_rows = 1000;
  options.host.yield = [&turns]() -> Task<absl::Status> {
    ++turns;
    co_return absl::OkStatus();
  };
  ASSERT_TRUE(RunQuery(graph, "UNWIND range(1, 10240) AS x RETURN x", options).ok());
  const int unsorted = std::exchange(turns, 0);
  const auto result =
      RunQuery(graph, "UNWIND range(1, 10240) AS x RETURN x ORDER BY x % 7 DESC", options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_GE(turns, unsorted + 20) << "ten batches read, ten given";
  ASSERT_EQ(result->rows.size(), 10'240u);
  for (size_t i = 1; i < result->rows.size(); ++i) {
    const int64_t a = result->rows[i - 1][0].integer();
    const int64_t b = result->rows[i][0].integer();
    ASSERT_TRUE(a % 7 > b % 7 || (a % 7 == b % 7 && a < b)) << a << " before " << b;
  }
}

// It would take minutes if each place in the text was compared with all of the part.
TEST(QueryTest, PartsOfTextsAreFoundAtOnce) {
  MemoryGraph graph;
  const auto result = RunQuery(
      graph,
      "WITH reduce(s = 'a', x IN range(1, 22) | s + s) AS s WITH s, left(s, 2000000) + 'b' AS part "
      "RETURN s CONTAINS part OR size(split(s, part)) > 1 OR replace(s, part, '') <> s");
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_FALSE(result->rows[0][0].boolean());
}

// Each step of a long pattern holds the batch that it works on.
TEST(QueryTest, RowsThatWaitCountAsMemory) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, "CREATE (:A)-[:T]->(:B)").ok());
  RunOptions options;
  options.execute.limits.memory_bytes_max = 16 << 20;
  for (const char* step : {" MATCH (:A)", " MATCH (:A)-->(:B)", " MATCH (:A)-[*]->(:B)"}) {
    const std::string text =
        absl::StrCat("UNWIND range(1, 1000) AS r", Repeat(step, 100), " RETURN count(*) AS c");
    EXPECT_EQ(DetailOf(RunQuery(graph, text, options).status()), "memory_bytes_max") << step;
  }
}

// What one expression can ask for in a single row, or one batch of rows.
TEST(QueryTest, OneRowCannotTakeTheProcessDown) {
  MemoryGraph graph;
  RunOptions options;
  options.execute.limits.memory_bytes_max = 16 << 20;
  StopAfterWork(3'000'000, &options);
  ASSERT_TRUE(RunQuery(graph, "CREATE (:Long {list: range(1, 5000)})").ok());
  for (const auto& [text, limit] : {
           std::pair{"RETURN [x IN range(1, 100000) | size([y IN range(1, 100000) | 1])]",
                     "stopped"},
           // Refused as soon as they have too much memory, not once they are whole.
           std::pair{"RETURN [x IN range(1, 100000) | range(1, 100000)]", "memory_bytes_max"},
           std::pair{"RETURN reduce(s = 'a', x IN range(1, 100) | s + s)", "stopped"},
           // A queue takes linear time.
           std::pair{"RETURN reduce(a = range(1, 5000), x IN range(1, 5000) | tail(a))", "OK"},
           std::pair{"RETURN reduce(a = range(1, 5000), x IN range(1, 5000) | reverse(a))",
                     "stopped"},
           std::pair{"RETURN reduce(a = range(1, 5000), x IN range(1, 5000) | a[1..])", "OK"},
           std::pair{"WITH reduce(s = 'a', x IN range(1, 16) | s + s) AS s "
                     "RETURN [x IN range(1, 5000) | substring(s, 60000, 1)]",
                     "stopped"},
           std::pair{"WITH reduce(s = 'a', x IN range(1, 16) | s + s) AS s "
                     "RETURN [x IN range(1, 5000) | s CONTAINS 'b']",
                     "stopped"},
           std::pair{"UNWIND range(1, 1000) AS r RETURN range(1, 2000) AS l", "memory_bytes_max"},
           // Lists that share their parts: small to hold, endless to walk.
           std::pair{"RETURN reduce(a = 1, x IN range(1, 60) | [a, a])", "memory_bytes_max"},
           std::pair{"RETURN reduce(a = 1, x IN range(1, 60) | {a: a, b: a})", "memory_bytes_max"},
           std::pair{"RETURN reduce(a = [1], x IN range(1, 60) | [a] + [a])", "memory_bytes_max"},
           std::pair{"WITH reduce(a = 1, x IN range(1, 15) | [a, a]) AS a, "
                     "reduce(b = 1, x IN range(1, 15) | [b, b]) AS b "
                     "UNWIND range(1, 1000) AS r RETURN a = b",
                     "stopped"},
           std::pair{"UNWIND range(1, 1000000) AS r CREATE (:N)", "memory_bytes_max"},
       }) {
    EXPECT_EQ(DetailOf(RunQuery(graph, text, options).status()), limit) << text;
  }
  std::string columns = "RETURN 1 AS c";
  for (int i = 0; i < 50; ++i) absl::StrAppend(&columns, ", range(1, 100000) AS c", i);
  EXPECT_EQ(DetailOf(RunQuery(graph, columns, options).status()), "memory_bytes_max");
  const std::string list = absl::StrCat("RETURN [", Repeat("range(1, 100000), ", 50), "1]");
  EXPECT_EQ(DetailOf(RunQuery(graph, list, options).status()), "memory_bytes_max");
  // A loop over a stored list is no quadratic work, nor is one that takes a list out of another.
  for (const char* text :
       {"MATCH (n:Long) RETURN [x IN range(1, 5000) | n.list[x - 1]]",
        "MATCH (n:Long) RETURN [x IN range(1, 5000) | size(n.list)]",
        "RETURN reduce(a = [], x IN range(1, 100000) | a + x)",
        "WITH [range(1, 5000)] AS ls RETURN [x IN range(1, 5000) | size(head(ls))]",
        "WITH [range(1, 5000)] AS ls RETURN [x IN range(1, 5000) | size(last(ls))]",
        "WITH [range(1, 5000)] AS ls RETURN [x IN range(1, 5000) | size(nullIf(ls[0], x))]"}) {
    EXPECT_EQ(RunQuery(graph, text, options).status(), absl::OkStatus()) << text;
  }
}

// A node with more relationships than the statement has memory for: it stops as
// soon as the limit is met, and the rest is not even read.
TEST(QueryTest, RelationshipsAreChargedAsTheyComeIn) {
  constexpr int kRelationships = 20'000;
  MemoryGraph graph;
  graph.page_size = 100;
  ASSERT_TRUE(RunQuery(graph, "CREATE (:Hub)").ok());
  const ElementId hub = graph.state.nodes.begin()->first;
  for (int i = 1; i <= kRelationships; ++i) {
    const RelationshipId id(graph.next_id++);
    graph.state.relationships.emplace(id, graph::Relationship{id, "T", hub, hub, {}});
  }
  ExecuteOptions options;
  options.limits.memory_bytes_max = 256 << 10;
  for (const char* text :
       {"MATCH (h:Hub)-[r]->() RETURN collect(r)", "MATCH (h:Hub)-[r]-() DELETE r",
        "MATCH (h:Hub)-[r*1..2]->() RETURN collect(r)", "MATCH (h:Hub) DETACH DELETE h",
        "MATCH (h:Hub) DELETE h"}) {
    MemoryTransaction transaction(graph);
    CollectRows rows;
    absl::Status got;
    Spawn(Execute(*Prepare(text, {}), {}, transaction, rows, options),
          [&](absl::StatusOr<QuerySummary> summary) { got = summary.status(); });
    EXPECT_EQ(DetailOf(got), "memory_bytes_max") << text;
    EXPECT_GT(transaction.counts.relationships, 0) << text;
    EXPECT_LT(transaction.counts.relationships, kRelationships / 4) << text;
    EXPECT_FALSE(transaction.has_writes()) << text;
  }
}

TEST(QueryTest, AListOfIdsIsWalkedOnce) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, "UNWIND range(1, 2000) AS x CREATE (:A)").ok());
  RunOptions options;
  StopAfterWork(100'000, &options);
  for (const char* text :
       {"MATCH (n) WHERE id(n) IN range(0, 5000) RETURN count(n)",
        "MATCH (n) WHERE elementId(n) IN toStringList(range(0, 5000)) RETURN count(n)"}) {
    const auto result = RunQuery(graph, text, options);
    ASSERT_TRUE(result.ok()) << text << ": " << result.status();
    EXPECT_EQ(result->rows[0][0].integer(), 2000) << text;
  }
}

TEST(QueryTest, AHopUnderALimitReadsNoFurther) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph,
                       "CREATE (h:Hub) WITH h UNWIND range(1, 100) AS x "
                       "CREATE (h)<-[:T]-(:P)")
                  .ok());
  const auto gone = RunQuery(graph, "MATCH (n:Hub)-[r]-() WITH r LIMIT 10 DELETE r");
  ASSERT_TRUE(gone.ok()) << gone.status();
  EXPECT_EQ(gone->summary.counters.relationships_deleted, 10u);
  EXPECT_EQ(gone->calls.relationships, 10);
  const auto later = RunQuery(graph, "MATCH (n:Hub)--(p) RETURN p SKIP 5 LIMIT 10");
  ASSERT_TRUE(later.ok()) << later.status();
  EXPECT_EQ(later->rows.size(), 10u);
  EXPECT_EQ(later->calls.relationships, 15);
  // Where the hop leaves out rows, it can't know how many are enough.
  const auto twice = RunQuery(graph, "MATCH (p)--(n:Hub)--(q) RETURN q LIMIT 10");
  ASSERT_TRUE(twice.ok()) << twice.status();
  EXPECT_EQ(twice->rows.size(), 10u);
}

TEST(QueryTest, ListsOfABatchAreUnwoundOneByOne) {
  MemoryGraph graph;
  RunOptions options;
  options.execute.limits.memory_bytes_max = 1 << 20;
  const auto result = RunQuery(
      graph, "UNWIND range(1, 100) AS r UNWIND range(1, 3000) AS s RETURN count(s) AS c", options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->rows[0][0].integer(), 300'000);
}

TEST(QueryTest, ACallThatStandsAloneReturnsWhatItYields) {
  class Digits : public Procedure, public ProcedureRegistry {
   public:
    const std::vector<ProcedureField>& arguments() const override { return none_; }
    const std::vector<ProcedureField>& results() const override { return results_; }
    absl::StatusOr<std::vector<DatumList>> Call(const DatumList&) const override {
      return std::vector<DatumList>{{Datum::Integer(1), Datum::String("one")},
                                    {Datum::Integer(2), Datum::String("two")}};
    }
    const Procedure* Find(absl::string_view) const override { return this; }

   private:
    const std::vector<ProcedureField> none_;
    const std::vector<ProcedureField> results_ = {{"digit", kIntegerBit}, {"word", kStringBit}};
  } digits;
  MemoryGraph graph;
  RunOptions options;
  options.prepare.procedures = &digits;
  for (const auto& [text, columns, rows] :
       {std::tuple{"CALL digits()", 2u, 2u}, std::tuple{"CALL digits YIELD *", 2u, 2u},
        std::tuple{"CALL digits() YIELD word", 1u, 2u},
        std::tuple{"CALL digits() YIELD word AS w, digit WHERE digit > 1", 2u, 1u}}) {
    const auto result = RunQuery(graph, text, options);
    ASSERT_TRUE(result.ok()) << text << ": " << result.status();
    EXPECT_EQ(result->columns.size(), columns) << text;
    ASSERT_EQ(result->rows.size(), rows) << text;
    EXPECT_EQ(result->rows.back().size(), columns) << text;
  }
}

TEST(QueryTest, ErrorsOfTheTransactionPassUnchanged) {
  class Conflicted : public MemoryTransaction {
   public:
    using MemoryTransaction::MemoryTransaction;
    txn::AsyncOr<txn::ElementPage> FindElements(txn::ElementSearch,
                                                std::optional<std::string>) override {
      co_return absl::AbortedError("conflict");
    }
  };
  MemoryGraph graph;
  Conflicted transaction(graph);
  CollectRows rows;
  absl::Status got;
  Spawn(Execute(*Prepare("MATCH (n) RETURN n", {}), {}, transaction, rows, {}),
        [&](absl::StatusOr<QuerySummary> summary) { got = summary.status(); });
  EXPECT_EQ(got, absl::AbortedError("conflict"));
}

TEST(PlanCacheTest, TheOldestPlanGoesFirst) {
  PlanCache cache(2);
  ASSERT_TRUE(cache.Get("RETURN 1", {}).ok());
  ASSERT_TRUE(cache.Get("RETURN 2", {}).ok());
  ASSERT_TRUE(cache.Get("RETURN 1", {}).ok());  // now the younger one
  ASSERT_TRUE(cache.Get("RETURN 3", {}).ok());
  EXPECT_EQ(cache.size(), 2u);
  EXPECT_EQ(cache.hits(), 1u);
  ASSERT_TRUE(cache.Get("RETURN 1", {}).ok());
  EXPECT_EQ(cache.hits(), 2u);
  EXPECT_FALSE(cache.Get("RETURN", {}).ok());
  EXPECT_EQ(cache.size(), 2u);
  PlanCache small(100, 10);
  ASSERT_TRUE(small.Get("RETURN 12345678", {}).ok());
  EXPECT_EQ(small.size(), 0u) << "longer than all texts may be together";
}

TEST(PlanCacheTest, ANewCatalogVersionPlansAgain) {
  PlanCache cache(2);
  graph::Catalog catalog;
  PrepareOptions options;
  options.catalog = &catalog;
  const auto seeks = [&] {
    const auto plan = cache.Get("MATCH (n:P {id: 1}) RETURN n", options);
    return absl::StrContains((*plan)->Describe(), "IndexSeek");
  };
  EXPECT_FALSE(seeks());
  catalog.indexes.push_back({"i", "P", {"id"}, false});
  EXPECT_FALSE(seeks());
  ++catalog.version;
  EXPECT_TRUE(seeks());
  EXPECT_EQ(cache.size(), 1u);
}

TEST(CompareTest, IntegersAndFloatsCompareExactly) {
  const int64_t big = (int64_t{1} << 53) + 1;
  EXPECT_EQ(Equals(Datum::Integer(big), Datum::Float(static_cast<double>(big))), Ternary::kFalse);
  EXPECT_EQ(Equals(Datum::Integer(1), Datum::Float(1.0)), Ternary::kTrue);
  EXPECT_EQ(OrderCompare(Datum::Integer(INT64_MAX), Datum::Float(9223372036854775808.0)), -1);
  EXPECT_EQ(OrderCompare(Datum::Integer(INT64_MIN), Datum::Float(-9223372036854775808.0)), 0);
  EXPECT_EQ(OrderCompare(Datum::Integer(1), Datum::Float(1.5)), -1);
  EXPECT_EQ(OrderCompare(Datum::Integer(-1), Datum::Float(-1.5)), 1);
}

// All that ORDER BY can meet, ascending.
std::vector<Datum> Ascending() {
  const double nan = std::numeric_limits<double>::quiet_NaN();
  auto node = std::make_shared<NodeRecord>();
  node->node.id = ElementId(1);
  return {Datum::Map({}),
          Datum::Map({{"a", Datum::Integer(1)}}),
          Datum::Node(node),
          Datum::List({}),
          Datum::List({Datum::Integer(1)}),
          Datum::List({Datum::Integer(1), Datum()}),
          Datum::List({Datum()}),
          Datum::String(""),
          Datum::String("a"),
          Datum::Boolean(false),
          Datum::Boolean(true),
          Datum::Float(-std::numeric_limits<double>::infinity()),
          Datum::Integer(-1),
          Datum::Float(0.5),
          Datum::Integer(1),
          Datum::Float(std::numeric_limits<double>::infinity()),
          Datum::Float(nan),
          Datum()};
}

TEST(CompareTest, TheOrderOfAllValuesIsTotal) {
  const std::vector<Datum> values = Ascending();
  for (size_t i = 0; i < values.size(); ++i) {
    for (size_t k = 0; k < values.size(); ++k) {
      const int want = i < k ? -1 : i > k ? 1 : 0;
      EXPECT_EQ(OrderCompare(values[i], values[k]), want)
          << values[i].ToString() << " and " << values[k].ToString();
    }
  }
}

TEST(CompareTest, GroupKeysAreEqualExactlyForEquivalentValues) {
  const std::vector<Datum> values = Ascending();
  for (const Datum& a : values) {
    for (const Datum& b : values) {
      std::string x;
      std::string y;
      AppendGroupKey(a, x);
      AppendGroupKey(b, y);
      EXPECT_EQ(x == y, OrderCompare(a, b) == 0) << a.ToString() << " and " << b.ToString();
    }
  }
  std::string one;
  std::string one_float;
  AppendGroupKey(Datum::List({Datum::Integer(1)}), one);
  AppendGroupKey(Datum::List({Datum::Float(1.0)}), one_float);
  EXPECT_EQ(one, one_float);
}

TEST(DatumProtoTest, ValuesSurviveTheMessages) {
  const Datum value =
      Datum::Map({{"a", Datum::List({Datum(), Datum::Boolean(true), Datum::Integer(-5),
                                     Datum::Float(1.5), Datum::String("x"), Datum::OfBytes("y")})},
                  {"b", Datum::Map({})},
                  {"c", Datum::List({})}});
  v1::Value message;
  ToProto(value, &message);
  const auto back = FromProto(message, 100);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->ToString(), value.ToString());
  EXPECT_EQ(DetailOf(FromProto(message, 2).status()), "nesting_depth_max");
  v1::Value node;
  node.mutable_node_value()->set_id(1);
  EXPECT_EQ(DetailOf(FromProto(node, 100).status()), "InvalidArgumentType");
}

TEST(DatumProtoTest, ReasonsTellKindsOfErrorApart) {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, "CREATE (:A)-[:T]->()").ok());
  const auto reason = [&](absl::string_view text) {
    return ReasonOf(RunQuery(graph, text).status());
  };
  EXPECT_EQ(reason("RETURN"), v1::SYNTAX);
  EXPECT_EQ(reason("RETURN $x"), v1::SEMANTIC);
  EXPECT_EQ(reason("MATCH (a:A) DELETE a"), v1::CONSTRAINT);
  EXPECT_EQ(reason("RETURN range(1, 100000000)"), v1::LIMIT);
  EXPECT_EQ(ReasonOf(absl::AbortedError("conflict")), std::nullopt);
}

}  // namespace
}  // namespace graphdb::cypher
