// Subqueries that write share the reads of their rows, and nobody can tell (rule Q3). The reference
// is the same plan with one row at a time, which the threshold "subquery-rows" selects.
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/threshold.h"
#include "core/cypher/testing/run_query.h"
#include "core/env/random.h"
#include "core/shard/planted.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

class SharingRows final : private ThresholdOverride {
 public:
  explicit SharingRows(size_t rows) : rows_(rows) { threshold_override = this; }
  ~SharingRows() override { threshold_override = nullptr; }
  SharingRows(const SharingRows&) = delete;
  SharingRows& operator=(const SharingRows&) = delete;

 private:
  size_t ValueOf(const char* name, size_t standard) override {
    return absl::string_view(name) == "subquery-rows" ? rows_ : standard;
  }

  const size_t rows_;
};

// The elements in the order of their creation, without their ids, which a failed batch uses up.
std::string ContentOf(const GraphState& state) {
  std::string text;
  std::map<ElementId, size_t> places;
  const auto properties = [](const graph::PropertyMap& map) {
    return FromGraphValue(graph::Value::Map(map)).ToString();
  };
  for (const auto& [id, node] : state.nodes) {
    places.emplace(id, places.size());
    absl::StrAppend(&text, absl::StrJoin(node.labels, ":"), properties(node.properties), "\n");
  }
  for (const auto& [id, one] : state.relationships) {
    absl::StrAppend(&text, places[one.start], one.type, places[one.end], properties(one.properties),
                    "\n");
  }
  return text;
}

// The rows and counters, or the error, and then the graph.
std::string EffectOf(MemoryGraph graph, const std::string& text, const RunOptions& options,
                     size_t sharing_rows) {
  const SharingRows sharing(sharing_rows);
  const absl::StatusOr<QueryResult> result = RunQuery(graph, text, options);
  return (result.ok() ? ToTable(*result) : std::string(result.status().message())) + "\n" +
         ContentOf(graph.state);
}

bool IsAsInTurn(const MemoryGraph& graph, const std::string& text, const RunOptions& options = {}) {
  return EffectOf(graph, text, options, 1024) == EffectOf(graph, text, options, 1);
}

MemoryGraph GraphOf(const std::string& text) {
  MemoryGraph graph;
  EXPECT_TRUE(RunQuery(graph, text).ok()) << text;
  return graph;
}

// Draws statements whose rows collide in their keys, labels, types and properties.
class BodyDraw {
 public:
  explicit BodyDraw(uint64_t seed) : random_(seed) {}

  Random& rng() { return random_; }

  std::string Graph() {
    std::vector<std::string> parts;
    for (int i = 0; i < 5; ++i) parts.push_back(Fill(absl::StrCat("(n", i, "#L {k: #D, v: #D})")));
    for (int i = 0; i < 6; ++i) parts.push_back(Fill("(n#D)-[#T {w: #D}]->(n#D)"));
    return "CREATE " + absl::StrJoin(parts, ", ");
  }

  std::string Statement(bool in_transactions) {
    nodes_.clear();
    relationships_.clear();
    std::vector<std::string> rows;
    for (uint64_t left = 2 + random_.Below(6); left > 0; --left) {
      rows.push_back(Fill(random_.Chance(1, 12) ? "{x: #D, z: 0, m: 1}"
                                                : "{x: #D, y: #D, z: 1, m: {#K: #D}}"));
    }
    std::string text = absl::StrCat("UNWIND [", absl::StrJoin(rows, ", "), "] AS row ");
    text += Fill(Pick({"", "", "", "MATCH (#n {k: row.x}) ", "MATCH ({k: row.x})-[#r]-(#n) "}));
    if (!in_transactions && random_.Chance(1, 2)) return text + Loop() + "RETURN row.x";
    const std::string imports = Variables("row");
    scoped_ = random_.Chance(2, 3);
    const std::string body = Body();
    const bool returns = random_.Chance(1, 2);
    const std::string result =
        returns ? Fill(Pick({"RETURN #V AS o", "RETURN #V AS o", "RETURN #N AS o",
                             "RETURN properties(#N) AS o", "RETURN count(*) AS o"}))
                : Fill(Pick({"SET #N.u = #V", "SET #N.u = #V", "CREATE (:C {k: #V})", "#W", "#W"}));
    absl::StrAppend(&text, returns && random_.Chance(1, 4) ? "OPTIONAL " : "",
                    scoped_ ? "CALL (" + imports + ") { " : "CALL { WITH " + imports + " ", body,
                    result, " } ");
    const bool reports = in_transactions && random_.Chance(1, 2);
    if (in_transactions) text += Pick({"IN TRANSACTIONS ", "IN TRANSACTIONS OF 3 ROWS "});
    if (reports) text += Pick({"ON ERROR CONTINUE ", "ON ERROR BREAK "}) + "REPORT STATUS AS s ";
    return absl::StrCat(text, "RETURN row.x", returns ? ", o" : "", reports ? ", s" : "");
  }

