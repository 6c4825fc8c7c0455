// Path searches give what listing all paths gives, and end where that would not.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/threshold.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/run_query.h"
#include "core/env/random.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

// Makes small graphs take the paths of large ones.
class LowPathThresholds : public ThresholdOverride {
 public:
  LowPathThresholds() { threshold_override = this; }
  ~LowPathThresholds() override { threshold_override = nullptr; }
  size_t ValueOf(const char* name, size_t standard) override {
    return low && absl::string_view(name).substr(0, 5) == "path-" ? 2 : standard;
  }

  bool low = false;
};

class PathCases {
 public:
  explicit PathCases(uint64_t seed) : random_(seed) {}

  std::string Graph() {
    constexpr int kNodes = 5;
    std::vector<std::string> parts;
    for (int i = 0; i < kNodes; ++i) {
      parts.push_back(absl::StrCat("(n", i, OneOf({":A", ":A", ":A:B", ":B"}), " {i: ", i, "})"));
    }
    for (int64_t e = random_.Between(4, 7); e > 0; --e) {
      const uint64_t from = random_.Below(kNodes);
      const uint64_t to = random_.Below(kNodes);
      parts.push_back(absl::StrCat("(n", from, ")-[", OneOf({":R", ":R", ":S"}), " {e: ", e,
                                   ", w: ", e % 3, "}]->(n", to, ")"));
    }
    return "CREATE " + absl::StrJoin(parts, ", ");
  }

  // Sets `shown` to expressions that tell the matches apart and show their variables.
  std::string Pattern(std::string* shown) {
    std::string text = OneOf({"(a)", "(a {i: 0})", "(a:A)"});
    *shown = "[x IN relationships(p) | x.e], [x IN nodes(p) | x.i]";
    const int64_t legs = random_.Chance(1, 2) ? 1 : random_.Between(2, 3);
    for (int64_t leg = 1; leg <= legs; ++leg) {
      const std::string number = absl::StrCat(leg);
      std::string variables;
      text += absl::StrReplaceAll(Leg(&variables), {{"#", number}});
      if (leg < legs) {
        text +=
            absl::StrReplaceAll(OneOf({"(m#)", "(m#:A)", "(m# WHERE m#.i <> 2)"}), {{"#", number}});
        variables += ", m#.i";
      }
      *shown += absl::StrReplaceAll(variables, {{"#", number}});
    }
    return text + OneOf({"(b)", "(b)", "(b {i: 1})", "(b:B)", "(b WHERE b.i = a.i)"});
  }

  std::string Condition() {
    return OneOf({"", "", "", "", " WHERE length(p) > 2", " WHERE 1 < length(p) <= 3.5",
                  " WHERE none(n IN nodes(p) WHERE n.i = 3)",
                  " WHERE all(e IN relationships(p) WHERE e.w < 2)",
                  " WHERE any(n IN nodes(p) WHERE n.i = 4)"});
  }

  std::string OneOf(const std::vector<std::string>& choices) {
    return choices[random_.Below(choices.size())];
  }

 private:
  std::string Arrow(const std::string& name, const std::string& rest = "") {
    const std::string detail = absl::StrCat("[", name, OneOf({"", "", ":R"}), rest, "]");
    return OneOf(
        {"-" + detail + "-", "-" + detail + "-", "-" + detail + "->", "<-" + detail + "-"});
  }

