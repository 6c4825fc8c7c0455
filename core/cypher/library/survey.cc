#include "core/cypher/library/survey.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher::library {
namespace {

using Table = ProcedureCall::Table;

constexpr int64_t kSampleNodes = 1'000;

// An option has the name `key`, or the older name `alias`.
DatumList NamesInOption(const Config& config, absl::string_view key, absl::string_view alias) {
  const DatumList names = ItemsOf(config.Get(alias));
  return names.empty() ? ItemsOf(config.Get(key)) : names;
}

}  // namespace

void Shape::Add(const Datum& shape, uint64_t count) {
  elements += count;
  for (const Datum& entry : shape.list()) {
    Property& property = properties[entry.list()[0].string()];
    property.elements += count;
    property.apoc_types.insert(entry.list()[1].string());
    property.stored_types.insert(entry.list()[2].string());
  }
}

txn::AsyncOr<ShapesByOwner> ReadAllShapes(ProcedureCall& call, bool of_nodes) {
  const char* const text = of_nodes ? "MATCH (n) RETURN labels(n), graphdb.shape(n), count(*)"
                                    : "MATCH ()-[r]->() RETURN type(r), graphdb.shape(r), count(*)";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table found, co_await call.Query(text));
  ShapesByOwner shapes;
  for (const DatumList& row : found.rows) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::string> owner, DynamicNames(row[0]));
    shapes[owner].Add(row[1], CountIn(row));
  }
  co_return shapes;
}

txn::AsyncOr<Counts> CountByName(ProcedureCall& call, bool of_nodes) {
  const char* const text = of_nodes ? "MATCH (n) RETURN labels(n), count(*)"
                                    : "MATCH ()-[r]->() RETURN type(r), count(*)";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table found, co_await call.Query(text));
  Counts counts;
  for (const DatumList& row : found.rows) {
    for (const Datum& name : ItemsOf(row[0])) counts[name.string()] += CountIn(row);
  }
  co_return counts;
}

std::string TypeText(const std::vector<std::string>& owner) {
  std::string text;
  for (const std::string& name : owner) absl::StrAppend(&text, ":", QuoteIdentifier(name));
  return text;
}

std::vector<DatumList> PropertyRows(const DatumList& head, const Shape& shape) {
  std::vector<DatumList> rows;
  const auto add = [&](Datum name, Datum types, uint64_t elements) {
    DatumList& row = rows.emplace_back(head);
    row.insert(row.end(),
               {std::move(name), std::move(types), Datum::Boolean(elements == shape.elements)});
  };
  for (const auto& [key, property] : shape.properties)
    add(Text(key), Texts(property.stored_types), property.elements);
  if (rows.empty()) add(Datum(), Datum(), 0);
  return rows;
}

absl::Span<const graph::IndexDefinition> OnlineDefinitions(const ProcedureCall& call) {
  if (call.options().catalog == nullptr) return {};
  return call.options().catalog->indexes;
}

txn::AsyncOr<SurveyScope> ReadScope(ProcedureCall& call) {
  Config config(call.name(), call[0]);
  const int64_t nodes = config.Integer("sample", kSampleNodes);
  GRAPHDB_CO_RETURN_IF_ERROR(config.status());
  GRAPHDB_CO_ASSIGN_OR_RETURN(Counts counts, co_await CountByName(call, /*of_nodes=*/true));
  NameFilter labels(NamesInOption(config, "includeLabels", "labels"),
                    NamesInOption(config, "excludeLabels", "excludes"));
  NameFilter types(NamesInOption(config, "includeRels", "rels"),
                   ItemsOf(config.Get("excludeRels")));
  std::erase_if(counts, [&labels](const auto& entry) { return !labels.Allows(Text(entry.first)); });
  co_return SurveyScope{std::move(labels), std::move(types), nodes <= 0 ? INT64_MAX : nodes,
                        std::move(counts)};
}

txn::AsyncOr<Table> QuerySample(ProcedureCall& call, const SurveyScope& scope,
                                const std::string& label, absl::string_view clauses) {
  return call.Query(
      absl::StrCat("MATCH (n:", QuoteIdentifier(label), ") WITH n LIMIT $0 ", clauses),
      Datum::Integer(scope.nodes_max));
}

}  // namespace graphdb::cypher::library
