// The procedures of APOC on small graphs. The expected values follow from APOC 5's manual and from
// the order in which it applies its options.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/cypher/testing/run_query.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

// Runs statements that " ;; " separates, and describes the outcome of the last one: its rows and
// its notifications, or its error.
std::string LastOutcome(const std::string& statements) {
  MemoryGraph graph;
  std::vector<std::string> lines;
  for (const absl::string_view text : absl::StrSplit(statements, " ;; ")) {
    std::set<std::string> warnings;
    RunOptions options;
    options.execute.catalog = std::make_shared<graph::Catalog>(graph.Catalog());
    options.host.notify = [&](const Notification& one) { warnings.insert(one.description); };
    const absl::StatusOr<QueryResult> result = RunQuery(graph, text, options);
    if (!result.ok()) return absl::StrCat("error: ", result.status().message());
    lines.clear();
    for (const DatumList& row : result->rows) {
      lines.push_back(absl::StrJoin(
          row, " | ", [](std::string* out, const Datum& value) { *out += value.ToString(); }));
    }
    for (const std::string& warning : warnings) lines.push_back("warning: " + warning);
  }
  return absl::StrJoin(lines, "; ");
}

struct OutcomeCase {
  const char* statements;
  const char* outcome;
};

void ExpectOutcomes(const std::string& before, const std::vector<OutcomeCase>& cases,
                    const std::string& after = "") {
  for (const OutcomeCase& one : cases) {
    const std::string statements = absl::StrCat(before, one.statements, after);
    EXPECT_EQ(LastOutcome(statements), one.outcome) << statements;
  }
}

TEST(ProceduresTest, MergeNodesMovesRelationships) {
  struct MergeCase {
    const char* links;
    const char* config;
    const char* outcome;  // the start, the value and the end of each relationship
  };
  constexpr const char* kLoops = "(a)-[:T {v: 1}]->(a), (a)-[:T {v: 2}]->(b)";
  constexpr const char* kParallel = "(a)-[:T {v: 1}]->(z), (b)-[:T {v: 2}]->(z)";
  constexpr MergeCase kCases[] = {
      {"(a)-[:T {v: 1}]->(b)", "", "1 | 1 | 1"},
      {"(a)-[:T {v: 1}]->(b)", "produceSelfRel: false", "1 | 1 | 1"},
      {"(a)-[:T {v: 1}]->(b)", "produceSelfRel: false, mergeRels: true", ""},
      {"(b)-[:T {v: 1}]->(c)", "produceSelfRel: false, mergeRels: true", ""},
      {"(b)-[:T {v: 1}]->(b)", "produceSelfRel: false", ""},
      {"(a)-[:T {v: 1}]->(a)", "preserveExistingSelfRels: false", "1 | 1 | 1"},
      {kLoops, "mergeRels: true, properties: 'discard'", "1 | 1 | 1; 1 | 2 | 1"},
      {kLoops, "mergeRels: true, produceSelfRel: false", "1 | 1 | 1"},
      {kLoops, "mergeRels: true, preserveExistingSelfRels: false", "1 | [2, 1] | 1"},
      {kLoops, "mergeRels: true, preserveExistingSelfRels: false, produceSelfRel: false", ""},
      {kParallel, "", "1 | 1 | 9; 1 | 2 | 9"},
      {kParallel, "mergeRels: true", "1 | [2, 1] | 9"},
      {kParallel, "mergeRels: true, properties: 'overwrite'", "1 | 1 | 9"},
      {kParallel, "mergeRels: true, properties: 'discard'", "1 | 2 | 9"},
      {kParallel, "mergeRels: true, properties: {other: 'combine'}", "1 | 1 | 9"},
      {"(z)-[:T {v: 1}]->(a), (z)-[:T {v: 2}]->(b), (z)-[:T {v: 3}]->(c), (c)-[:T {v: 4}]->(z)",
       "mergeRels: true", "1 | 4 | 9; 9 | [3, 2, 1] | 1"},
  };
  for (const MergeCase& one : kCases) {
    const std::string statements = absl::StrCat(
        "CREATE (a {k: 1}), (b), (c), (z {k: 9}), ", one.links,
        " WITH a, b, c CALL apoc.refactor.mergeNodes([a, b, c], {", one.config,
        "}) YIELD node FINISH ;; MATCH (x)-[r]->(y) RETURN x.k, r.v, y.k ORDER BY x.k, r.v");
    EXPECT_EQ(LastOutcome(statements), one.outcome) << statements;
  }
}