  std::string Leg(std::string* shown) {
    const std::string times =
        OneOf({"+", "+", "*", "{2,}", "{3,}", "{1,3}", "{0,2}", "{2}", "{1,5}"});
    const uint64_t kind = random_.Below(7);
    if (kind == 0) return Arrow("r#", OneOf({"", " WHERE r#.w > 0"}));
    *shown = ", [x IN r# | x.e]";
    if (kind == 1) return Arrow("r#", OneOf({"*", "*0..", "*2..", "*1..4 {w: 1}"}));
    if (kind == 2) return Arrow("r#", OneOf({"", " WHERE r#.w > 0"})) + times;
    *shown += ", [x IN y# | x.i]";
    std::string inner = "(x#)" + Arrow("r#");
    inner += OneOf({"(y#)", "(y#:A)"});
    if (kind == 3) inner += Arrow("s#") + "(z#)";
    inner += kind == 3 ? OneOf({"", " WHERE r#.w <= s#.w", " WHERE x# <> z#"})
                       : OneOf({"", " WHERE x#.i < y#.i + 2", " WHERE EXISTS { (y#)-[:R]-() }"});
    return absl::StrCat(" (", inner, ")", times, " ");
  }

  Random random_;
};

class PathSearchTest : public testing::Test {
 protected:
  std::vector<DatumList> Rows(const std::string& text) {
    absl::StatusOr<QueryResult> result = RunQuery(graph_, text, options_);
    EXPECT_TRUE(result.ok()) << text << ": " << result.status();
    return result.ok() ? std::move(result->rows) : std::vector<DatumList>();
  }
  std::string Sorted(const std::string& text) {
    std::vector<std::string> lines;
    for (const DatumList& row : Rows(text)) lines.push_back(Datum::List(row).ToString());
    std::sort(lines.begin(), lines.end());
    return absl::StrJoin(lines, "");
  }

  // By the pair of ends and the length, which are the first three columns.
  using Matches = std::map<std::string, std::map<int64_t, std::vector<std::string>>>;
  Matches MatchesOf(const std::string& text) {
    Matches matches;
    for (const DatumList& row : Rows(text)) {
      matches[absl::StrCat(row[0].integer(), "-", row[1].integer())][row[2].integer()].push_back(
          row[3].ToString());
    }
    return matches;
  }

  // `chosen` must have the `count` shortest of `all`, or those of the `count` least lengths.
  static void ExpectSelection(Matches all, Matches chosen, size_t count, bool groups) {
    EXPECT_EQ(chosen.size(), all.size());
    for (auto& [ends, by_length] : all) {
      size_t left = count;
      for (auto& [length, paths] : by_length) {
        const size_t wanted = groups && left > 0 ? paths.size() : std::min(left, paths.size());
        left -= groups ? std::min<size_t>(left, 1) : wanted;
        std::vector<std::string>& found = chosen[ends][length];
        std::ranges::sort(paths);
        std::ranges::sort(found);
        EXPECT_EQ(found.size(), wanted) << ends << " of length " << length;
        EXPECT_TRUE(std::ranges::includes(paths, found)) << ends << " of length " << length;
      }
      EXPECT_EQ(chosen[ends].size(), by_length.size()) << ends;
    }
  }

  void CompareWithListing(PathCases& cases) {
    std::string shown;
    const std::string before =
        cases.OneOf({"", "", "MATCH (a), (b) ", "MATCH (b {i: 1}) ", "MATCH (a) WITH a, a AS b "});
    const std::string pattern = cases.Pattern(&shown);
    const std::string path = absl::StrCat("p = ", pattern, cases.Condition());
    const std::string result = absl::StrCat(" RETURN a.i, b.i, length(p), [", shown, "]");
    SCOPED_TRACE(before + path);
    const Matches all = MatchesOf(absl::StrCat("/*+ plain */ ", before, "MATCH ", path, result));
    for (const size_t count : {size_t{1}, size_t{3}}) {
      for (const bool groups : {false, true}) {
        const std::string selector = absl::StrCat("SHORTEST ", count, groups ? " GROUPS" : "");
        SCOPED_TRACE(selector);
        ExpectSelection(
            all, MatchesOf(absl::StrCat(before, "MATCH ", selector, " (", path, ")", result)),
            count, groups);
      }
    }
    for (const std::string& text :
         {absl::StrCat(before, "MATCH ", path, " RETURN DISTINCT a.i, b.i"),
          absl::StrCat(before, "MATCH (b)-[t]-(), ", path, " RETURN t.e, count(DISTINCT a)"),
          absl::StrCat("MATCH (a) RETURN a.i, EXISTS { MATCH ", path, " }")}) {
      EXPECT_EQ(Sorted(text), Sorted("/*+ plain */ " + text)) << text;
    }
  }

