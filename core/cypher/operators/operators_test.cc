// How much the operators read and hold, PROFILE, fragments, and the transaction commands.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/api/fragment.h"
#include "core/cypher/testing/run_query.h"
#include "core/shard/planted.h"
#include "gtest/gtest.h"
#include "proto/client.pb.h"

namespace graphdb::cypher {
namespace {

class OperatorsTest : public testing::Test {
 protected:
  OperatorsTest() { graph_.page_size = 1000; }

  QueryResult Run(absl::string_view text) {
    absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options_);
    EXPECT_TRUE(result.ok()) << text << ": " << result.status();
    return result.ok() ? *std::move(result) : QueryResult{{}, {{Datum()}}, {}, {}};
  }
  std::string Value(absl::string_view text) { return Run(text).rows.at(0).at(0).ToString(); }

  void MakePeople() {
    Run("UNWIND range(1, 2000) AS i CREATE (:P {id: i, age: i % 50})");
    Run("CREATE INDEX FOR (n:P) ON (n.id)");
  }
  void MakeCompleteGraph(int nodes) {
    Run(absl::StrCat("UNWIND range(1, ", nodes, ") AS i CREATE (:K {i: i})"));
    Run("MATCH (a:K), (b:K) WHERE a <> b CREATE (a)-[:T {w: 1}]->(b)");
  }