 private:
  std::string Pick(const std::vector<std::string>& choices) {
    return choices[random_.Below(choices.size())];
  }

  std::string Variables(const std::string& first) const {
    std::vector<std::string> names = {first};
    names.insert(names.end(), nodes_.begin(), nodes_.end());
    names.insert(names.end(), relationships_.begin(), relationships_.end());
    return absl::StrJoin(names, ", ");
  }

  std::string Loop() {
    std::string text = nodes_.empty() ? "[#X, #X]" : Pick({"[#X, #X]", "[#N.v]", "keys(#N)"});
    text = Fill(absl::StrCat("FOREACH (item IN ", text, " | "));
    text += Fill(Pick({"MERGE (#n#L {k: item}) ", "MERGE (#n#L {k: #X}) "}));
    for (uint64_t left = random_.Below(4); left > 0; --left) text += Fill("#W ");
    return text + ") ";
  }

  std::string Body() {
    std::string text;
    if (nodes_.empty()) {
      text = Fill(Pick({"MATCH (#n#L {k: #X}) ", "MATCH (#n#L {k: #X}), (#n#L {k: #X}) ",
                        "MERGE (#n#L {k: #X}) ", "CREATE (#n#L {k: #X}) "}));
    }
    for (uint64_t left = random_.Below(4); left > 0; --left) {
      if (random_.Chance(1, 2)) {
        text += Fill("#W ");
        continue;
      }
      // A scoped subquery takes `row` from the outer row again.
      text += "WITH " + Variables(scoped_ ? "1 AS one" : "row");
      text += Fill(Pick({" MATCH (#n#L {#K: #X}) ", " OPTIONAL MATCH (#n#L {k: #X}) ",
                         " MATCH (#N)-[#r#T]->(#n) ", " OPTIONAL MATCH (#N)-[#r]-(#n) ",
                         " MATCH (#N)<-[#r#T]-(#N) ", " OPTIONAL MATCH (#N)-[#r]-(#N) ",
                         " WHERE #V <> 1 ", " WHERE NOT (#N)-[#T]->(#N) ", " WHERE #N#L ",
                         " UNWIND [#X, #X] AS #i MERGE (#n#L {k: #I}) ", " LIMIT 1 ",
                         " MATCH (#n#L) WHERE #N.k IN [#X, #X] ", " MATCH (#n:B) ",
                         " MATCH (#n) WHERE id(#n!) = row.x + 1 ",
                         " MATCH ()-[#r#T {w: #X}]->(#n) ", " MATCH (#N)-[*1..2]->(#n) "}));
    }
    return text;
  }

  std::string Write() {
    if (!relationships_.empty() && random_.Chance(1, 3)) {
      return Pick({"SET #R.w = #V", "SET #R.w = #R.w + 1", "SET #R += row.m", "DELETE #R"});
    }
    return Pick({"SET #N.#K = #V", "SET #N.v = #V", "SET #N += row.m", "SET #N += {v: #V}",
                 "SET #N = properties(#N)", "SET #N#L", "REMOVE #N#L", "REMOVE #N.#K",
                 "MERGE (#n#L {k: #X})",
                 "MERGE (#n#L {k: #X}) ON CREATE SET #n!.#K = #X ON MATCH SET #n!.v = #n!.v + 1",
                 "MERGE (#N)-[#r#T]->(#N)", "MERGE (#N)-[#r#T]-(#N) ON MATCH SET #r!.w = #X",
                 "MERGE (#N)-[#r#T {w: #X}]->(#N)",
                 "MERGE (#N)-[#r#T {w: #X}]->(#N) ON CREATE SET #r!.w = #X",
                 "MERGE (#N)-[#T]->(#n#L {k: #X})", "CREATE (#N)-[#r#T {w: #V}]->(#N)",
                 "CREATE (#n#L {k: #V})", "DETACH DELETE #N",
                 "FOREACH (f IN [#X] | MERGE (g#L {k: f}) SET g.v = #V)"});
  }

