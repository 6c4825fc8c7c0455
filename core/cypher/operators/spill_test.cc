// Sorts, groups, DISTINCT and joins that do not fit into the memory of their statement.
#include <string>

#include "absl/strings/str_cat.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/memory_spill.h"
#include "core/cypher/testing/run_query.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

using testing::HasSubstr;

// 7919 is coprime to 30000, so k takes each value from 0 to 29999 twice.
constexpr absl::string_view kPairs = "UNWIND range(0, 59999) AS i WITH i, i * 7919 % 30000 AS k ";

class SpillTest : public testing::Test {
 protected:
  SpillTest() {
    graph_.page_size = 100;
    options_.execute.limits.batch_rows = 100;
    options_.execute.limits.memory_bytes_max = 1 << 20;
  }

  // The rows in their order, or the error.
  std::string Run(const std::string& text, SpillSpace* space) {
    options_.execute.spill = space;
    const absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options_);
    if (!result.ok()) return absl::StrCat("error: ", result.status().message());
    std::string rows;
    for (const DatumList& row : result->rows) rows += Datum::List(row).ToString();
    return rows;
  }
  void ExpectOnlyOnDisk(const std::string& text, const std::string& rows) {
    EXPECT_THAT(Run(text, nullptr), HasSubstr("memory_bytes_max")) << text;
    EXPECT_EQ(Run(text, &space_), rows) << text;
  }
  void ExpectAsInMemory(const std::string& text) {
    for (const uint32_t batch_rows : {1, 7}) {
      const EarlySpills early(1);
      MemorySpill space;
      options_.execute.limits.batch_rows = batch_rows;  // the order of matches depends on it
      const std::string expected = Run(text, nullptr);
      ASSERT_THAT(expected, testing::StartsWith("[")) << text;
      EXPECT_EQ(Run(text, &space), expected) << text;
      EXPECT_GT(space.entries, 0u) << text;
    }
  }

  MemoryGraph graph_;
  RunOptions options_;
  MemorySpill space_;
};

TEST_F(SpillTest, LargeInputsNeedLittleMemory) {
  for (const auto& [rest, rows] : {
           std::pair("RETURN k, i ORDER BY k DESC SKIP 59998", "[0, 0][0, 30000]"),
           {"WITH DISTINCT k, -k AS m, [k] AS l RETURN count(*), sum(k)", "[30000, 449985000]"},
           {"WITH DISTINCT k, 'user' + k AS name SKIP 29999 RETURN k", "[22081]"},
           {"RETURN count(DISTINCT 'user' + k), sum(DISTINCT k), count(*)",
            "[30000, 449985000, 60000]"},
           {"WITH k, collect(i) AS both RETURN both[1] - both[0], count(*)", "[30000, 30000]"},
           {"RETURN k, min(i), count(*) SKIP 29999", "[22081, 29999, 2]"},
           {"WITH i % 100 AS g, collect(i) AS all RETURN size(all), all[-1] - g, count(*)",
            "[600, 59900, 100]"},
           {"WITH k, sum(i) AS s ORDER BY s SKIP 29999 RETURN s", "[89998]"},
       }) {
    ExpectOnlyOnDisk(absl::StrCat(kPairs, rest), rows);
  }
}

TEST_F(SpillTest, ALargeJoinNeedsLittleMemory) {
  ASSERT_TRUE(RunQuery(graph_, "UNWIND range(1, 30000) AS i CREATE (:P {i: i})").ok());
  const std::string text = "MATCH (a:P), (b:P) WHERE a.i * 2 = b.i + 1 RETURN count(*), max(b.i)";
  ExpectOnlyOnDisk(text, "[15000, 29999]");
  options_.image = *ImageOf(graph_.state, 10);
  ExpectOnlyOnDisk(text, "[15000, 29999]");
}

TEST_F(SpillTest, ParallelTasksGiveWayToASpill) {
  ASSERT_TRUE(RunQuery(graph_, "UNWIND range(1, 30000) AS i CREATE (:P {s: 'user' + i})").ok());
  options_.image = *ImageOf(graph_.state, 10);
  options_.prepare.limits.task_rows = options_.execute.limits.task_rows = 100;
  int tasks = 0;
  RunTasksInTurn(1, &tasks, &options_);
  ExpectOnlyOnDisk("MATCH (p:P) WITH p.s AS s, count(*) AS n RETURN n, count(*), max(s)",
                   "[1, 30000, 'user9999']");
  EXPECT_GT(tasks, 0);
}

