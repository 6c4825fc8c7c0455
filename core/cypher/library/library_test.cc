// Calls every function and procedure with values of every kind. The exact results for sensible
// arguments are in scenarios/cypher.
#include <iterator>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/library/builtin_procedures.h"
#include "core/cypher/testing/run_query.h"
#include "core/shard/planted.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

constexpr int kCallsOfEach = 120;

struct Sample {
  KindMask kind;
  const char* text;
};

constexpr Sample kSamples[] = {
    {kNullBit, "null"},
    {kBooleanBit, "true"},
    {kBooleanBit, "false"},
    {kIntegerBit, "0"},
    {kIntegerBit, "1"},
    {kIntegerBit, "3"},
    {kIntegerBit, "-1"},
    {kIntegerBit, "9223372036854775807"},
    {kIntegerBit, "-9223372036854775808"},
    {kFloatBit, "0.5"},
    {kFloatBit, "NaN"},
    {kFloatBit, "-1e308"},
    {kStringBit, "''"},
    {kStringBit, "'A'"},
    {kStringBit, "'w'"},
    {kStringBit, "'ms'"},
    {kStringBit, "'days'"},
    {kStringBit, "'<R|S>'"},
    {kStringBit, "'a`) ß😀 %'"},
    {kStringBit, "'(a*)|$2%s%5d'"},
    {kStringBit, "'yyyy-MM-dd HH:mm:ss.SSSXXX'"},
    {kStringBit, "'2024-02-29T12:30:00Z'"},
    {kStringBit, "'{\"a\": [1, {\"b\": null}]}'"},
    {kStringBit, "'MATCH (x) RETURN x'"},
    {kListBit, "[]"},
    {kListBit, "[null]"},
    {kListBit, "[3, 1, 9223372036854775807, 1]"},
    {kListBit, "[0.5, NaN]"},
    {kListBit, "['A', 'w', '']"},
    {kListBit, "[true, 'RETURN 1 AS x']"},
    {kListBit, "[['w', 1], [], [null, 2], 3]"},
    {kListBit, "[{w: 1}, {w: 'x'}, {}]"},
    {kListBit, "[a, b]"},
    {kListBit, "[a, a, null, r]"},
    {kMapBit, "{}"},
    {kMapBit, "{w: 1, x: {y: [null]}}"},
    {kMapBit, "{w: null, A: ['w']}"},
    {kMapBit, "{maxLevel: 'x', limit: -5, batchSize: 0, properties: 7, labelFilter: 1}"},
    {kMapBit, "{mergeRels: true, properties: 'combine', endNodes: [b, 1], minLevel: 9}"},
    {kNodeBit, "a"},
    {kNodeBit, "b"},
    {kRelationshipBit, "r"},
    {kPathBit, "p"},
    {kPointBit, "point({x: 1, y: 2})"},
    {kTemporalBit, "date('+999999999-12-31')"},
    {kTemporalBit, "datetime('2024-02-29T12:30+01:00')"},
    {kTemporalBit, "localtime('12:30')"},
    {kTemporalBit, "duration('P1M2DT3S')"},
};

// Most arguments have a kind that the signature allows. The list hides it from the analyzer.
std::string DrawCall(const Signature& signature, Random& rng) {
  std::string call = absl::StrCat(signature.name, "(");
  const size_t count = signature.required + rng.Below(signature.count - signature.required + 1);
  for (size_t i = 0; i < count; ++i) {
    const KindMask allowed = rng.Chance(1, 10) ? kAnyBits : signature.arguments[i].kinds.mask;
    const Sample* sample = nullptr;
    do {
      sample = &kSamples[rng.Below(std::size(kSamples))];
    } while ((sample->kind & allowed) == 0);
    absl::StrAppend(&call, i == 0 ? "" : ", ", "{v: ", sample->text, "}.v");
  }
  return call + ")";
}

// Each call must end without a crash, and with a result or an error that is the user's.
void CallOften(const Signature& signature, absl::string_view before, absl::string_view after) {
  MemoryGraph start;
  ASSERT_TRUE(RunQuery(start, "CREATE (a:A {w: 1})-[:R {w: 2}]->(:B {w: 'x'})-[:S]->(a)").ok());
  RunOptions options;
  options.execute.limits.list_items_max = 10'000;
  options.execute.limits.string_bytes_max = 100'000;
  options.execute.limits.memory_bytes_max = 1 << 20;
  Random rng(signature.text.size());
  for (int i = 0; i < (signature.count == 0 ? 1 : kCallsOfEach); ++i) {
    const std::string text =
        absl::StrCat("MATCH p = (a:A)-[r:R]->(b) ", before, DrawCall(signature, rng), after);
    MemoryGraph graph = start;
    const absl::Status status = RunQuery(graph, text, options).status();
    EXPECT_FALSE(absl::IsInternal(status) || absl::IsUnknown(status)) << text << ": " << status;
    EXPECT_FALSE(absl::StrContains(status.message(), "UnexpectedSyntax") &&
                 !absl::StrContains(signature.name, "apoc."))
        << text << ": " << status;
  }
}

TEST(LibraryTest, FunctionsTakeAnyValue) {
  for (const FunctionSpec* function : BuiltinFunctions()) {
    const FunctionSpec& spec = *function;
    const bool has_own_syntax =
        spec.body == nullptr && spec.expansion.empty() && spec.kind == FunctionKind::kScalar;
    if (!spec.unlisted && !has_own_syntax) CallOften(spec.signature, "RETURN ", " AS x");
  }
}

TEST(LibraryTest, ProceduresTakeAnyValue) {
  for (const BuiltinProcedure* procedure : BuiltinProcedures()) {
    const std::vector<Field> columns = procedure->signature.Columns();
    const std::string yield =
        columns.empty() ? "" : absl::StrCat(" YIELD `", columns[0].name, "` AS x");
    CallOften(procedure->signature, "CALL ", yield + " RETURN *");
  }
}

TEST(LibraryTest, ANestedStatementLeavesWholeRecordsToAWriter) {
  EXPECT_TRUE(HoldsAndIsGuarded("query.nested-shares-records", [] {
    MemoryGraph graph;
    EXPECT_TRUE(RunQuery(graph, "CREATE (:A)-[:R {w: 7}]->(:B)").ok());
    const auto result =
        RunQuery(graph,
                 "CALL apoc.cypher.run('MATCH (:A)-[r]->() RETURN type(r) AS t', {}) YIELD value "
                 "MATCH ()-[r]->() SET r.v = r.w + 1 RETURN r.v");
    return result.ok() && result->rows[0][0].is_integer();
  }));
}

}  // namespace
}  // namespace graphdb::cypher
