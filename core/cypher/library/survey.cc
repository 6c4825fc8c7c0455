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
constexpr int64_t kRelationshipsPerSampleNode = 100;

uint64_t CountIn(const DatumList& row) { return static_cast<uint64_t>(row.back().integer()); }

// The names that a config includes and excludes.
class NameFilter {
 public:
  NameFilter(const Config& config, absl::string_view what)
      : included_(ItemsOf(config.Get(absl::StrCat("include", what)))),
        excluded_(ItemsOf(config.Get(absl::StrCat("exclude", what)))) {}

  bool Allows(const Datum& name) const {
    return !excluded_.Contains(name) && (included_.size() == 0 || included_.Contains(name));
  }

 private:
  ValueSet included_;
  ValueSet excluded_;
};

// A row has a type, the labels of the end node, a shape and a count.
void AddLinks(const std::string& label, const Table& found, const Config& config, Sample& sample) {
  const NameFilter labels(config, "Labels");
  const NameFilter types(config, "Rels");
  for (const DatumList& row : found.rows) {
    if (!types.Allows(row[0])) continue;
    sample.relationships[row[0].string()].Add(row[2], CountIn(row));
    for (const Datum& end : row[1].list()) {
      if (labels.Allows(end)) sample.links[{label, row[0].string(), end.string()}] += CountIn(row);
    }
  }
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

std::vector<DatumList> PropertyRows(const DatumList& head, const Shape& shape, bool with_counts) {
  std::vector<DatumList> rows;
  const auto add = [&](Datum name, Datum types, uint64_t elements) {
    DatumList& row = rows.emplace_back(head);
    row.insert(row.end(),
               {std::move(name), std::move(types), Datum::Boolean(elements == shape.elements)});
    if (with_counts) row.insert(row.end(), {Count(elements), Count(shape.elements)});
  };
  for (const auto& [key, property] : shape.properties)
    add(Text(key), Texts(property.stored_types), property.elements);
  if (rows.empty()) add(Datum(), Datum(), 0);
  return rows;
}

txn::AsyncOr<Sample> ReadSample(ProcedureCall& call, const Datum& config) {
  Config options(call.name(), config);
  const int64_t nodes = options.Integer("sample", kSampleNodes);
  GRAPHDB_CO_RETURN_IF_ERROR(options.status());
  const bool all = nodes <= 0 || nodes > INT64_MAX / kRelationshipsPerSampleNode;
  const Datum nodes_max = Datum::Integer(all ? INT64_MAX : nodes);
  const Datum relationships_max =
      Datum::Integer(all ? INT64_MAX : nodes * kRelationshipsPerSampleNode);
  Sample sample;
  GRAPHDB_CO_ASSIGN_OR_RETURN(sample.labels, co_await CountByName(call, /*of_nodes=*/true));
  const NameFilter labels(options, "Labels");
  std::erase_if(sample.labels,
                [&labels](const auto& entry) { return !labels.Allows(Text(entry.first)); });
  for (const auto& [label, count] : sample.labels) {
    const std::string some =
        absl::StrCat("MATCH (n:", QuoteIdentifier(label), ") WITH n LIMIT $0 ");
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const Table shapes,
        co_await call.Query(some + "RETURN graphdb.shape(n), count(*)", nodes_max));
    for (const DatumList& row : shapes.rows) sample.nodes[label].Add(row[0], CountIn(row));
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const Table links,
        co_await call.Query(some + "MATCH (n)-[r]->(m) WITH r, m LIMIT $1 RETURN type(r), "
                                   "labels(m), graphdb.shape(r), count(*)",
                            nodes_max, relationships_max));
    AddLinks(label, links, options, sample);
  }
  co_return sample;
}

}  // namespace graphdb::cypher::library
