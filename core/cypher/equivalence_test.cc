// Random statements on random graphs give the same rows with every catalog, and the same as a plan
// of plain scans and expansions. So they do on an image of the graph.
#include <algorithm>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/memory_spill.h"
#include "core/cypher/testing/run_query.h"
#include "core/env/memory_cache_files.h"
#include "core/env/random.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

// The order in which the arguments of a call are evaluated differs between compilers, so each
// choice is made by expanding a template from left to right. "@name;" stands for one of the
// alternatives of that rule, and "%" for the variable that the last "@v;" chose.
const std::map<std::string, std::vector<std::string>>& Grammar() {
  static const std::string kLong(100, 'x');
  static const std::map<std::string, std::vector<std::string>> kRules = {
      {"small", {"0", "1", "2", "3"}},
      {"stored",
       {"@small;", "@small;", "@small;", "1.0", "2.5", "-0.0", "0.0 / 0.0", "'a'", "'ab'", "'b'",
        "''", "true", "[1]", "[1, 2]", "'" + kLong + "a'", "'" + kLong + "b'", "null"}},
      {"value", {"@stored;", "@small;", "$two", "x", "[1, null]", "{k: 1}"}},
      {"key", {"p", "p", "q", "i"}},
      {"label", {"", ":A", ":A", ":B", ":A:B"}},
      {"node", {"@label;", "@label;", "@label; {@key;: @value;}", "@label; {i: @small;}"}},
      {"type", {"", ":R", ":S", ":R|S"}},
      {"length", {"*1..2", "*0..2", "*2..3", "*1..3", "*0..1", "*1..4"}},
      {"detail", {"@type;", "@type;", "@type;@length;", "@type;@length; {w: 1}", "@type; {w: 0}"}},
      {"hop", {"-[@detail;]->", "<-[@detail;]-", "-[@detail;]-"}},
      {"open", {"-[@type;*]->", "-[:R*]-", "<-[:S*0..]-", "-[@type;*1..@small;]-"}},
      {"op", {"=", "=", "<", "<=", ">", ">=", "<>"}},
      {"test",
       {"%.@key; @op; @value;", "@value; @op; %.@key;", "@small; <= %.@key; < @value;",
        "%.@key; IN [@value;, @value;, @value;]", "%.@key; STARTS WITH @prefix;",
        "%.@key; IS NOT NULL", "%.@key; IS NULL", "%:A", "(%.p = 1 OR %.q > 1)",
        "%.p = @value; AND %.q @op; @value;", "%.p IN [0, 1, 1.0, x] AND %.q IS NOT NULL",
        "(@branch; OR @branch; OR (@branch; OR %.i = a.i))", "(@branch; OR @branch;)",
        "[%.@key;] = [a.@key;]", "%.@key; @op; a.@key;", "(%)@hop;()",
        "NOT exists { (%)@open;(:B) }"}},
      {"branch",
       {"%.@key; = @value;", "%.@key; @op; @value;", "%.p IN [@small;, 'a']",
        "%.p = @small; AND %.q @op; @stored;", "%.q STARTS WITH @prefix;"}},
      {"prefix", {"'a'", "''", "'" + kLong + "'", "1"}},
      {"where", {"", " WHERE @v;@test;", " WHERE @v;@test; AND @v;@test;"}},
      {"where_a", {"", " WHERE @a;@test;", " WHERE @a;@test; AND @test;"}},
      {"input", {"WITH 1 AS x ", "UNWIND [0, 1, 1, 'a', null, 2.5] AS x "}},
      {"match",
       {"MATCH (a@node;)@hop;(b@node;)", "MATCH (a@node;), (b@node;)",
        "MATCH (a@node;)@hop;(@node;)@hop;(b@node;)", "MATCH (a@node;)@hop;(b)@hop;(a)",
        "MATCH (a@node;), (b@node;) MATCH (a)@hop;(b)", "MATCH (a@node;) OPTIONAL MATCH (b@node;)",
        "MATCH (a@node;) OPTIONAL MATCH (a)@hop;(b@node;)"}},
      {"result",
       {"RETURN a.i, b.i", "RETURN DISTINCT b.i", "RETURN count(*)", "RETURN count(DISTINCT b)",
        "RETURN a.i, count(b), max(b.i)", "WITH DISTINCT a, b RETURN a.i, b.i",
        "RETURN a.i, b.i ORDER BY a.i DESC, b.i SKIP 1 LIMIT 3",
        "RETURN b.i, count { (b)@hop;() }"}},
      {"single",
       {"RETURN a", "RETURN a.i, a.p", "RETURN count(*)", "RETURN count(a), count(a.p)",
        "RETURN a.i % 3, sum(a.i), avg(a.i), min(a.i)", "RETURN count(DISTINCT a.q)",
        "RETURN DISTINCT labels(a)", "RETURN a ORDER BY a.i @down; LIMIT @small;",
        "RETURN min(a.i), max(a.i)", "WITH {p: max(a.p)} AS a RETURN @same;",
        "WITH a ORDER BY a.p DESC, a.q DESC LIMIT 3 RETURN @same;",
        "WITH a ORDER BY a.p @down; LIMIT 4 RETURN @same;",
        "WITH a ORDER BY a.p, a.q LIMIT 3 RETURN @same;",
        "WITH a ORDER BY a.p SKIP 2 LIMIT 20 RETURN @same;",
        "RETURN CASE WHEN a.p IN [1, 'a'] THEN -a.i ELSE a['i'] END"}},
      // Values that sort as equal are shown as equal.
      {"same", {"CASE WHEN a.p = 1 THEN 1 WHEN a.p = 0 THEN 0 ELSE a.p END"}},
      {"down", {"", "DESC"}},
      {"ends", {"MATCH (a@label;), (b {i: @small;}) ", "MATCH (a {i: @small;}), (b@label;) "}},
      {"short", {"-[r@type;*..4]->", "-[r@type;*0..4]-", "<-[r*..3 {w: 1}]-", "-[r:R*]-"}},
      {"on_path",
       {"", "", " WHERE all(e IN r WHERE e.w = 1)", " WHERE none(n IN nodes(p) WHERE n.i = 4)",
        " WHERE length(p) > 1", " WHERE length(p) < 3", " WHERE length(p) = 2",
        " WHERE any(n IN nodes(p) WHERE n:B) AND all(e IN relationships(p) WHERE e.w >= 0)"}},
      {"write",
       {"MERGE (a:A {p: coalesce(x, 7)})", "MERGE (a:A {p: 1}) ON MATCH SET a.p = x",
        "MERGE (a {q: coalesce(x, 1)}) ON CREATE SET a.q = 1, a:B",
        "MERGE (a:B {p: coalesce(x, 0), q: 1}) ON MATCH SET a.q = 2",
        "MATCH (a@node;)@hop;(b) SET b.seen = true", "MATCH (a@node;)-[r]->() DELETE r"}},
      {"statement",
       {"@input;@match;@where; @result;", "@input;@match;@where; @result;",
        "@no_x;MATCH (a@node;)@where_a; @single;", "@no_x;MATCH (a:A) @single;",
        "@input;MATCH (a@node;)@open;(b@node;) RETURN DISTINCT a.i, b.i",
        "@input;MATCH p = (a@node;)@hop;(b@node;)@where; RETURN @of_path;",
        "@ends;MATCH p = allShortestPaths((a)@short;(b))@on_path; RETURN @of_path;",
        "@ends;OPTIONAL MATCH p = shortestPath((a)@short;(b))@on_path; RETURN a.i, b.i, length(p)",
        "MATCH ()-[r@type;]->() RETURN count(r)", "@input;@write; RETURN count(*)"}},
      // For images: what counts, intersects, joins, combines and runs in parallel.
      {"step", {"-[@type;]->", "<-[@type;]-", "-[@type;]-"}},
      {"shape",
       {"(a@label;)@step;(b@label;)@step;(c@label;)",
        "(a@label;)@step;(b@label;)@step;(c)@step;(a)",
        "(a@node;)@step;(@label;)@step;(b)@step;(@label;)@step;(c@label;)",
        "(a)@step;(b@label;), (a)@step;(c@label;), (a)@step;(@label;)",
        "(a@label;)@step;(b) MATCH (b)@step;(c@node;) MATCH (c)@step;(a)",
        "(a@label;)@hop;(b)@step;(c@label;)", "(a@label;)@step;(b)@hop;(c@label;)",
        "(a@label;)@step;(b) OPTIONAL MATCH (b)@step;(c@label;)",
        "(a)@step;(@label;) OPTIONAL MATCH (a)@step;(b@label;) OPTIONAL MATCH (a)@step;()@step;(c)",
        "(a)-[r@type;]->(b) MATCH (c)-[r]-()", "(a@label;), (b@label;)@step;(c)",
        "(a@label;)@step;()@step;(b) WITH a, b MATCH (b)@step;(c@label;)",
        "(a@label;)@step;(b), (c {@key;: b.@key;})"}},
      {"among",
       {"", "", "", " WHERE a <> c", " WHERE NOT (a)@step;(c)", " WHERE a.@key; = c.@key;",
        " WHERE (a.i = 1 AND c.i = 2) OR (a.i = 3 AND c.i = 1)", " WHERE @v;@test;",
        " WHERE count { (b)@step;(@label;) } > 1", " WHERE @truth;"}},
      {"number",
       {"a.i", "c.i", "@small;", "2.5", "null", "(@number; + b.i)", "(a.i * @number;)", "-a.i",
        "c.i / 2", "a.i % (c.i + 1)", "coalesce(c.i, a.i, 7)", "abs(a.i - c.i)", "id(b)",
        "CASE WHEN @truth; THEN a.i ELSE 0.5 END", "CASE a.p WHEN 1 THEN 2 WHEN 'a' THEN c.i END"}},
      {"truth",
       {"a.@key; @op; c.@key;", "@number; @op; @number;", "a.@key; @op; @stored;", "NOT c:A",
        "(a.p < 2 XOR c.q = 1)", "(c.i > 2 AND a.q <> 1)", "(b:B OR a.p > 0)", "c IS NULL",
        "a.p ENDS WITH c.q", "c.p CONTAINS 'b'", "c.@key; IN [1, 'a', 2.5, @stored;]",
        "c IN [a, b]", "1 <= a.i < c.i"}},
      {"total",
       {"RETURN count(*)", "RETURN count(*)", "RETURN count(c), count(b)", "RETURN a.i, count(c)",
        "RETURN c.i, count(*), sum(a.i), avg(a.i), min(a.i), max(toString(a.i))",
        "RETURN count(DISTINCT c), count(*), sum(DISTINCT a.i)", "RETURN DISTINCT a.i, c.i",
        "RETURN b.i, size(collect(c)), percentileDisc(a.i, 0.5), round(stDev(a.i) * 1000)",
        "RETURN sum(@number;), max(@number;) * 1.0", "RETURN @truth;, count(*)",
        "RETURN a.i, b.i, c.i, @number; AS n, @truth; AS t",
        "RETURN a.i, c.i ORDER BY c.i @down;, a.i LIMIT @small;",
        "RETURN labels(c), keys(a), count(*)", "WITH a, count(*) AS n RETURN a, n",
        "WITH collect(DISTINCT c) AS cs MATCH (d)@step;(e) WHERE e IN cs RETURN d.i, count(*)",
        "CALL (a) { MATCH (a)@step;(d) RETURN count(d) AS n } RETURN sum(n), count(*)"}},
      {"analysis",
       {"@no_x;MATCH @shape;@among; @total;", "@no_x;MATCH @shape;@among; @total;",
        "@no_x;MATCH @shape;@among; @total;", "@statement;",
        "@no_x;MATCH (a@label;)-[r@type;]-(c) RETURN type(r), startNode(r).i, sum(r.w), count(r)"}},
      {"change",
       {"MATCH (a {i: @small;}) SET a:B, a.p = @stored;", "MATCH (a {i: @small;}) REMOVE a:A, a.q",
        "MATCH (a {i: @small;}), (b@label;) CREATE (a)-[:R {w: 1}]->(b)",
        "MATCH (a {i: @small;})-[r]-(@label;) DELETE r", "MATCH ()-[r:S]->() SET r.w = @small;",
        "MATCH (a {i: @small;}) WITH a, a.i AS i DETACH DELETE a CREATE (:A {i: i})-[:S]->(:B {i: "
        "9})"}},
      // For indexes on relationships, and text and point indexes.
      {"place", {"point({x: @small;, y: @small;})", "point({x: @small;, y: 1, z: 1})", "null"}},
      {"named", {"-[r:R]->", "<-[r:S]-", "-[r:R]-", "-[r:S {w: @value;}]-", "-[r:R {w: 1}]->"}},
      {"narrow",
       {"%.p @op; @value;", "%.p IN [@value;, @value;]", "%.p CONTAINS @prefix;",
        "%.p ENDS WITH 'b'", "%.p STARTS WITH @prefix;", "%.p = a.p", "%.p IS NOT NULL",
        "point.distance(%.at, @place;) <= @small;", "2 > point.distance(@place;, %.at)",
        "point.distance(%.at, a.at) < 2", "point.withinBBox(%.at, @place;, @place;)"}},
      {"with_r",
       {"MATCH (a@node;)@named;(b@node;)", "MATCH (a)@named;(b)@hop;(@label;)",
        "MATCH (a@label;)@named;(a), (b:B)", "MATCH (a@node;) OPTIONAL MATCH (a)@named;(b@label;)",
        "MATCH (a@label;)-[s:R]-(), ()@named;(b)", "MATCH p = (a)@step;()@named;(b)",
        "MATCH (a@label;), (b@label;) MATCH (a)@named;(b)"}},
      {"kinds",
       {"@input;@with_r; WHERE @r;@narrow; @result;", "@input;@with_r;@where; @result;",
        "@input;@with_r; WHERE @r;@narrow; AND @v;@narrow; RETURN a.i, b.i, r.w",
        "@no_x;MATCH (a:A) WHERE @a;@narrow; @single;",
        "@input;MATCH (a)@named;(b) WHERE @r;r.w = @value; DELETE r RETURN count(*)",
        "@input;MATCH (a {i: 1}), (b:A) MERGE (a)-[r:R {w: 1}]->(b) RETURN count(*)"}},
      {"of_path", {"p", "length(p)", "[n IN nodes(p) | n.i]", "[e IN relationships(p) | e.w]"}},
  };
  return kRules;
}