TEST(ProceduresTest, MergesCombineProperties) {
  ExpectOutcomes(
      "CREATE (a {s: 1, t: 1, u: 1}), (b {s: 1, t: 'x', u: 2}), (c {u: 3}) DELETE c "
      "WITH a, b, c CALL apoc.refactor.mergeNodes([a, c, b, a], ",
      {{"{}", "({s: 1, t: 'x', u: 2})"},
       {"{properties: 'combine'}", "({s: 1, t: ['1', 'x'], u: [1, 2]})"},
       {"{properties: 'combine', singleElementAsArray: true}",
        "({s: [1], t: ['1', 'x'], u: [1, 2]})"},
       {"{properties: {`.*`: 'discard', `[u-w]`: 'combine'}}", "({s: 1, t: 1, u: [1, 2]})"}},
      ") YIELD node RETURN node");
  ExpectOutcomes(
      "CREATE (a)-[r:T {v: 1}]->(b), (a)-[s:T {v: 2}]->(b) WITH r, s "
      "CALL apoc.refactor.mergeRelationships([r, s]",
      {{"", "[1, 2]"}, {", {properties: 'overwrite'}", "2"}}, ") YIELD rel RETURN rel.v");
}

TEST(ProceduresTest, NullYieldsNoRow) {
  ExpectOutcomes("CALL apoc.", {{"refactor.mergeNodes(null)", ""},
                                {"refactor.mergeRelationships(null)", ""},
                                {"refactor.cloneNodes(null)", ""},
                                {"refactor.invert(null)", ""},
                                {"refactor.setType(null, 'T')", ""},
                                {"refactor.to(null, null)", ""},
                                {"coll.partition(null, 2)", ""},
                                {"create.addLabels(null, ['A'])", ""}});
}

TEST(ProceduresTest, RenamesReportWhatTheyDid) {
  ExpectOutcomes(
      "CREATE INDEX i FOR (n:A) ON (n.k) ;; CREATE (:A {k: 1})-[:T {k: 1}]->(:A) ;; "
      "CALL apoc.refactor.rename.",
      {{"label('A', 'B')", "2 | 2 | 0 | 1"},
       {"label('A', 'A')", "2 | 2 | 0 | 1"},
       {"nodeProperty('k', 'j')", "1 | 1 | 0 | 1"},
       {"type('T', 'U')", "1 | 1 | 0 | 0"},
       {"typeProperty('none', 'j')", "0 | 0 | 0 | 0"}},
      " YIELD total, operations, timeTaken, indexes "
      "RETURN total, operations.committed, timeTaken, size(indexes)");
}