  // Replaces each "#" and its letter. #n, #r and #i are new variables, which can be chosen after
  // this text; with "!" they are the last new one.
  std::string Fill(const std::string& text) {
    std::vector<std::string> nodes = nodes_;
    std::vector<std::string> relationships = relationships_;
    std::string out;
    for (size_t at = 0; at < text.size(); ++at) {
      if (text[at] != '#') {
        out += text[at];
        continue;
      }
      const char letter = text[++at];
      if (letter != 'n' && letter != 'r') {
        out += Expand(letter);
        continue;
      }
      std::vector<std::string>& names = letter == 'n' ? nodes : relationships;
      const bool is_last = text[at + 1] == '!';
      at += is_last ? 1 : 0;
      if (!is_last) names.push_back(absl::StrCat(std::string(1, letter), ++variables_));
      out += names.back();
    }
    if (nodes.size() > nodes_.size()) nodes_ = nodes;
    if (relationships.size() > relationships_.size()) relationships_ = relationships;
    return out;
  }

  std::string Expand(char letter) {
    switch (letter) {
      case 'D':
        return absl::StrCat(random_.Below(4));
      case 'L':
        return Pick({":A", ":A", ":B"});
      case 'T':
        return Pick({":T", ":T", ":U"});
      case 'K':
        return Pick({"k", "v"});
      case 'X':
        return Pick({"row.x", "row.x", "row.y", "row.y", "row.x / row.z", "1"});
      case 'N':
        return Pick(nodes_);
      case 'R':
        return Pick(relationships_);
      case 'i':
        return absl::StrCat("i", ++items_);
      case 'I':
        return absl::StrCat("i", items_);
      case 'W':
        return Fill(Write());
      default:
        return Fill(Pick({"#X", "#X", "#X", "#N.#K", "coalesce(#N.v, 0) + 1", "size(keys(#N))",
                          "#N['v']", "COUNT { (#N)--() }", "[e IN [#N] | e.v][0]"}));
    }
  }

  Random random_;
  std::vector<std::string> nodes_;
  std::vector<std::string> relationships_;
  int variables_ = 0;
  int items_ = 0;
  bool scoped_ = false;
};

// GRAPHDB_BODY_SEED selects a single seed.
TEST(BodyRunnerTest, RandomBodiesHaveTheEffectOfOneRunForEachRow) {
  uint64_t first = 1;
  uint64_t last = 6000;
  const char* const chosen = std::getenv("GRAPHDB_BODY_SEED");
  if (chosen != nullptr && absl::SimpleAtoi(chosen, &first)) last = first;
  std::cout << "seeds " << first << " to " << last << "\n";
  CoverCounts().clear();
  constexpr int kFailuresMax = 10;
  int failures = 0;
  for (uint64_t seed = first; seed <= last; ++seed) {
    BodyDraw draw(seed);
    Random& random = draw.rng();
    MemoryGraph graph = GraphOf(draw.Graph());
    if (random.Chance(1, 2)) graph.indexes.push_back({"by_k", "A", {"k"}});
    graph.suspend = random.Chance(1, 4);
    const bool in_transactions = random.Chance(3, 4);
    RunOptions options;
    if (random.Chance(1, 4)) options.execute.limits.batch_rows = 3;
    if (!in_transactions && random.Chance(1, 2)) {
      options.execute.limits.adjacency_bytes_max = uint64_t{512} << random.Below(5);
      graph.page_size = 1000;  // the parts of a search would change the order of any MATCH
    } else if (random.Chance(1, 3)) {
      graph.expand_page_size = 2;
    }
    const std::string text = draw.Statement(in_transactions);
    const absl::Status prepared = Prepare(text, options.prepare).status();
    const size_t sharing = random.Chance(1, 4) ? 2 : 1024;
    // Some bodies multiply the relationships with each row.
    RunOptions limited = options;
    limited.execute.limits.yield_rows = 100;
    limited.host.yield = [left = 100]() mutable {
      return [](bool ends) -> Task<absl::Status> {
        co_return ends ? absl::CancelledError("too long") : absl::OkStatus();
      }(--left < 0);
    };
    const std::string expected = EffectOf(graph, text, limited, 1);
    if (absl::StrContains(expected, "too long")) continue;
    const std::string shared = EffectOf(graph, text, options, sharing);
    if (prepared.ok() && shared == expected) continue;
    ADD_FAILURE() << "replay: GRAPHDB_BODY_SEED=" << seed << "\n"
                  << text << "\n"
                  << prepared << "\n"
                  << shared << "expected:\n"
                  << expected;
    if (++failures == kFailuresMax) return;
  }
  if (first == last) return;
  for (const char* probe : {"body_ran_together", "body_read_ahead", "batch_repeated_in_turn",
                            "search_was_known", "expand_was_known", "known_search_forgotten",
                            "known_reads_dropped", "read_ahead_gave_up", "loop_read_ahead"}) {
    EXPECT_GT(CoverCounts()[absl::StrCat("query.", probe)], 20u) << probe;
  }
}