class Generator {
 public:
  explicit Generator(uint64_t seed) : random_(seed) {}

  size_t Below(size_t count) { return random_.Next() % count; }

  std::string Statement(const std::string& rule = "@statement;") {
    has_x_ = true;
    return Expand(rule);
  }

  std::string Expand(const std::string& text) {
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '%' && text[i + 1] != ' ') {
        out += variable_;
      } else if (text[i] != '@') {
        out += text[i];
      } else {
        const size_t end = text.find(';', i);
        out += Rule(text.substr(i + 1, end - i - 1));
        i = end;
      }
    }
    return out;
  }

 private:
  std::string Rule(const std::string& name) {
    if (name == "v" || name == "a") variable_ = name == "a" || Below(2) == 0 ? 'a' : 'b';
    if (name == "r") variable_ = 'r';
    if (name == "no_x") has_x_ = false;
    const auto rule = Grammar().find(name);
    if (rule == Grammar().end()) return "";
    while (true) {
      const std::string& choice = rule->second[Below(rule->second.size())];
      if (has_x_ || (choice != "x" && !absl::StrContains(choice, ", x]"))) return Expand(choice);
    }
  }

  Random random_;
  char variable_ = 'a';
  bool has_x_ = true;
};

MemoryGraph RandomGraph(Generator& generator) {
  constexpr size_t kNodes = 8;
  std::vector<std::string> parts;
  for (size_t i = 0; i < kNodes; ++i) {
    parts.push_back(
        generator.Expand(absl::StrCat("(n", i, "@label; {i: ", i, ", p: @stored;, q: @stored;})")));
  }
  for (size_t left = 4 + generator.Below(8); left > 0; --left) {
    const size_t from = generator.Below(kNodes);
    const size_t to = generator.Below(kNodes);
    const size_t kind = generator.Below(4);
    parts.push_back(absl::StrCat("(n", from, ")-[:", kind < 2 ? "R" : "S", " {w: ", kind % 2,
                                 "}]->(n", to, ")"));
  }
  MemoryGraph graph;
  EXPECT_TRUE(RunQuery(graph, "CREATE " + absl::StrJoin(parts, ", ")).ok());
  return graph;
}

