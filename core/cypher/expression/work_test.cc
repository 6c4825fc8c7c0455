// Expressions can be stopped wherever they are, and common loops take linear work.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cypher/testing/run_query.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

class ExpressionWorkTest : public testing::Test {
 protected:
  // A quadratic loop over 10,000 items needs several times as much.
  ExpressionWorkTest() { StopAfterWork(1'000'000, &options_); }

  // The first value of the result, or the detail of the error.
  std::string Outcome(const std::string& text) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options_);
    if (!result.ok()) return ErrorOf(result.status()).value_or(Error()).detail;
    return result->rows.at(0).at(0).ToString();
  }

  MemoryGraph graph_;
  RunOptions options_;
};

TEST_F(ExpressionWorkTest, AStopEndsEveryKindOfLongWork) {
  for (const char* text : {
           "RETURN [i IN range(1, 9000) | size([j IN range(1, 9000) WHERE i = j])]",
           "WITH range(1, 9000) AS l RETURN any(i IN l WHERE any(j IN l WHERE i + j = 0))",
           "WITH apoc.text.repeat('a', 100000) AS t RETURN apoc.text.distance(t, t + 'b')",
           "WITH apoc.text.repeat('a', 100000) AS t UNWIND range(1, 900) AS i RETURN t =~ 'a*' + i",
           "WITH range(1, 300) AS l UNWIND range(1, 2000) AS i RETURN i ORDER BY [l, -i]",
           "RETURN 1 LIMIT size([i IN range(1, 9000) | size(range(i, 9000))])",
           "UNWIND range(1, 9223372036854775807) AS i RETURN sum(i % 2)",
       }) {
    EXPECT_EQ(Outcome(text), "stopped") << text;
  }
}

TEST_F(ExpressionWorkTest, AnAccumulatorGrowsInLinearWork) {
  const auto reduce = [](const char* start, const char* step) {
    return absl::StrCat("WITH reduce(a = ", start, ", i IN range(1, 10000) | ", step, ") AS a ");
  };
  for (const std::string& text : {
           reduce("[]", "a + [i]") + "RETURN a = range(1, 10000)",
           reduce("[]", "a || [i]") + "RETURN a = range(1, 10000)",
           reduce("''", "a || 'ab' || 'c'") + "RETURN a = apoc.text.repeat('abc', 10000)",
           reduce("[]", "i + a") + "RETURN a = range(10000, 1, -1)",
           reduce("[]", "CASE i % 2 WHEN 0 THEN [i] + a ELSE a END") +
               "RETURN a = range(10000, 2, -2)",
           reduce("[]", "a + size(a)") + "RETURN a = range(0, 9999)",
           reduce("[]", "CASE WHEN i / 2 IN a THEN a ELSE a + i / 2 END") +
               "RETURN a = range(0, 5000)",
           reduce("'0'", "a + ',' + i") + "RETURN toIntegerList(split(a, ',')) = range(0, 10000)",
           reduce("'0'", "i + ',' + a") +
               "RETURN toIntegerList(split(a, ',')) = range(10000, 0, -1)",
           reduce("{l: [], n: 0}", "{l: a.l + i, n: a.n + 1}") +
               "RETURN a = {l: range(1, 10000), n: 10000}",
           reduce("{}", "apoc.map.setKey(a, 'k' + i, i)") +
               "RETURN size(keys(a)) = 10000 AND a.k77 = 77",
           reduce("{}", "apoc.map.setKey(a, 'k' + i % 2, coalesce(a['k' + i % 2], []) + i)") +
               "RETURN a = {k0: range(2, 10000, 2), k1: range(1, 9999, 2)}",
       }) {
    EXPECT_EQ(Outcome(text), "true") << text;
  }
}

TEST_F(ExpressionWorkTest, AStackOrQueueTakesLinearWork) {
  const std::pair<const char*, const char*> cases[] = {
      {"tail(a)", "[]"},
      {"a[1..] + -head(a)", "range(-1, -10000, -1)"},
      {"last(a) + a[0..size(a) - 1]", "range(1, 10000)"},
      {"(a + i)[-10000..]", "range(1, 10000)"},
      {"CASE WHEN size(a) > 0 AND a[-1] > i THEN a[..-1] ELSE a END", "range(1, 5000)"}};
  for (const auto& [step, expected] : cases) {
    EXPECT_EQ(Outcome(absl::StrCat("WITH range(1, 10000) AS l RETURN reduce(a = l, i IN l | ", step,
                                   ") = ", expected)),
              "true")
        << step;
  }
}

// Inside coalesce(), a step is evaluated like any other expression.
TEST_F(ExpressionWorkTest, AListThatIsCutInPlaceEqualsItsCopies) {
  for (const char* step :
       {"tail(tail(a)) + i", "[a[3], a[-3]] + a[3..-1]", "i + 1 + a[..size(a) - 2] + [[i]]",
        "a[2..] + [a[size(a) - 3], size(a) >= 3, isEmpty(a)][0]", "a[1..] + size(a)",
        "a[1..] + a[5]", "tail(a) + tail(a)[..1]", "a[i % 3..-1.5] + [i, i]", "a[30..20] + i",
        "(a + [i, i])[..size(a) - 1]", "a[..CASE WHEN i < 9 THEN -1 END]",
        "tail(a) + CASE WHEN i < 9 THEN i END", "CASE WHEN i < 9 THEN tail(a) END",
        "CASE i % 7 WHEN 0 THEN [last(a)] + [i] WHEN 1 THEN tail(a) ELSE a + range(1, 9) END"}) {
    for (const int steps : {1, 8, 15, 60}) {
      const std::string start =
          absl::StrCat("RETURN reduce(a = range(1, 40), i IN range(1, ", steps, ") | ");
      EXPECT_EQ(Outcome(absl::StrCat(start, step, ")")),
                Outcome(absl::StrCat(start, "coalesce(", step, "))")))
          << step << " " << steps;
    }
  }
}