// A statement needs a few reads for 200 rows. One run for each row would need 200 or more.
TEST(BodyRunnerTest, TheRowsOfABatchShareTheirReads) {
  MemoryGraph people = GraphOf(
      "UNWIND range(0, 299) AS i CREATE (a:P {id: i})-[:OWNS]->(:Thing) "
      "WITH collect(a) AS l UNWIND range(0, 99) AS i WITH l[i] AS a, l[i + 1] AS b "
      "CREATE (a)-[:KNOWS]->(b)");
  people.page_size = 1000;
  const std::string rows = "UNWIND range(0, 199) AS i WITH {id: 2 * i, a: i, b: i + 1} AS row ";
  const std::string ends = "MATCH (a:P {id: row.a}) MATCH (b:P {id: row.b}) ";
  const std::string call = rows + "CALL (row) { ";
  for (const std::string& start : std::vector<std::string>{
           call + "MERGE (p:P {id: row.id}) SET p.a = row.a",
           call + "MERGE (p:P {id: row.id}) SET p += row",
           rows + "CALL { WITH row MERGE (p:P {id: row.id % 7}) ON MATCH SET p.n = row.a",
           call + ends + "CREATE (a)-[:KNOWS {w: row.id}]->(b)",
           call + ends + "MERGE (a)-[r:KNOWS]->(b) SET r += row, a.n = coalesce(a.n, 0) + 1",
           call + ends + "MERGE (a)-[r:KNOWS {w: row.id}]->(b) ON CREATE SET r.new = true",
           call + ends + "WHERE NOT (a)-[:KNOWS]->(b) CREATE (a)-[:KNOWS]->(b)",
           call + "MERGE (a:P {id: row.id}) MERGE (b:P {id: row.id + 2}) MERGE (a)-[:KNOWS]->(b)",
           call + "MERGE (a:P {id: row.id}) WITH a UNWIND [row.a, row.b] AS t "
                  "MERGE (g:Tag {id: t}) MERGE (a)-[:HAS]->(g)",
           call + "FOREACH (x IN [row.id] | MERGE (:P {id: x}))",
           call + "MATCH (p:P {id: row.id}) DETACH DELETE p",
           call + "MATCH (p) WHERE id(p) = row.b SET p.n = 1 RETURN count(*) AS c",
           "MATCH (n:P) CALL (n) { SET n.id = n.id + 1",
           "MATCH (:P)-->(n) CALL (n) { SET n.seen = true",
           "MATCH (n:P) CALL (n) { DETACH DELETE n",
           "MATCH (n:P) CALL (n) { MATCH (n)-[:OWNS]->(t) DETACH DELETE n, t",
           "MATCH (n:P) CALL (n) { MATCH (n)-[r]-() DELETE r"}) {
    for (const char* end : {" } IN TRANSACTIONS FINISH", " } FINISH"}) {
      MemoryGraph graph = people;
      graph.read_calls = 0;
      const absl::StatusOr<QueryResult> result = RunQuery(graph, start + end);
      ASSERT_TRUE(result.ok()) << result.status();
      EXPECT_LE(graph.read_calls, 8) << start << end;
    }
  }
  for (const std::string& text : std::vector<std::string>{
           "FOREACH (i IN range(0, 199) | MERGE (p:P {id: 2 * i}) SET p.n = i)",
           "MATCH (:P)-->(n) WITH collect(n) AS l FOREACH (n IN l | SET n.seen = true)",
           rows + ends + "FOREACH (x IN CASE WHEN row.a > 3 THEN [1] END | MERGE (a)-[:T]->(b))",
           rows + "MERGE (a:P {id: row.id}) "
                  "FOREACH (t IN [row.a, row.b] | MERGE (g:Tag {id: t}) MERGE (a)-[:HAS]->(g))"}) {
    MemoryGraph graph = people;
    graph.read_calls = 0;
    const absl::StatusOr<QueryResult> result = RunQuery(graph, text);
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_LE(graph.read_calls, 8) << text;
  }
}