// The counts are wrong on purpose.
graph::Catalog RandomCatalog(Generator& generator) {
  graph::Catalog catalog;
  catalog.searches_types = true;
  for (const char* label : {"", "A", "B"}) {
    for (const std::vector<std::string>& properties :
         std::vector<std::vector<std::string>>{{"p"}, {"q"}, {"i"}, {"p", "q"}, {"q", "p"}}) {
      if (generator.Below(2) == 0) catalog.indexes.push_back({"", label, properties, false});
    }
  }
  for (uint64_t* count : {&catalog.nodes, &catalog.relationships, &catalog.labels["A"],
                          &catalog.labels["B"], &catalog.types["R"], &catalog.types["S"]}) {
    *count = uint64_t{1} << generator.Below(20);
  }
  return catalog;
}

// The rows, and then the graph, each as sorted lines.
std::string Outcome(MemoryGraph graph, const std::string& text, RunOptions options,
                    std::string* plan_on_image = nullptr) {
  std::string outcome;
  const uint64_t commits = graph.commits;
  for (const std::string& statement :
       {text, std::string("MATCH (n) RETURN n, count { (n)--() }")}) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph, statement, options);
    if (!result.ok()) return absl::StrCat("error: ", result.status().message());
    std::vector<std::string> lines;
    for (const DatumList& row : result->rows) lines.push_back(Datum::List(row).ToString());
    std::sort(lines.begin(), lines.end());
    absl::StrAppend(&outcome, absl::StrJoin(lines, "\n"), "\n--\n");
    if (plan_on_image != nullptr) *plan_on_image += result->plan_on_image;
    if (graph.commits == commits) break;  // it has not written
    options.image = nullptr;
  }
  return outcome;
}