  void MakeGrid() {
    Rows("UNWIND range(0, 143) AS i CREATE (:S {id: i})");
    Rows(
        "MATCH (a:S) UNWIND [1, 12] AS d MATCH (b:S {id: a.id + d}) WHERE d = 12 OR b.id % 12 > 0 "
        "CREATE (a)-[:L {km: 1}]->(b)");
  }

  MemoryGraph graph_;
  RunOptions options_;
};

TEST_F(PathSearchTest, AgreesWithListingAllPaths) {
  LowPathThresholds thresholds;
  for (uint64_t seed = 0; seed < 90 && !HasFailure(); ++seed) {
    PathCases cases(seed);
    const std::string create = cases.Graph();
    SCOPED_TRACE(create);
    graph_ = MemoryGraph();
    options_ = RunOptions();
    Rows(create);
    thresholds.low = seed % 2 == 1;
    if (seed % 3 == 1) options_.image = *ImageOf(graph_.state);
    if (seed % 5 == 1) options_.execute.limits.batch_rows = 2;
    for (int i = 0; i < 3; ++i) CompareWithListing(cases);
  }
}

TEST_F(PathSearchTest, EndsOnAGridWithLittleWork) {
  MakeGrid();
  // Node 200 hangs on a bridge, with 201 and 202 behind it. Node 300 is alone.
  Rows(
      "MATCH (c:S {id: 0}) CREATE (c)-[:L {km: 1}]->(x:S {id: 200}), (:S {id: 300}), "
      "(x)-[:L {km: 1}]->(:S {id: 201}), (x)-[:L {km: 1}]->(:S {id: 202})");
  const std::string hops = " ((:S)-[r:L]-(y:S) WHERE r.km > 0)";
  const std::string ends = "MATCH (a:S {id: 0}), (b:S {id: 143}) MATCH p = ";
  const std::pair<std::string, std::string> cases[] = {
      {ends + "SHORTEST 1 (a)" + hops + "+ (b) RETURN length(p)", "[22]"},
      {ends + "SHORTEST 2 (a)--()" + hops + "+ ()-->+(b) RETURN length(p)", "[22][22]"},
      {ends + "ANY (a)" + hops + "{25,} (b) RETURN length(p)", "[26]"},
      {ends + "ANY (a)" + hops + "{1,21} (b) RETURN length(p)", ""},
      {ends + "ANY (a)" + hops + "+ (b) SET b.hops = length(p) RETURN b.hops", "[22]"},
      {ends + "shortestPath((a)-[*]-(b)) WHERE length(p) > 22 RETURN length(p)", "[24]"},
      {ends + "ANY (a)--+({id: 201})--+(b) RETURN length(p)", ""},
      {"MATCH ALL SHORTEST ({id: 0})" + hops + "+ ({id: 300}) RETURN 1", ""},
      {"MATCH p = SHORTEST 5 ({id: 201})" + hops + "+ ({id: 202}) RETURN length(p)", "[2]"},
      {"MATCH p = SHORTEST 1 (a {id: 200})" + hops + "+ (a) RETURN length(p)", ""},
      {"MATCH ({id: 0})-[r:L WHERE r.km > 0]-+(b) RETURN count(DISTINCT b)", "[147]"},
      {"MATCH ({id: 200})" + hops + "+ (b) RETURN count(DISTINCT b)", "[146]"},
      {"MATCH (a {id: 5}) RETURN EXISTS { (a)" + hops + "{2,} ({id: 300}) }", "[false]"}};
  for (const auto& [text, expected] : cases) {
    int yields = 0;
    options_.host.yield = [&yields]() -> Task<absl::Status> {
      co_return ++yields < 500 ? absl::OkStatus() : absl::CancelledError("too much work");
    };
    EXPECT_EQ(Sorted(text), expected) << text;
  }
}

