// The rows that Neo4j would show for random indexes and constraints must give those definitions
// back. One that GraphDB cannot have is reported, unless the operator skips it.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/property_type.h"
#include "core/graph/proto_convert.h"
#include "core/migrate/neo4j/definitions.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/random_definitions.h"

namespace graphdb::sim {
namespace {

class Neo4jDefinitionsTrial : public PartTrial {
 public:
  explicit Neo4jDefinitionsTrial(Random& rng) : PartTrial("import", rng) {}

  void Run() {
    std::vector<graph::IndexDefinition> expected;
    std::vector<std::string> unsupported;
    std::vector<std::string> skipped;
    AddRow({{"name", Value::String("lookup")}, {"type", Value::String("LOOKUP")}}, &indexes_);
    for (graph::IndexDefinition one : RandomDefinitions(rng_)) {
      if (one.kind == Kind::kFullText) one.analyzer_version = 2;
      const bool is_foreign = rng_.Chance(1, 4);
      Show(one, is_foreign);
      if (rng_.Chance(1, 6)) {
        skipped.push_back(one.name);
      } else if (is_foreign) {
        unsupported.push_back(one.name);
      } else {
        expected.push_back(one);
      }
    }
    SetInput(shown_);
    const migrate::neo4j::Definitions found =
        migrate::neo4j::DefinitionsOf(indexes_, constraints_, skipped);
    Expect(found.supported == expected, "the rows of Neo4j give other definitions");
    std::vector<std::string> names;
    for (const auto& one : found.unsupported) names.push_back(one.name);
    std::sort(names.begin(), names.end());
    ExpectEqual("the unsupported definitions", absl::StrJoin(unsupported, " "),
                absl::StrJoin(names, " "));
  }

 private:
  using Kind = graph::IndexKind;
  using Value = graph::Value;

  static Value Texts(const std::vector<std::string>& texts) {
    graph::ValueList list;
    for (const std::string& text : texts) list.push_back(Value::String(text));
    return Value::List(list);
  }

  void AddRow(const graph::PropertyMap& row, std::vector<v1::Value>* rows) {
    graph::ToProto(row, rows->emplace(rows->begin())->mutable_map_value());
    shown_ += Value::Map(row).ToString();
  }

  std::string TypeOf(const graph::IndexDefinition& one) {
    constexpr const char* kTypes[] = {
        "RANGE",        "TEXT", "POINT", "FULLTEXT", "VECTOR", "KEY", "PROPERTY_EXISTENCE",
        "PROPERTY_TYPE"};
    const std::string entity = one.relationships ? "RELATIONSHIP_" : "NODE_";
    if (one.kind != Kind::kRange) {
      return (one.is_constraint() ? entity : "") + kTypes[static_cast<size_t>(one.kind)];
    }
    if (!one.unique) return Pick<const char*>({"RANGE", "BTREE"});
    return Pick<std::string>({one.relationships ? "RELATIONSHIP_UNIQUENESS" : "UNIQUENESS",
                              entity + "PROPERTY_UNIQUENESS"});
  }

  // Neo4j may leave out a setting that has its default.
  Value OptionsOf(const graph::IndexDefinition& one, bool is_foreign) {
    graph::PropertyMap config;
    if (one.analyzer != "standard-no-stop-words" || rng_.Chance(1, 2)) {
      config["fulltext.analyzer"] = Value::String(one.analyzer);
    }
    if (one.dimensions != 0) config["vector.dimensions"] = Value::Integer(one.dimensions);
    if (one.euclidean || rng_.Chance(1, 2)) {
      config["vector.similarity_function"] = Value::String(one.euclidean ? "EUCLIDEAN" : "COSINE");
    }
    if (is_foreign) {
      config["fulltext.analyzer"] = config["vector.similarity_function"] = Value::String("other");
    }
    return Value::Map({{"indexConfig", Value::Map(config)}});
  }

  void Show(const graph::IndexDefinition& one, bool is_foreign) {
    const bool has_setting =
        one.kind == Kind::kFullText || one.kind == Kind::kVector || one.kind == Kind::kType;
    const std::string types = absl::StrJoin(graph::TypeNames(one.types), " | ");
    graph::PropertyMap row = {
        {"name", Value::String(one.name)},
        {"type", Value::String(TypeOf(one))},
        {"entityType", Value::String(one.relationships ? "RELATIONSHIP" : "NODE")},
        {"labelsOrTypes", Texts(one.labels())},
        {"properties", Texts(one.properties)},
        {"propertyType", Value::String(is_foreign ? types + " | VECTOR" : types)},
        {"options", OptionsOf(one, is_foreign)}};
    if (is_foreign && !has_setting) row["type"] = Value::String("NODE_LABEL_EXISTENCE");
    AddRow(row, one.is_constraint() ? &constraints_ : &indexes_);
    row["type"] = Value::String("RANGE");
    if (one.unique) AddRow(row, &indexes_);
  }

  std::vector<v1::Value> indexes_;
  std::vector<v1::Value> constraints_;
  std::string shown_;
};

}  // namespace

MaybeViolation TryNeo4jDefinitions(Random& rng) {
  return RepeatTrial<Neo4jDefinitionsTrial>(12, rng);
}

}  // namespace graphdb::sim