  MemoryGraph graph_;
  RunOptions options_;
};

TEST_F(OperatorsTest, ABatchOfRowsIsOneSearch) {
  MakePeople();
  const QueryResult matched = Run("UNWIND range(1, 500) AS i MATCH (n:P {id: 2 * i}) RETURN n.id");
  EXPECT_EQ(matched.rows.size(), 500u);
  EXPECT_EQ(matched.calls.scan_pages, 1);
  EXPECT_EQ(matched.calls.nodes_found, 500);
  const QueryResult optional =
      Run("UNWIND range(1901, 2100) AS i OPTIONAL MATCH (n:P {id: i}) RETURN count(n), count(*)");
  EXPECT_EQ(Datum::List(optional.rows[0]).ToString(), "[100, 200]");
  EXPECT_EQ(optional.calls.scan_pages, 1);
  const QueryResult merged = Run("UNWIND range(3800, 4199) AS i MERGE (n:P {id: i / 2})");
  EXPECT_EQ(merged.summary.counters.nodes_created, 99u);
  EXPECT_EQ(merged.calls.scan_pages, 1);
}

// Neo4j fails internally here. The result is the one that it gives for the same items in a SET.
TEST_F(OperatorsTest, APatternInOnCreateSeesTheEarlierItems) {
  EXPECT_EQ(Value("MERGE (a:Q) ON CREATE SET a:L, a.n = COUNT { (:L) } RETURN a.n"), "1");
}

TEST_F(OperatorsTest, RowsThatCannotWaitForTheLastBatchGoOnWithANotification) {
  bool notified = false;
  options_.host.notify = [&notified](const Notification& one) {
    notified |= one.code == "BatchesNotAwaited";
  };
  options_.execute.limits.batch_rows = 10;
  Run("CREATE (:Till {sum: 0})");
  // The texts take 4 MB. Each run adds 400, which a row sees only if it waits for all batches.
  const char* const text =
      "UNWIND range(1, 400) AS i WITH apoc.text.repeat('a', 10000) + i AS text "
      "CALL () { MATCH (t:Till) SET t.sum = t.sum + 1 } IN TRANSACTIONS OF 10 ROWS "
      "MATCH (t:Till) RETURN [count(right(text, 1)), min(t.sum) % 400 = 0]";
  EXPECT_EQ(Value(text), "[400, true]");
  EXPECT_FALSE(notified);
  options_.execute.limits.memory_bytes_max = 4 << 20;
  EXPECT_EQ(Value(text), "[400, false]");
  EXPECT_TRUE(notified);
}

TEST_F(OperatorsTest, ALongListIsNotTestedAgainForEachNode) {
  MakePeople();
  StopAfterWork(100'000, &options_);
  EXPECT_EQ(Value("MATCH (n:P) WHERE n.id IN range(1001, 3000) RETURN count(n)"), "1000");
}

// The counts are those of Neo4j 5.26.
TEST_F(OperatorsTest, ABoundOfBytesOrOfAListFindsBothForms) {
  MakePeople();
  options_.parameters["b"] = Datum::OfBytes("\x01");
  Run("CREATE (:P {id: $b}), (:P {id: [1]}), (:P {id: [0]})");
  for (const auto& [condition, count] : {std::pair("n.id <= $b", "3"),
                                         {"n.id >= [1]", "2"},
                                         {"[1] <= n.id <= [1]", "2"},
                                         {"[0] < n.id <= $b", "2"},
                                         {"n.id < $b", "1"}}) {
    const std::string text = absl::StrCat("MATCH (n:P) WHERE ", condition, " RETURN count(n)");
    EXPECT_TRUE(HoldsAndIsGuarded("query.bound-has-both-forms", [&, expected = count] {
      return Value(text) == expected;
    })) << condition;
  }
}

TEST_F(OperatorsTest, AnIndexGivesTheFirstRowsOfAnOrder) {
  MakePeople();
  graph_.page_size = 10;
  const QueryResult result = Run("MATCH (n:P) RETURN n.id ORDER BY n.id SKIP 2 LIMIT 3");
  EXPECT_EQ(result.rows[0][0].integer(), 3);
  EXPECT_EQ(result.calls.nodes_found, 10);
}

TEST_F(OperatorsTest, AnIndexGivesItsLastRowsAndItsExtremes) {
  MakePeople();
  Run("CREATE (:P)");
  graph_.page_size = 10;
  for (const auto& [rest, value] :
       {std::pair("WHERE n.id IS NOT NULL RETURN n.id ORDER BY n.id DESC SKIP 2 LIMIT 3", "1998"),
        {"RETURN [min(n.id), max(n.id)]", "[1, 2000]"},
        {"WHERE n.id < 1000 AND n.age > 0 RETURN max(n.id)", "999"},
        {"WITH max(n.id) AS last CREATE (m:P {id: last + 1}) RETURN m.id", "2001"}}) {
    const QueryResult result = Run(absl::StrCat("MATCH (n:P) ", rest));
    EXPECT_EQ(result.rows[0][0].ToString(), value) << rest;
    EXPECT_LE(result.calls.scan_pages, 2) << rest;
  }
  EXPECT_EQ(Value("MATCH (n:P) RETURN n.id ORDER BY n.id DESC LIMIT 1"), "null");
}

TEST_F(OperatorsTest, EachBranchOfAnOrIsASeek) {
  MakePeople();
  Run("CREATE INDEX FOR (n:P) ON (n.age)");
  const QueryResult overlapping =
      Run("MATCH (n:P) WHERE n.id = 5 OR n.id = 9 OR n.age = 9 RETURN n");
  EXPECT_EQ(overlapping.rows.size(), 41u);
  EXPECT_EQ(overlapping.calls.nodes_found, 42);
  EXPECT_EQ(Value("UNWIND [7, 3] AS i MATCH (n:P) WHERE n.id = i OR n.id = 1 RETURN collect(i)"),
            "[7, 7, 3, 3]");
}

TEST_F(OperatorsTest, AWriteJoinsByHashAndKeepsOnlyItsMatches) {
  MakePeople();
  StopAfterWork(100'000, &options_);
  options_.execute.limits.batch_rows = 10;
  graph_.page_size = 20;
  const QueryResult result =
      Run("UNWIND range(1, 100) AS i MATCH (n:P) WHERE n.id + 1 = 2 * i SET n.odd = true");
  EXPECT_EQ(result.summary.counters.properties_set, 100u);
  EXPECT_EQ(result.calls.nodes_found, 2000);
  EXPECT_LT(result.summary.memory_bytes_peak,
            Run("MATCH (n:P) WHERE n.id + 1 = 0 SET n.odd = true").summary.memory_bytes_peak / 2);
}

TEST_F(OperatorsTest, AHopBetweenTwoKeysDoesNotReadAHub) {
  Run("CREATE CONSTRAINT FOR (n:K) REQUIRE n.id IS UNIQUE");
  Run("CREATE (h:K {id: 0}) WITH h UNWIND range(1, 2000) AS i CREATE (h)<-[:F]-(:K {id: i})");
  for (const char* pattern :
       {"(:K {id: 0})<-[r:F]-(:K {id: 77})", "(:K {id: 77})-[r:F]->(:K {id: 0})",
        "(:K {id: 0})<-[r]-(:K {id: 1777})", "(:K {id: 0})-[r]-(:K {id: 1777})"}) {
    for (const char* rest : {" RETURN r", " SET r.x = 1 RETURN r"}) {
      const QueryResult result = Run(absl::StrCat("MATCH ", pattern, rest));
      EXPECT_EQ(result.rows.size(), 1u) << pattern << rest;
      EXPECT_LT(result.calls.relationships, 100) << pattern << rest;
    }
  }
}

TEST_F(OperatorsTest, PlainCountsDoNotScanUnlessTheyMust) {
  MakeCompleteGraph(5);
  for (const bool kept : {true, false}) {
    graph_.keeps_counts = kept;
    for (const auto& [text, count] : {std::pair("MATCH (n:K) RETURN count(n)", 5),
                                      std::pair("MATCH ()-[r:T|T|U]->() RETURN count(r)", 20)}) {
      const QueryResult result = Run(text);
      EXPECT_EQ(result.rows[0][0].integer(), count) << text;
      EXPECT_EQ(result.calls.scan_pages, kept ? 0 : 1) << text;
    }
  }
}

TEST_F(OperatorsTest, ShardsFilterProjectAndAggregate) {
  MakePeople();
  for (const auto& [text, value] :
       {std::pair("MATCH (n:P) WHERE n.age % 10 = 1 RETURN avg(n.age)", "21.0"),
        std::pair("MATCH (n:P) RETURN n.id ORDER BY n.age DESC, n.id LIMIT 1", "49"),
        std::pair("MATCH (n:P) RETURN count(DISTINCT n.age)", "50")}) {
    const QueryResult result = Run(text);
    EXPECT_EQ(result.rows[0][0].ToString(), value) << text;
    EXPECT_EQ(result.calls.reduced_pages, 2) << text;
    EXPECT_EQ(result.calls.nodes_found, 0) << text;
  }
}

TEST_F(OperatorsTest, ShardsAggregateTheRelationshipsOfTheirNodes) {
  MakeCompleteGraph(5);
  Run("MATCH (a:K {i: 1}) CREATE (a)-[:T {w: 10}]->(a)");
  for (const auto& [text, value] :
       {std::pair("MATCH ()-[r:T]->() RETURN sum(r.w)", "30"),
        std::pair("MATCH (a:K)-[r]->() WHERE a.i < 3 AND r.w = a.i RETURN count(*)", "4"),
        std::pair("MATCH (a:K)-[r]-() RETURN [a.i, count(r)] AS x, a.i ORDER BY x", "[1, 9]"),
        std::pair("MATCH (a:K)<-[r]-(b) WHERE id(a) = id(b) RETURN max(type(r))", "'T'")}) {
    const QueryResult result = Run(text);
    EXPECT_EQ(result.rows[0][0].ToString(), value) << text;
    EXPECT_EQ(result.calls.expands, 0) << text;
  }
  // Another shard stores the far node, and the properties of an incoming relationship.
  for (const auto& [text, value] :
       {std::pair("MATCH (:K)-[r]-() RETURN sum(r.w)", "50"),
        std::pair("MATCH (:K)-->(b) RETURN sum(b.i)", "61"),
        std::pair("MATCH (:K)-[r]->() RETURN size(collect(r))", "21")}) {
    const QueryResult result = Run(text);
    EXPECT_EQ(result.rows[0][0].ToString(), value) << text;
    EXPECT_GT(result.calls.expands, 0) << text;
  }
}

TEST_F(OperatorsTest, TheGatewayComputesWhatExceedsAFragment) {
  MakePeople();
  options_.parameters["short"] = Datum::String(std::string(10'000, 'x'));
  options_.parameters["long"] = Datum::String(std::string(100'000, 'x'));
  const QueryResult output = Run("MATCH (n:P) RETURN $short + toString(n.id)");
  EXPECT_EQ(output.rows.size(), 2000u);
  EXPECT_EQ(output.calls.reduced_pages, 2);
  const QueryResult program = Run("MATCH (n:P) RETURN max(n.id + size($long))");
  EXPECT_EQ(program.rows[0][0].integer(), 102'000);
  EXPECT_EQ(program.calls.reduced_pages, 0);
  std::string deep = "n.id";
  for (int i = 0; i < 25; ++i) deep = absl::StrCat("abs(", deep, ")");
  EXPECT_EQ(Run(absl::StrCat("MATCH (n:P) RETURN max(", deep, ")")).calls.reduced_pages, 0);
  const absl::Status error = RunQuery(graph_, "MATCH (n:P) RETURN sum(1 / n.age)").status();
  EXPECT_TRUE(absl::StartsWith(error.message(), "line 1, column 24: ")) << error;
}

TEST(FragmentTest, MalformedProgramsAreRefused) {
  const auto run = [](absl::string_view text) {
    v1::QueryRequest request;
    request.set_text(std::string(text));
    return RunFragment(request.SerializeAsString(), std::vector<graph::Node>(1), nullptr)
        .status()
        .code();
  };
  EXPECT_EQ(RunFragment("\xff\xff", {}, nullptr).status().code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(run("RETURN 1"), absl::StatusCode::kInvalidArgument);
  const std::string begin = "UNWIND $nodes AS n WITH n ";
  for (const char* rest : {"RETURN", "RETURN m", "CREATE ()", "MATCH (m) RETURN m"}) {
    EXPECT_EQ(run(begin + rest), absl::StatusCode::kInvalidArgument) << rest;
  }
  EXPECT_EQ(run(begin + "RETURN n.x"), absl::StatusCode::kOk);
  // It gives up, and returns the nodes.
  EXPECT_EQ(run(begin + "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN sum(b)"),
            absl::StatusCode::kOk);
}

TEST_F(OperatorsTest, HopsReadOnlyWhatIsUsed) {
  MakeCompleteGraph(5);
  const QueryResult bare = Run("MATCH p = (a:K {i: 1})-->()-[r]->(b) RETURN length(p), type(r)");
  EXPECT_EQ(bare.rows.size(), 16u);
  EXPECT_EQ(bare.calls.with_properties, 0);
  EXPECT_EQ(bare.calls.get_nodes, 0);
  EXPECT_EQ(Run("MATCH (a:K {i: 1})-->()-[r]->(b) RETURN r.w").calls.with_properties, 16);
}

TEST_F(OperatorsTest, ReachabilityVisitsEachNodeOnce) {
  MakeCompleteGraph(14);
  const QueryResult result = Run("MATCH (a:K {i: 1})-[*]->(b) RETURN count(DISTINCT b)");
  EXPECT_EQ(result.rows[0][0].integer(), 14);
  EXPECT_EQ(result.calls.relationships, 14 * 13);
  EXPECT_EQ(Value("MATCH (a:K) WHERE NOT (a)-[*]-(:None) RETURN count(a)"), "14");
}

TEST_F(OperatorsTest, EndlessStatementsYieldInBoundedMemory) {
  MakeCompleteGraph(14);
  options_.execute.limits.memory_bytes_max = 24 << 20;
  for (const char* text :
       {"MATCH (a:K {i: 1})-[*]->(b) RETURN count(*)",
        "MATCH p = (a:K {i: 1})-[*]->(b) RETURN sum(length(p))",
        "MATCH (a:K {i: 1})-[*200..]->(b) RETURN b",
        "MATCH (a:K {i: 1}) OPTIONAL MATCH (a)-[*]->(b) RETURN count(b)",
        "MATCH (a:K {i: 1}) RETURN count { (a)-[*]->() }",
        "MATCH p = shortestPath((:K {i: 1})-[*]->(:K {i: 2})) WHERE length(p) > 500 RETURN p",
        "MATCH (a), (b), (c), (d), (e), (f), (g), (h), (i) RETURN count(*)"}) {
    int yields = 0;
    options_.host.yield = [&yields]() -> Task<absl::Status> {
      co_return ++yields < 500 ? absl::OkStatus() : absl::CancelledError("timeout");
    };
    EXPECT_EQ(RunQuery(graph_, text, options_).status(), absl::CancelledError("timeout")) << text;
  }
}

TEST_F(OperatorsTest, TheRelationshipsOfAHubAreStreamed) {
  Run("CREATE (h:Hub) WITH h UNWIND range(1, 20000) AS i CREATE (h)-[:T {i: i}]->(h)");
  options_.execute.limits.memory_bytes_max = 1 << 20;
  EXPECT_EQ(Value("MATCH (:Hub)-[r]->() RETURN sum(r.i)"), "200010000");
  EXPECT_EQ(Value("UNWIND [1, 2] AS x MATCH (:Hub)-[*1..1]->() RETURN count(*)"), "40000");
  EXPECT_LE(Run("MATCH (:Hub)-[r]->() WHERE r.i > 5 RETURN r LIMIT 1").calls.relationships, 1000);
}

TEST_F(OperatorsTest, RowsAreNotChargedForTheListThatTheyShare) {
  options_.execute.limits.memory_bytes_max = 16 << 20;
  EXPECT_EQ(Value("WITH [i IN range(1, 5000) | {i: i}] AS list CALL (list) { UNWIND list AS item "
                  "CREATE (n:N {i: item.i, of: size(list)}) RETURN n } RETURN count(n)"),
            "5000");
}

TEST_F(OperatorsTest, AWriteCountsEachElementOnceAndItsParametersNot) {
  // The lists take 5 MB as a parameter, and 8 MB as properties.
  DatumList rows;
  for (int i = 0; i < 200; ++i) {
    rows.push_back(Datum::Map(
        {{"i", Datum::Integer(i)}, {"v", Datum::List(DatumList(1000, Datum::Float(0.5)))}}));
  }
  (options_.parameters["rows"] = Datum::List(std::move(rows))).MarkKeptByStatement();
  const auto fits = [&](size_t megabytes, absl::string_view text) {
    options_.host.memory_budget = megabytes << 20;
    return RunQuery(graph_, text, options_).ok();
  };
  const char* const insert =
      "UNWIND $rows AS row MERGE (n:E {i: row.i}) SET n.v = row.v WITH n, row SET n:F "
      "WITH n, row CREATE (n)-[:T]->(:Other) WITH collect(n) AS all RETURN size(all)";
  const char* const link = "MATCH (:Other)<-[:T]-(n) SET n.linked = true";
  const char* const remove = "MATCH (n:E) WITH n ORDER BY n.i SET n.i = 0 DETACH DELETE n";
  for (const char* text : {insert, link, remove}) {
    EXPECT_FALSE(fits(7, text)) << text;
    EXPECT_TRUE(fits(10, text)) << text;
  }
  // The statement's own limit leaves out the nodes that a write fetches late, as in cfc64e6.
  ASSERT_TRUE(fits(10, insert));
  options_.execute.limits.memory_bytes_max = 4 << 20;
  EXPECT_TRUE(fits(10, link));
}

TEST_F(OperatorsTest, AQuantifiedPathNeedsMemoryInProportionToItsLength) {
  Run("UNWIND range(0, 3000) AS i CREATE (n:N {i: i}) WITH collect(n) AS chain "
      "UNWIND range(1, 3000) AS i WITH chain[i - 1] AS a, chain[i] AS b CREATE (a)-[:T]->(b)");
  options_.execute.limits.memory_bytes_max = 32 << 20;
  EXPECT_EQ(Value("MATCH (:N {i: 0}) ((a)-[r:T]->(b) WHERE a.i < b.i)+ (:N {i: 3000}) "
                  "RETURN [size(r), a[0].i, b[0].i, b[-1].i]"),
            "[3000, 0, 1, 3000]");
}

TEST_F(OperatorsTest, PathsAreSearchedFromBothEnds) {
  // A tree with eight children for each node, of depth three.
  Run("UNWIND range(0, 584) AS i CREATE (:N {i: i})");
  Run("MATCH (b:N) MATCH (a:N {i: (b.i - 1) / 8}) WHERE b.i > 0 CREATE (a)-[:T]->(b)");
  for (const char* pattern :
       {"(:N {i: 0})-[:T*1..3]->(:N {i: 584})", "shortestPath((:N {i: 0})-[:T*]->(:N {i: 584}))"}) {
    const QueryResult result = Run(absl::StrCat("MATCH p = ", pattern, " RETURN length(p)"));
    ASSERT_EQ(result.rows.size(), 1u);
    EXPECT_EQ(result.rows[0][0].integer(), 3);
    EXPECT_LT(result.calls.relationships, 40) << pattern;
  }
}

TEST_F(OperatorsTest, ProfileMeasuresEachOperator) {
  MakePeople();
  Run("MATCH (a:P {id: 1}), (b:P) WHERE b.id > 1995 CREATE (a)-[:T]->(b)");
  int64_t now = 0;
  options_.host.clock = [&now] { return now += 10; };
  const std::string text = "MATCH (a:P {id: 1})-[:T]->(b) WHERE b.age > 47 RETURN b.id";
  EXPECT_TRUE(Run(text).summary.profile.empty());
  EXPECT_EQ(now, 0);
  const QueryResult result = Run("PROFILE " + text);
  EXPECT_EQ(result.rows.size(), 2u);
  std::string lines;
  uint64_t time = 0;
  for (const OperatorProfile& line : result.summary.profile) {
    absl::StrAppend(&lines, line.depth, " ", line.name, "|", line.details, "|", line.rows, " ",
                    line.calls, "\n");
    EXPECT_GT(line.time_ns, 0u) << line.name;
    EXPECT_GT(line.estimated_rows, 0u) << line.name;
    time += line.time_ns;
  }
  EXPECT_EQ(lines,
            "0 Project|(1)|2 0\n1 Filter|(1)|2 1\n2 Expand|-[:T]->|5 1\n3 Filter|(1)|1 0\n"
            "4 IndexSeek|:P(id =)|1 1\n5 SingleRow||1 0\n");
  EXPECT_EQ(time, static_cast<uint64_t>(now - 10));
}

TEST(CommandTest, PlansTellCommandsFromQueries) {
  for (const auto& [text, system, write] :
       {std::tuple("CREATE INDEX FOR (n:P) ON (n.x)", true, true),
        std::tuple("DROP CONSTRAINT c", true, true), std::tuple("SHOW INDEXES", true, false),
        std::tuple("TERMINATE TRANSACTION 'a'", true, false),
        std::tuple("CREATE index = ()-[:T]->()", false, true)}) {
    const auto plan = Prepare(text, {});
    ASSERT_TRUE(plan.ok()) << plan.status();
    EXPECT_EQ((*plan)->is_system(), system) << text;
    EXPECT_EQ((*plan)->is_write(), write) << text;
  }
}

TEST(CommandTest, PlansTellWhetherTheirRowsAreRepeatable) {
  for (const std::string values :
       {"p.brand, p.updated, 'limit' AS sum", "date(p.born)", "count(*)", "date('2024-02-29')",
        "sum(size(p.name))", "count { (p)--() }"}) {
    EXPECT_TRUE((*Prepare("MATCH (p:P) RETURN " + values, {}))->is_repeatable()) << values;
  }
  for (const std::string values :
       {"rand()", "randomUUID()", "date()", "date($map)", "time({timezone: 'Z'})", "timestamp()",
        "p LIMIT 1", "collect(p)", "sum(p.x)", "[(p)--(q) | q]", "collect { RETURN 1 }"}) {
    EXPECT_FALSE((*Prepare("MATCH (p:P) RETURN " + values, {}))->is_repeatable()) << values;
  }
}

TEST(CommandTest, PlansTellWhetherTheyReadAllThatAResultDependsOn) {
  graph::Catalog catalog;
  catalog.indexes = {{"by_age", "P", {"age"}}};
  catalog.nodes = catalog.labels["P"] = 1'000;
  PrepareOptions options;
  options.catalog = &catalog;
  const auto covers = [&](const std::string& rest) {
    return (*Prepare("MATCH (p:P) " + rest, options))->covers_other_plans();
  };
  for (const std::string rest :
       {"RETURN p", "RETURN avg(p.x), collect(p)", "RETURN p ORDER BY p.x LIMIT 3",
        "RETURN p.x, count(*) LIMIT 3", "WITH p, count(*) AS c MATCH (p)--(q) RETURN q"}) {
    EXPECT_TRUE(covers(rest)) << rest;
  }
  for (const std::string rest :
       {"RETURN p LIMIT 3", "RETURN collect(p)[0].x", "WHERE rand() < 0.5 RETURN p",
        "WITH p ORDER BY p.x LIMIT 1 MATCH (p)--(q) RETURN q",
        "CALL { MATCH (q) RETURN q ORDER BY q.x LIMIT 1 } RETURN q",
        "CALL { MATCH (q) RETURN collect(q) AS qs } RETURN qs[0].x",
        "WHERE p.age > 1 RETURN p ORDER BY p.age LIMIT 3"}) {
    EXPECT_FALSE(covers(rest)) << rest;
  }
}

TEST_F(OperatorsTest, AnOrderedPlanOutlivesItsIndex) {
  MakePeople();
  Run("CREATE INDEX age FOR (n:P) ON (n.age)");
  const graph::Catalog catalog = graph_.Catalog();
  Run("DROP INDEX age");
  options_.prepare.catalog = &catalog;
  EXPECT_EQ(Value("MATCH (n:P) RETURN n.age ORDER BY n.age SKIP 40 LIMIT 1"), "1");
}

class TwoStatements : public TransactionCommands {
 public:
  txn::AsyncOr<DatumMap> Metadata(std::optional<DatumMap>) override { co_return DatumMap(); }
  txn::AsyncOr<std::vector<StatementInfo>> List() override { co_return statements_; }
  txn::AsyncOr<Termination> Terminate(std::string id) override {
    co_return Termination{"ended " + id, "bo"};
  }

 private:
  const std::vector<StatementInfo> statements_ = {
      {"a-1", "a", "RETURN 1", "Running", 1'700'000'000'123, 5, 64},
      {"b-1", "b", "RETURN 2", "Running", 0, 7250, 0, 0, "", "bo"}};
};

TEST_F(OperatorsTest, TransactionsAreListedAndTerminated) {
  EXPECT_EQ(RunQuery(graph_, "SHOW TRANSACTIONS").status().code(),
            absl::StatusCode::kUnimplemented);
  TwoStatements statements;
  options_.execute.transactions = &statements;
  options_.parameters["ids"] = Datum::List({Datum::String("a-1"), Datum::String("b-1")});
  EXPECT_EQ(Datum::List(Run("SHOW TRANSACTIONS").rows[0]).ToString(),
            "['a-1', 'a', 'RETURN 1', 'Running', '2023-11-14T22:13:20.123Z', " +
                Value("RETURN duration('PT0.005S')") + ", 64, 'neo4j', 'a-1', '', '', '']");
  EXPECT_EQ(Value("SHOW TRANSACTIONS YIELD username, elapsedTime WHERE elapsedTime = "
                  "duration('PT7.25S') RETURN username"),
            "'bo'");
  EXPECT_EQ(
      Value("SHOW TRANSACTIONS YIELD node, elapsedTime AS t WHERE NOT 1 < t < 7250 RETURN node"),
      "'b'");
  EXPECT_EQ(Value("SHOW TRANSACTION 'a-1' YIELD cpuTime"), "null");
  EXPECT_EQ(Value("TERMINATE TRANSACTION 'b-1' YIELD username"), "'bo'");
  EXPECT_EQ(Value("SHOW TRANSACTIONS WHERE elapsedTime > 1000"), "'b-1'");
  options_.parameters["ms"] = Datum::Integer(1000);
  for (const std::string condition :
       {"elapsedTime > $ms", "7 * $ms <= elapsedTime", "elapsedTime / 1000 = 7",
        "elapsedTime = duration('PT7.25S')"}) {
    EXPECT_EQ(Value("SHOW TRANSACTIONS WHERE " + condition), "'b-1'") << condition;
  }
  EXPECT_EQ(Value("SHOW TRANSACTION 'b-1' YIELD node"), "'b'");
  EXPECT_EQ(Value("TERMINATE TRANSACTIONS $ids, 'c' YIELD message RETURN collect(message)"),
            "['ended a-1', 'ended b-1', 'ended c']");
}

TEST_F(OperatorsTest, EachFunctionReadsItsClock) {
  options_.execute.transaction_unix_ms = 1'000;
  options_.execute.unix_ms = 2'000;
  options_.host.milliseconds_since_start = 1'000;
  for (const std::string name : {"datetime", "localdatetime", "time", "localtime"}) {
    EXPECT_EQ(Value("RETURN [t IN [" + name + ".transaction(), " + name + "(), " + name +
                    ".statement(), " + name + ".realtime('+02:00')] | t.second]"),
              "[1, 2, 2, 3]")
        << name;
  }
  EXPECT_EQ(Value("RETURN [timestamp(), apoc.date.currentTimestamp()]"), "[2000, 3000]");
  EXPECT_EQ(Value("RETURN max(datetime.realtime().epochMillis)"), "3000");
}

}  // namespace
}  // namespace graphdb::cypher