TEST(EquivalenceTest, ResultsDoNotDependOnThePlan) {
  constexpr uint64_t kGraphs = 150;
  constexpr int kStatements = 40;
  MemorySpill space;
  std::string plans;
  for (uint64_t seed = 1; seed <= kGraphs; ++seed) {
    Generator generator(seed);
    MemoryGraph graph = RandomGraph(generator);
    for (int i = 0; i < kStatements; ++i) {
      const std::string text = generator.Statement();
      RunOptions plain;
      plain.parameters["two"] = Datum::Integer(2);
      RunOptions options = plain;
      plain.prepare.optimize = false;
      graph.indexes.clear();
      graph.expand_page_size = 1000;
      const std::string expected = Outcome(graph, text, plain);
      ASSERT_FALSE(absl::StartsWith(expected, "error")) << text << "\n" << expected;
      ASSERT_EQ(Outcome(graph, text, options), expected) << "seed " << seed << ": " << text;

      const graph::Catalog catalog = RandomCatalog(generator);
      graph.indexes = catalog.indexes;
      graph.suspend = generator.Below(2) == 0;
      graph.keeps_counts = generator.Below(2) == 0;
      graph.expand_page_size = 1 + generator.Below(4);
      options.prepare.catalog = &catalog;
      options.execute.limits.batch_rows = generator.Below(2) == 0 ? 3 : 1024;
      options.execute.limits.adjacency_bytes_max = uint64_t{1} << (5 + generator.Below(9));
      const EarlySpills early(size_t{1} << generator.Below(20));
      options.execute.spill = &space;
      const std::string plan = (*Prepare(text, options.prepare))->Describe();
      ASSERT_EQ(Outcome(graph, text, options), expected) << "seed " << seed << ": " << text << "\n"
                                                         << plan;
      plans += plan;
    }
  }
  for (const char* feature :
       {"IndexSeek", "IndexScan", " IN", "STARTS WITH", "ordered", "NodeCount", "RelationshipCount",
        "MergeAggregates", "> Top", "Reach ", "ReachInto", "from both ends", "distinct ends",
        "AllShortestPaths", "by increasing length", "UnionSeek", "descending", "HashJoin"}) {
    EXPECT_TRUE(absl::StrContains(plans, feature)) << "no plan had " << feature;
  }
  EXPECT_GT(space.sorters, 100);
}