TEST_F(PathSearchTest, AFurtherHopIsNotScannedForTheSakeOfASearch) {
  Rows("UNWIND range(1, 500) AS i CREATE (:T {id: i})-[:R]->()-[:R]->()-[:R]->({last: i})");
  Rows("CREATE INDEX FOR (n:T) ON (n.id)");
  const std::string text =
      "MATCH (:T {id: 7})-[:R*2..]->(b)-[:R]->(c) RETURN DISTINCT b.last, c.last";
  EXPECT_EQ(Sorted(text), "[null, 7]");
  EXPECT_EQ(Sorted("EXPLAIN " + text).find("PathSearch"), std::string::npos);
  EXPECT_NE(Sorted("EXPLAIN MATCH (:T {id: 7})-[:R*2..]->(b) RETURN DISTINCT b").find("PathSearch"),
            std::string::npos);
}

TEST_F(PathSearchTest, ASearchFromBothEndsStopsWhereTheyMeet) {
  // Each of the 200 neighbors of one end leads to all 200 neighbors of the other.
  Rows(
      "CREATE (a:A), (b:B) WITH a, b UNWIND range(1, 200) AS i "
      "CREATE (a)-[:R]->(:X), (:Y)-[:R]->(b)");
  Rows("MATCH (x:X), (y:Y) CREATE (x)-[:R]->(y)");
  options_.execute.limits.batch_rows = 8;
  options_.execute.limits.yield_rows = 1000;
  int yields = 0;
  options_.host.yield = [&yields]() -> Task<absl::Status> {
    co_return ++yields < 20 ? absl::OkStatus() : absl::CancelledError("too much work");
  };
  EXPECT_EQ(Sorted("MATCH (a:A), (b:B) MATCH p = SHORTEST 1 (a)-[:R]->+(b) RETURN length(p)"),
            "[3]");
}

TEST_F(PathSearchTest, AGuardAfterASelectorIsTestedLikeAnyOther) {
  Rows("CREATE (:U), (:V)-[:R]->({ok: true})-[:R]->({ok: false})");
  const auto guard = [](const char* test) {
    return absl::StrCat(" WHERE apoc.util.validatePredicate(", test, ", 'Forbidden', [])");
  };
  for (const char* hint : {"", "/*+ plain */ "}) {
    const std::string lone = absl::StrCat(hint, "MATCH (u:U) OPTIONAL MATCH ANY (u)-->+(b)");
    for (const char* test : {"true", "u:U"}) {
      const absl::Status status = RunQuery(graph_, lone + guard(test) + " RETURN b").status();
      EXPECT_NE(status.ToString().find("Forbidden"), std::string::npos) << hint << test;
    }
    EXPECT_EQ(Sorted(lone + guard("b IS NULL") + " RETURN b"), "[null]");
    const std::string selects = absl::StrCat(hint, "MATCH ANY (:V)-->+(b)");
    EXPECT_EQ(Sorted(selects + guard("false") + " AND NOT b.ok RETURN b.ok"), "[false]");
    EXPECT_EQ(Sorted(selects + guard("NOT b.ok") + " AND b.ok RETURN b.ok"), "[true]");
  }
}

TEST_F(PathSearchTest, AHopelessConditionStopsAtTheTimeout) {
  MakeGrid();
  int yields = 0;
  options_.execute.limits.memory_bytes_max = 24 << 20;
  options_.host.yield = [&yields]() -> Task<absl::Status> {
    co_return ++yields < 50 ? absl::OkStatus() : absl::CancelledError("timeout");
  };
  const char* const text =
      "MATCH ANY (p = ({id: 0})--+({id: 143}) WHERE any(n IN nodes(p) WHERE n.id < 0)) RETURN p";
  EXPECT_EQ(RunQuery(graph_, text, options_).status(), absl::CancelledError("timeout"));
}

}  // namespace
}  // namespace graphdb::cypher