TEST(BodyRunnerTest, AnErrorOfAScanThatIsReadAheadFollowsTheEarlierBatches) {
  const MemoryGraph graph = GraphOf("UNWIND range(1, 30) AS i CREATE (:P {i: i})");
  RunOptions options;
  options.execute.limits.batch_rows = 3;
  const std::string text =
      "MATCH (p:P) WHERE 1 / (p.i - 17) <= 0 CALL (p) { SET p.done = 1 } IN TRANSACTIONS OF 3 ROWS";
  const std::string plain = EffectOf(graph, "/*+ plain */" + text, options, 1024);
  EXPECT_TRUE(absl::StrContains(plain, "zero") && absl::StrContains(plain, "done")) << plain;
  EXPECT_TRUE(HoldsAndIsGuarded("query.ahead-defers-error", [&] {
    const std::string effect = EffectOf(graph, text, options, 1024);
    return absl::StrContains(effect, "zero") &&
           effect.substr(effect.find("\nP{")) == plain.substr(plain.find("\nP{"));
  }));
}

TEST(BodyRunnerTest, TheUsualLoadsRunTogether) {
  MemoryGraph graph;
  for (const char* body :
       {"MERGE (p:P {id: toInteger(row.a)}) ON CREATE SET p.new = true SET p.name = row.b",
        "CREATE (p:Q) SET p = row",
        "MATCH (a:P {id: toInteger(row.a)}), (b:P {id: toInteger(row.b)}) MERGE (a)-[r:T]->(b) "
        "SET r += row",
        "MATCH (a:P {id: toInteger(row['a'])}) WITH a MATCH (b:P {id: toInteger(row.b)}) "
        "CREATE (a)-[:T {id: row.a}]->(b) SET a.n = coalesce(a.n, 0) + 1"}) {
    CoverCounts().clear();
    EXPECT_TRUE(RunQuery(graph, absl::StrCat("UNWIND [{a: '1', b: '2'}, {a: '2', b: '1'}] AS row "
                                             "CALL (row) { ",
                                             body, " } IN TRANSACTIONS"))
                    .ok());
    EXPECT_EQ(CoverCounts()["query.body_ran_together"], 1u) << body;
  }
}

TEST(BodyRunnerTest, EachGuardIsNeeded) {
  const MemoryGraph graph = GraphOf(
      "CREATE (a:A {k: 1})-[:T]->(b:A {k: 2}), (a)-[:T]->(b), (a)-[:T]->(b) "
      "FOREACH (k IN range(3, 9) | CREATE (:A {k: k}))");
  const std::string rows = "UNWIND [1, 2, 1] AS x CALL (x) { ";
  const std::string batches = " } IN TRANSACTIONS";
  const auto guards = [&graph](const char* mutant, const std::string& text, uint64_t buffer_bytes) {
    RunOptions options;
    options.execute.limits.adjacency_bytes_max = buffer_bytes;
    return HoldsAndIsGuarded(mutant, [&] { return IsAsInTurn(graph, text, options); });
  };
  constexpr uint64_t kLarge = 1u << 20;
  EXPECT_TRUE(guards("rule-Q3.independent-steps",
                     rows + "MATCH (a:A {k: x}) SET a.k = x + 1" + batches, kLarge));
  EXPECT_TRUE(
      guards("rule-Q3.own-imports", rows + "CREATE (a) WITH a SET a.k = x" + batches, kLarge));
  EXPECT_TRUE(guards("rule-Q3.error-of-first-row",
                     rows + "CREATE (a {k: 1 / (x - 2)}) SET a.v = [[x]]" + batches, kLarge));
  EXPECT_TRUE(guards(
      "rule-Q3.rows-in-order",
      "UNWIND range(9, 1, -1) AS x CALL (x) { MATCH (a:A {k: x}) CREATE (:B {k: x})" + batches, 1));
  EXPECT_TRUE(guards("rule-Q3.nodes-follow-writes", rows + "MERGE (:B {k: x}) }", kLarge));
  EXPECT_TRUE(guards("rule-Q3.relationships-follow-writes",
                     rows + "MATCH (a:A {k: x}) MERGE (a)-[:U]->(a) }", kLarge));
  EXPECT_TRUE(guards("rule-Q3.keeps-whole-lists",
                     rows +
                         "MATCH (a:A {k: x}) CALL (a) { MATCH (a)-[:T]->() RETURN 1 AS o LIMIT 1 } "
                         "MATCH (a)-[:T]->() CREATE (:B) }",
                     kLarge));
}

}  // namespace
}  // namespace graphdb::cypher