TEST(EquivalenceTest, ResultsDoNotDependOnTheKindsOfIndexes) {
  using graph::IndexKind;
  std::string plans;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Generator generator(seed);
    MemoryGraph graph = RandomGraph(generator);
    for (int i = 0; i < 8; ++i) {
      const std::string text = absl::StrCat("MATCH (a {i: ", i, "}) SET a.at = @place; WITH a ",
                                            "MATCH (a)-[r]->() SET r.p = @stored;, r.at = @place;");
      ASSERT_TRUE(RunQuery(graph, generator.Expand(text)).ok());
    }
    for (int i = 0; i < 40; ++i) {
      const std::string text = generator.Statement("@kinds;");
      RunOptions plain;
      plain.parameters["two"] = Datum::Integer(2);
      RunOptions options = plain;
      plain.prepare.optimize = false;
      const std::string expected = Outcome(graph, text, plain);
      ASSERT_FALSE(absl::StartsWith(expected, "error")) << text << "\n" << expected;

      graph::Catalog catalog = RandomCatalog(generator);
      for (const char* label : {"A", "R", "S"}) {
        for (const auto& [property, kind] : {std::pair("w", IndexKind::kRange),
                                             {"p", IndexKind::kText},
                                             {"at", IndexKind::kPoint},
                                             {"p", IndexKind::kFullText}}) {
          if (generator.Below(4) == 0) continue;
          catalog.indexes.push_back({"", label, {property}, false, kind, label[0] != 'A'});
        }
      }
      graph.indexes = catalog.indexes;
      options.prepare.catalog = &catalog;
      options.execute.limits.batch_rows = generator.Below(2) == 0 ? 3 : 1024;
      const std::string plan = (*Prepare(text, options.prepare))->Describe();
      ASSERT_EQ(Outcome(graph, text, options), expected) << text << "\n" << plan;
      plans += plan;
    }
  }
  for (const char* feature : {"RelationshipIndexSeek", "RelationshipIndexScan",
                              "RelationshipTypeScan", " CONTAINS", " WITHIN"}) {
    EXPECT_TRUE(absl::StrContains(plans, feature)) << "no plan had " << feature;
  }
}