TEST(ProceduresTest, MetaObeysItsConfigAndTheSchema) {
  ExpectOutcomes(
      "CREATE INDEX FOR ()-[r:OWNS]-() ON (r.w) ;; "
      "CREATE CONSTRAINT FOR (p:P) REQUIRE p.k IS NOT NULL ;; "
      "CREATE (p:P {k: 1, j: 1})-[:OWNS {w: 1}]->(:Car:Old), (p)-[:OWNS]->(:Bike), "
      "(:Shop)-[:SELLS {z: 1}]->(), (:Lone) ;; CALL apoc.meta.",
      {{"relTypeProperties({includeLabels: ['P']}) YIELD targetNodeLabels, propertyName",
        "['Bike'] | null; ['Car', 'Old'] | 'w'"},
       {"relTypeProperties({includeRels: ['SELLS']}) YIELD relType", "':`SELLS`'"},
       {"relTypeProperties({excludeRels: ['OWNS']}) YIELD relType", "':`SELLS`'"},
       {"relTypeProperties({excludeLabels: ['P']}) YIELD relType", "':`SELLS`'"},
       {"nodeTypeProperties({labels: ['P']}) YIELD propertyName, mandatory",
        "'j' | false; 'k' | true"},
       {"nodeTypeProperties({includeLabels: ['Old']}) YIELD nodeType", "':`Car`:`Old`'"},
       {"nodeTypeProperties({excludeRels: ['OWNS']}) YIELD nodeLabels", "['Lone']; ['Shop']"},
       {"data() YIELD property, index, existence WHERE index OR existence",
        "'k' | false | true; 'w' | true | false"},
       {"data() YIELD label, count, left, right, array, other WHERE count > 0 AND label IN "
        "['P', 'Shop']",
        "'P' | 1 | 2 | 0 | true | ['Bike', 'Car', 'Old']; 'Shop' | 1 | 1 | 0 | false | []"},
       {"schema() YIELD value RETURN value.OWNS.properties.w, value.Bike.relationships.OWNS.labels",
        "{array: false, existence: false, indexed: true, type: 'INTEGER'} | ['P']"},
       {"graph({includeLabels: ['P', 'Bike']}) YIELD relationships UNWIND relationships AS r "
        "RETURN startNode(r).name, r.out, r.in, endNode(r).name",
        "'P' | 2 | 1 | 'Bike'"}});
}

TEST(ProceduresTest, StatementsWithoutReturnYieldNoRow) {
  ExpectOutcomes("CALL apoc.",
                 {{"cypher.doIt('CREATE (:A)', {})", ""},
                  {"cypher.runWrite('CREATE (:A)', {}) ;; MATCH (a) RETURN a", "(:A)"},
                  {"do.when(true, 'CREATE (:A)')", ""},
                  {"do.case([true, 'CREATE (:A)'])", ""},
                  {"do.when(false, 'CREATE (:A)')", "{}"},
                  {"cypher.run('RETURN *', {z: 1})", "{z: 1}"}});
}

TEST(ProceduresTest, IterateHandsRowsToItsAction) {
  ExpectOutcomes(
      "CALL apoc.periodic.iterate('UNWIND [1, 2, 3] AS v RETURN v', ",
      {{"'CREATE ({v: v})', {}", "1; 2; 3"},
       {"'WITH $v AS x CREATE ({v: x})', {batchSize: 2}", "1; 2; 3"},
       {"'CREATE ({v: $v + v})', {}", "2; 4; 6"},
       {"'UNWIND $_batch AS row CREATE ({v: row.v})', {}", "1; 2; 3"},
       {"'CREATE ({v: size($_batch)})', {batchMode: 'batch_single', batchSize: 2}", "1; 2"},
       {"'CREATE ({v: $_count})', {iterateList: false}", "0; 1; 2"},
       {"'OPTIONAL MATCH (n) WITH count(n) AS c CREATE ({v: c})', {batchMode: 'SINGLE'}",
        "0; 1; 2"},
       {"'WITH $v AS v CREATE ({v: 6 / (v - 2)})', {batchSize: 2}", "6"}},
      ") ;; MATCH (n) RETURN n.v ORDER BY n.v");
}

TEST(ProceduresTest, BatchesReportTheirProgress) {
  ExpectOutcomes(
      "CALL apoc.periodic.iterate('UNWIND range(1, 6) AS v RETURN v', "
      "'CREATE ({v: 1 / (v - 5)})', {batchSize: 3",
      {{"", "{} | 0 | 3"},
       {", failedParams: 1", "[{v: 4}, {v: 5}] | 0 | 3"},
       {", failedParams: 9, retries: 2", "[{v: 4}, {v: 5}, {v: 6}] | 2 | 3"}},
      "}) YIELD failedParams AS f, retries, failedOperations "
      "RETURN coalesce(f['1'], f), retries, failedOperations");
  ExpectOutcomes("CALL apoc.periodic.commit(",
                 {{"'UNWIND [0, 2, 1] AS n WITH n WHERE $_total < 6 RETURN n LIMIT 3'", "6 | 2"},
                  {"'RETURN CASE $_count WHEN 0 THEN 5 ELSE 0 END LIMIT 1'", "5 | 1"}},
                 ") YIELD updates, executions");
}