// Hash tables grow in jumps, so a statement could fail at one limit and pass at a lower one.
TEST_F(SpillTest, HashTablesSpillAtEveryLimit) {
  ASSERT_TRUE(
      RunQuery(graph_, "UNWIND range(1, 20000) AS i CREATE (:P {i: i, s: 'a user ' + i})").ok());
  options_.image = *ImageOf(graph_.state, 10);
  for (const uint32_t task_rows : {100u, 2'000u, 1'000'000u}) {
    options_.prepare.limits.task_rows = options_.execute.limits.task_rows = task_rows;
    int tasks = 0;
    RunTasksInTurn(1, &tasks, &options_);
    for (size_t limit = 256u << 10; limit < 2u << 20; limit += limit / 8) {
      options_.execute.limits.memory_bytes_max = limit;
      for (const auto& [rest, rows] : {
               std::pair("RETURN count(DISTINCT p.s)", "[20000]"),
               {"RETURN p.i % 2 AS k, count(DISTINCT p.s) ORDER BY k", "[0, 10000][1, 10000]"},
               {"RETURN sum(DISTINCT p.i)", "[200010000]"},
               {"WITH DISTINCT p.s AS s, p.i AS i RETURN sum(i)", "[200010000]"},
               {"WITH p.s AS s, count(*) AS n RETURN sum(n)", "[20000]"},
           }) {
        MemorySpill space;
        EXPECT_EQ(Run(absl::StrCat("MATCH (p:P) ", rest), &space), rows) << limit << " " << rest;
      }
    }
    EXPECT_EQ(tasks > 0, task_rows < 20'000);
  }
}

TEST_F(SpillTest, EveryKindOfValueKeepsItsOrderAndItsGroup) {
  ASSERT_TRUE(RunQuery(graph_, "CREATE (:A {x: [1]})-[:T {w: 'w'}]->(:B)-[:T]->()").ok());
  options_.parameters["bytes"] = Datum::OfBytes("b");
  const std::string values =
      "MATCH p = (a)-[r*1..2]->(b) UNWIND [1, p, a, b, r, r[0], null, true, false, 1.0, -0.0, 0, "
      "0.0 / 0.0, 1.0 / 0.0, -1.0 / 0.0, -2.5, -3, 9007199254740993, 9007199254740992.0, "
      "9007199254740992, 9223372036854775807, 9223372036854775808.0, -9223372036854775807, '', "
      "'a\\u0000', 'a', 'a\\u0000b', 'a\\u0001', '\\u00e9', apoc.text.repeat('x', 99) + 'b', "
      "apoc.text.repeat('x', 99) + 'a', [], [null], [1, 2], [1], [1.0], [[a]], {}, {k: b}, {k: 1}, "
      "{k: 1, l: null}, {j: 2}, date('2024-02-29'), date('1900-01-01'), time('10:00+02:00'), "
      "time('08:00Z'), datetime('2024-01-01T00:00[Europe/Berlin]'), localtime('01:00'), "
      "duration('P1D'), duration('PT24H'), point({x: -1, y: 2}), point({x: -1, y: 1}), "
      "point({latitude: 1, longitude: 2}), $bytes] AS v ";
  for (const bool on_image : {false, true}) {
    if (on_image) options_.image = *ImageOf(graph_.state);
    for (const char* rest : {"RETURN v, a ORDER BY v", "RETURN v, b ORDER BY v DESC, b",
                             "RETURN DISTINCT v", "RETURN v, count(*), collect(DISTINCT a), max(b)",
                             "RETURN b, collect(DISTINCT v), count(DISTINCT v), collect(v)"}) {
      ExpectAsInMemory(values + rest);
    }
  }
}

TEST_F(SpillTest, SumsOfFloatsAreRoundedAsInMemory) {
  ExpectAsInMemory(
      "UNWIND range(1, 500) AS i WITH i % 11 AS g, sin(i % 97) * 10 ^ (i % 97 % 9) AS x "
      "RETURN g, sum(x), avg(DISTINCT x), stDev(x), percentileCont(x, 0.3)");
}

TEST_F(SpillTest, SpilledRowsSeeLaterWrites) {
  const EarlySpills early(1);
  EXPECT_EQ(
      Run("CREATE (n {sum: 0}) WITH n UNWIND [2, 3, 1] AS i WITH n, [n] AS list, i ORDER BY i "
          "SET n.last = i RETURN DISTINCT list[0].last",
          &space_),
      "[3]");
  EXPECT_GT(space_.entries, 0u);
}

TEST_F(SpillTest, AValueThatRowsShareIsNotWrittenForEachOfThem) {
  const EarlySpills early(1);
  EXPECT_EQ(Run("WITH [i IN range(1, 1000) | i] AS all UNWIND all AS i WITH all, i, count(*) AS n "
                "ORDER BY i RETURN sum(size(all))",
                &space_),
            "[1000000]");
  EXPECT_LT(space_.written_bytes, 100 * space_.entries);
}

TEST_F(SpillTest, FaultsOfTheDiskFailTheStatement) {
  const std::string text = absl::StrCat(kPairs, "WITH k, count(*) AS n RETURN sum(n)");
  MemorySpill small;
  small.disk_bytes = 1000;
  EXPECT_THAT(Run(text, &small), HasSubstr("over budget"));
  MemorySpill full;
  full.failing_entry = 5000;
  EXPECT_THAT(Run(text, &full), HasSubstr("no space left"));
  MemorySpill damaged;
  damaged.damaged_entry = 5000;
  EXPECT_THAT(Run(text, &damaged), HasSubstr("a temporary file is damaged"));
}

TEST_F(SpillTest, WithoutRoomOnDiskAStatementUsesAllOfItsMemory) {
  space_.disk_bytes = 0;
  EXPECT_THAT(Run(absl::StrCat(kPairs, "RETURN k ORDER BY i"), &space_),
              HasSubstr("bytes, and the disk has no room"));
  const EarlySpills early(1);
  ASSERT_TRUE(RunQuery(graph_, "UNWIND range(1, 3) AS i CREATE (:P {i: i})").ok());
  EXPECT_EQ(Run("MATCH (a:P), (b:P) WHERE a.i * 1 = b.i + 1 RETURN a.i ORDER BY a.i", &space_),
            "[2][3]");
}

TEST_F(SpillTest, TheProfileNamesTheOperatorThatSpills) {
  options_.execute.spill = &space_;
  const auto result = RunQuery(
      graph_, absl::StrCat("PROFILE ", kPairs, "WITH DISTINCT k RETURN count(*)"), options_);
  ASSERT_TRUE(result.ok()) << result.status();
  for (const OperatorProfile& line : result->summary.profile) {
    EXPECT_EQ(line.details.ends_with("on disk"), line.name == "Distinct") << line.name;
  }
}

}  // namespace
}  // namespace graphdb::cypher