TEST_F(ExpressionWorkTest, AnAccumulatorChangesNoOtherValue) {
  EXPECT_EQ(Outcome("WITH range(1, 99) AS l RETURN [size(reduce(a = l, i IN l | a + i)), size(l)]"),
            "[198, 99]");
  EXPECT_EQ(Outcome("WITH reduce(a = [[], []], i IN range(1, 99) | [a[0] + i, a[0]]) AS a "
                    "RETURN [size(a[0]), size(a[1])]"),
            "[99, 98]");
  EXPECT_EQ(Outcome("RETURN reduce(a = range(1, 99), i IN [1, null, 2] | a + i)"), "null");
  EXPECT_EQ(Outcome("RETURN reduce(a = range(1, 99), i IN [1, null, 2] | i + a)"), "null");
  options_.execute.limits.list_items_max = 150;
  EXPECT_EQ(Outcome("RETURN reduce(a = range(1, 99), i IN range(1, 99) | a + i)"),
            "list_items_max");
  EXPECT_EQ(Outcome("RETURN reduce(a = range(1, 99), i IN range(1, 99) | i + a)"),
            "list_items_max");
}

TEST_F(ExpressionWorkTest, AListThatDoesNotChangeIsSearchedInLinearWork) {
  ASSERT_TRUE(RunQuery(graph_, "CREATE (:L {list: range(5001, 15000)})").ok());
  for (const char* test : {"x IN b", "x IN n.list", "x IN range(5001, 15000)", "x * 1.0 IN b",
                           "x IN [y IN b | y]", "apoc.coll.contains(n.list, x)"}) {
    const std::string start = "MATCH (n:L) WITH n, range(5001, 15000) AS b ";
    EXPECT_EQ(Outcome(absl::StrCat(start, "RETURN size([x IN range(1, 10000) WHERE ", test, "])")),
              "5000")
        << test;
    EXPECT_EQ(Outcome(absl::StrCat(start, "UNWIND range(1, 10000) AS x WITH * WHERE ", test,
                                   " RETURN count(*)")),
              "5000")
        << test;
  }
}

// openCypher defines `x IN l` as the disjunction of `x = y` over the items of l.
TEST_F(ExpressionWorkTest, AnIndexedListAnswersAsEqualityDoes) {
  const std::vector<std::string> values = {
      "null",   "0.0 / 0.0", "0",         "-0.0",     "1.5",       "9007199254740993",
      "'a'",    "true",      "[1]",       "[1.0]",    "[1, 2]",    "9007199254740992.0",
      "[null]", "[1, null]", "[2, null]", "{a: 1.0}", "{a: null}", "date('2020-01-01')"};
  const std::string all = absl::StrCat("[", absl::StrJoin(values, ", "), "]");
  for (const std::string& value : values) {
    const std::string text = absl::StrCat(
        "WITH range(100, 140) + [", value, "] AS l, ", all, " AS xs WITH l, xs + xs + xs AS xs ",
        "RETURN toStringList([x IN xs | coalesce(x IN l, 'null')]) = ",
        "toStringList([x IN xs | coalesce(any(y IN l WHERE x = y), 'null')])");
    EXPECT_EQ(Outcome(text), "true") << value;
  }
}

TEST_F(ExpressionWorkTest, ARememberedListFollowsTheWritesOfItsStatement) {
  EXPECT_EQ(Outcome("CREATE (n:L {list: range(1, 200)}) WITH n UNWIND range(1, 20) AS i "
                    "CALL (n) { SET n.list = n.list + size(n.list) } RETURN max(last(n.list))"),
            "219");
}

TEST_F(ExpressionWorkTest, ARangeIsUnwoundWithoutItsList) {
  options_.execute.limits.list_items_max = 10;
  const auto unwound = [this](const char* range) {
    return Outcome(absl::StrCat("UNWIND ", range, " AS i WITH i LIMIT 3 RETURN collect(i)"));
  };
  EXPECT_EQ(unwound("range(0, 9223372036854775807)"), "[0, 1, 2]");
  EXPECT_EQ(unwound("range(9223372036854775806, 9223372036854775807)"),
            "[9223372036854775806, 9223372036854775807]");
  EXPECT_EQ(unwound("range(5, 0, -3)"), "[5, 2]");
  EXPECT_EQ(unwound("range(1, 0)"), "[]");
  EXPECT_EQ(unwound("range(1, null)"), "[]");
  EXPECT_EQ(unwound("range(1, toFloat(2))"), "[1, 2]");
  EXPECT_EQ(unwound("range(1, 2, 0)"), "NumberOutOfRange");
}

}  // namespace
}  // namespace graphdb::cypher