TEST(ProceduresTest, AWriteNeverStoresVirtualElements) {
  const std::string made =
      "CREATE (a:A) WITH a, apoc.create.vNode(['V'], {k: 1}) AS v "
      "CALL apoc.create.vRelationship(a, 'T', {w: 1}, v) YIELD rel ";
  ExpectOutcomes(made,
                 {{"RETURN startNode(rel), rel, endNode(rel)", "(:A) | [:T {w: 1}] | (:V {k: 1})"},
                  {"SET v.k = 2, v:W, rel.w = 3 RETURN v, rel", "(:V:W {k: 2}) | [:T {w: 3}]"},
                  {"SET v.k = 2, rel.w = 3 ;; MATCH (n) RETURN n, COUNT { (n)--() }", "(:A) | 0"},
                  {"DETACH DELETE v, rel ;; MATCH (n) RETURN n", "(:A)"}});
  for (const char* write : {"CREATE (a)-[:T]->(v)", "MERGE (v)-[:T]->(a)",
                            "WITH a, endNode(rel) AS e CREATE (a)-[:T]->(e)"}) {
    EXPECT_TRUE(absl::StrContains(LastOutcome(made + write), "at a virtual node")) << write;
  }
}

TEST(ProceduresTest, AnOptionWorksOrWarns) {
  ExpectOutcomes(
      "CALL apoc.periodic.iterate('RETURN 1 AS v', 'CREATE ()', ",
      {{"{batchSize: 1, parallel: false, concurrency: 1.0, other: null}", "1"},
       {"{parallel: true}",
        "1; warning: apoc.periodic.iterate ignores the option 'parallel' and always behaves as if "
        "it were false"},
       {"{retries: 'many'}",
        "1; warning: apoc.periodic.iterate ignores the option 'retries', because it is not an "
        "integer"}},
      ") YIELD total");
  ExpectOutcomes(
      "CREATE (n) WITH n CALL ",
      {{"apoc.path.subgraphNodes(n, {maxLevel: 1, maxlevel: 1}) YIELD node FINISH",
        "warning: apoc.path.subgraphNodes ignores the option 'maxlevel'; SHOW PROCEDURES "
        "describes the options that it has"},
       {"apoc.path.expandConfig(n, {bfs: false, sequence: '*, >', beginSequenceAtStart: true, "
        "optional: true, uniqueness: 'NODE_LEVEL', endNodes: [n]}) YIELD path FINISH",
        ""},
       {"apoc.paths.toJsonTree([], true, {nodes: {}, rels: {}, sortPaths: false}) YIELD value "
        "FINISH",
        ""},
       {"apoc.atomic.add(n, 'k', 1) YIELD newValue FINISH",
        "warning: apoc.atomic.add has changed nothing, because the property 'k' is "
        "missing; give it a first value with SET"}});
}

TEST(ProceduresTest, LinkAvoidsDuplicatesInEitherDirection) {
  ExpectOutcomes(
      "CREATE (a {k: 1})<-[:T]-(b {k: 2}), (c {k: 3}) WITH * "
      "CALL apoc.nodes.link([a, b, c, c, b], 'T', ",
      {{"{}", "12; 21; 23; 32; 33"}, {"{avoidDuplicates: true}", "21; 23"}},
      ") ;; MATCH (x)-->(y) RETURN x.k * 10 + y.k AS k ORDER BY k");
}

TEST(ProceduresTest, ElementsKeepTheirOrder) {
  ExpectOutcomes(
      "CREATE (a {k: 1})-[r:T {k: 1}]->(b {k: 2})-[s:T {k: 2}]->(a) WITH * CALL apoc.",
      {{"create.setProperty([id(b), a], 'x', 1) YIELD node RETURN node.k", "2; 1"},
       {"create.setRelProperty([elementId(s), id(r)], 'x', 1) YIELD rel RETURN rel.k", "2; 1"},
       {"neighbors.tohop(a, '', 1) YIELD node RETURN node.k", ""},
       {"atomic.concat(a, 'k', 'x') YIELD newValue RETURN newValue", "'1x'"}});
}

}  // namespace
}  // namespace graphdb::cypher