// They are wrong on purpose, so that every kind of plan is chosen for a small graph.
std::shared_ptr<const graph::GraphStatistics> RandomStatistics(Generator& generator) {
  auto statistics = std::make_shared<graph::GraphStatistics>();
  const auto draw = [&](size_t bits) { return static_cast<double>(1 << generator.Below(bits)); };
  for (const char* start : {"", "A", "B"}) {
    statistics->nodes[start] = draw(18);
    for (const char* end : {"", "A", "B"}) {
      for (const char* type : {"", "R", "S"})
        statistics->relationships[{start, type, end}] = draw(22);
    }
  }
  return statistics;
}

image::ImageRef EditInSomeSpace(Generator& generator, const image::ImageRef& image,
                                const GraphState& from, const GraphState& to, bool has_files) {
  std::string saved;
  env::MemoryCacheFiles files(saved);
  image::ImageSpace space;
  if (generator.Below(8) == 0) space.memory_bytes = image->footprint().memory() - 400;
  if (has_files) return *EditImage(image, from, to, {image->footprint().fixed, &files});
  return EditImage(image, from, to, space).value_or(*ImageOf(to, image->block_bits));
}

TEST(EquivalenceTest, ResultsDoNotDependOnTheImage) {
  constexpr uint64_t kGraphs = 200;
  constexpr int kStatements = 60;
  constexpr int kStatementsPerChange = 10;
  std::string plans;
  int tasks = 0;
  int incomplete_images = 0;
  MemorySpill space;
  for (uint64_t seed = 1; seed <= kGraphs; ++seed) {
    Generator generator(seed);
    MemoryGraph graph = RandomGraph(generator);
    const int block_bits = 1 + static_cast<int>(generator.Below(3));
    image::ImageRef image = *ImageOf(graph.state, block_bits);
    for (int i = 1; i <= kStatements; ++i) {
      if (i % kStatementsPerChange == 0) {
        const GraphState before = graph.state;
        ASSERT_TRUE(RunQuery(graph, generator.Statement("@change;")).ok());
        image = EditInSomeSpace(generator, image, before, graph.state, seed % 2 == 0);
        incomplete_images += image->node_properties.complete() ? 0 : 1;
      }
      const std::string text = generator.Statement("@analysis;");
      RunOptions plain;
      plain.parameters["two"] = Datum::Integer(2);
      RunOptions options = plain;
      plain.prepare.optimize = false;
      // The changes can make the graph dense.
      plain.host.yield = [left = 20]() mutable {
        return [](bool ends) -> Task<absl::Status> {
          co_return ends ? absl::CancelledError("too long") : absl::OkStatus();
        }(--left < 0);
      };
      const std::string expected = Outcome(graph, text, plain);
      if (expected == "error: too long") continue;
      ASSERT_FALSE(absl::StartsWith(expected, "error")) << text << "\n" << expected;

      const graph::Catalog catalog = RandomCatalog(generator);
      graph.indexes = catalog.indexes;
      options.prepare.catalog = &catalog;
      options.image = image;
      if (generator.Below(2) == 0) options.statistics = RandomStatistics(generator);
      options.execute.limits.batch_rows = generator.Below(2) == 0 ? 1 + generator.Below(4) : 1024;
      options.execute.limits.adjacency_bytes_max = uint64_t{1} << (8 + generator.Below(12));
      options.prepare.limits.task_rows = options.execute.limits.task_rows = 1;
      if (generator.Below(2) == 0) RunTasksInTurn(seed, &tasks, &options);
      const EarlySpills early(size_t{1} << generator.Below(30));
      options.execute.spill = &space;
      std::string plan;
      const std::string outcome = Outcome(graph, text, options, &plan);
      ASSERT_EQ(outcome, expected) << "seed " << seed << ": " << text << "\n" << plan;
      plans += plan;
    }
  }
  for (const char* feature :
       {"CachedScan", "CachedExpandInto", " counted", " any", " intersecting", " distinct ends",
        "HashJoin", "CartesianProduct", "Combine ~", "Combine by hash", "IndexSeek", "VarExpand",
        "calls) in parallel", "Distinct in parallel", "Sort (2) in parallel"}) {
    EXPECT_TRUE(absl::StrContains(plans, feature)) << "no plan had " << feature;
  }
  EXPECT_GT(tasks, 1000);
  EXPECT_GT(space.sorters, 100);
  EXPECT_GT(incomplete_images, 10);
}

}  // namespace
}  // namespace graphdb::cypher
