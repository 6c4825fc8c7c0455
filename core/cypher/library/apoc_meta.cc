// apoc.meta: procedures that describe the labels, types and properties of the graph.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/survey.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

struct Indexing {
  bool unique = false;
  bool indexed = false;
};

Indexing IndexingOf(const ProcedureCall& call, const std::string& label, const std::string& key) {
  Indexing found;
  if (call.options().catalog == nullptr) return found;
  for (const graph::IndexDefinition& index : call.options().catalog->indexes) {
    if (index.relationships || !index.has_index() || index.label != label ||
        std::count(index.properties.begin(), index.properties.end(), key) == 0)
      continue;
    found = {found.unique || index.unique, true};
  }
  return found;
}

// The relationships of one type at the nodes of one label.
struct Ends {
  uint64_t count = 0;
  std::set<std::string> others;
};
using EndsByLabelAndType = std::map<std::pair<std::string, std::string>, Ends>;

EndsByLabelAndType EndsOf(const Sample& sample, bool outgoing) {
  EndsByLabelAndType all;
  for (const auto& [link, count] : sample.links) {
    const auto& [start, type, end] = link;
    Ends& ends = all[{outgoing ? start : end, type}];
    ends.count += count;
    ends.others.insert(outgoing ? end : start);
  }
  return all;
}

DatumList DataRow(const std::string& owner, const std::string& property, const std::string& type,
                  Indexing indexing, const Ends& ends, bool of_nodes) {
  return {Text(owner),
          Text(property),
          Count(ends.count),
          Datum::Boolean(indexing.unique),
          Datum::Boolean(indexing.indexed),
          Datum::Boolean(false),
          Text(type),
          Datum::Boolean(type == "LIST"),
          Datum(),
          Count(0),
          Count(0),
          Texts(ends.others),
          Datum::List({}),
          Text(of_nodes ? "node" : "relationship")};
}

Task<absl::Status> Data(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Sample sample, co_await ReadSample(call, call[0]));
  for (const auto& [key, ends] : EndsOf(sample, /*outgoing=*/true)) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        call.Yield(DataRow(key.first, key.second, "RELATIONSHIP", {}, ends, true)));
    GRAPHDB_CO_RETURN_IF_ERROR(
        call.Yield(DataRow(key.second, key.first, "RELATIONSHIP", {}, ends, false)));
  }
  for (const bool of_nodes : {true, false}) {
    for (const auto& [owner, shape] : of_nodes ? sample.nodes : sample.relationships) {
      for (const auto& [key, property] : shape.properties) {
        const Indexing indexing = of_nodes ? IndexingOf(call, owner, key) : Indexing();
        GRAPHDB_CO_RETURN_IF_ERROR(
            call.Yield(DataRow(owner, key, *property.apoc_types.begin(), indexing, {}, of_nodes)));
      }
    }
  }
  co_return absl::OkStatus();
}

// `label` is empty for a relationship.
Datum PropertiesOf(const ProcedureCall& call, const std::string& label, const Shape& shape) {
  DatumMap properties;
  for (const auto& [key, property] : shape.properties) {
    const std::string& type = *property.apoc_types.begin();
    const Indexing indexing = label.empty() ? Indexing() : IndexingOf(call, label, key);
    properties[key] = Datum::Map({{"type", Text(type)},
                                  {"array", Datum::Boolean(type == "LIST")},
                                  {"indexed", Datum::Boolean(indexing.indexed)},
                                  {"unique", Datum::Boolean(indexing.unique)},
                                  {"existence", Datum::Boolean(false)}});
  }
  return Datum::Map(std::move(properties));
}

Datum SchemaOf(const ProcedureCall& call, const Sample& sample, Counts types) {
  DatumMap schema;
  for (const auto& [type, shape] : sample.relationships) {
    schema[type] = Datum::Map({{"type", Text("relationship")},
                               {"count", Count(types[type])},
                               {"properties", PropertiesOf(call, "", shape)}});
  }
  std::map<std::string, DatumMap> relationships;  // by label
  for (const bool outgoing : {false, true}) {
    for (const auto& [key, ends] : EndsOf(sample, outgoing)) {
      relationships[key.first][key.second] =
          Datum::Map({{"direction", Text(outgoing ? "out" : "in")},
                      {"count", Count(ends.count)},
                      {"labels", Texts(ends.others)},
                      {"properties", schema[key.second].map().at("properties")}});
    }
  }
  for (const auto& [label, shape] : sample.nodes) {
    if (schema.contains(label)) schema[absl::StrCat(label, " (relationship)")] = schema[label];
    schema[label] = Datum::Map({{"type", Text("node")},
                                {"count", Count(sample.labels.at(label))},
                                {"labels", Datum::List({})},
                                {"properties", PropertiesOf(call, label, shape)},
                                {"relationships", Datum::Map(std::move(relationships[label]))}});
  }
  return Datum::Map(std::move(schema));
}

Task<absl::Status> Schema(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Sample sample, co_await ReadSample(call, call[0]));
  GRAPHDB_CO_ASSIGN_OR_RETURN(Counts types, co_await CountByName(call, /*of_nodes=*/false));
  co_return call.Yield({SchemaOf(call, sample, std::move(types))});
}

absl::StatusOr<DatumList> GraphOf(EvalContext& context, const Sample& sample, Counts types) {
  DatumMap by_label;
  DatumList nodes;
  for (const auto& [label, count] : sample.labels) {
    GRAPHDB_ASSIGN_OR_RETURN(
        by_label[label],
        VirtualNode(context, {label}, {{"name", Text(label)}, {"count", Count(count)}}));
    nodes.push_back(by_label[label]);
  }
  DatumList relationships;
  for (const auto& [link, count] : sample.links) {
    const auto& [start, type, end] = link;
    GRAPHDB_ASSIGN_OR_RETURN(
        relationships.emplace_back(),
        VirtualRelationship(context, by_label[start], type,
                            {{"type", Text(type)}, {"count", Count(types[type])}}, by_label[end]));
  }
  return DatumList{Datum::List(std::move(nodes)), Datum::List(std::move(relationships))};
}

Task<absl::Status> Graph(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Sample sample, co_await ReadSample(call, call[0]));
  GRAPHDB_CO_ASSIGN_OR_RETURN(Counts types, co_await CountByName(call, /*of_nodes=*/false));
  GRAPHDB_CO_ASSIGN_OR_RETURN(DatumList row, GraphOf(call.eval(), sample, std::move(types)));
  co_return call.Yield(std::move(row));
}

Datum MapOf(const Counts& counts) {
  DatumMap map;
  for (const auto& [name, count] : counts) map[name] = Count(count);
  return Datum::Map(std::move(map));
}

// A row has the labels of the start or the end, a type and a count.
void AddPatterns(const Table& found, bool of_start, Counts& patterns) {
  for (const DatumList& row : found.rows) {
    const std::string hop = absl::StrCat("-[:", row[1].string(), "]->");
    const auto count = static_cast<uint64_t>(row[2].integer());
    if (of_start) patterns[absl::StrCat("()", hop, "()")] += count;
    for (const Datum& label : row[0].list()) {
      const std::string node = absl::StrCat("(:", label.string(), ")");
      patterns[of_start ? absl::StrCat(node, hop, "()") : absl::StrCat("()", hop, node)] += count;
    }
  }
}

Task<absl::Status> Stats(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Counts labels, co_await CountByName(call, /*of_nodes=*/true));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table starts,
      co_await call.Query("MATCH (n)-[r]->() RETURN labels(n), type(r), count(*)"));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table ends,
      co_await call.Query("MATCH (n)<-[r]-() RETURN labels(n), type(r), count(*)"));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table nodes, co_await call.Query("MATCH (n) RETURN count(*)"));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table keys, co_await call.Query("CALL db.propertyKeys()"));
  Counts patterns;
  AddPatterns(starts, true, patterns);
  AddPatterns(ends, false, patterns);
  Counts types;
  uint64_t relationships = 0;
  for (const DatumList& row : starts.rows) {
    types[row[1].string()] += static_cast<uint64_t>(row[2].integer());
    relationships += static_cast<uint64_t>(row[2].integer());
  }
  DatumList row = {Count(labels.size()), Count(types.size()),  Count(keys.rows.size()),
                   nodes.rows[0][0],     Count(relationships), MapOf(labels),
                   MapOf(patterns),      MapOf(types)};
  row.push_back(Datum::Map({{"labelCount", row[0]},
                            {"relTypeCount", row[1]},
                            {"propertyKeyCount", row[2]},
                            {"nodeCount", row[3]},
                            {"relCount", row[4]},
                            {"labels", row[5]},
                            {"relTypes", row[6]}}));
  co_return call.Yield(std::move(row));
}

Task<absl::Status> NodeTypeProperties(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Sample sample, co_await ReadSample(call, call[0]));
  for (const auto& [label, shape] : sample.nodes) {
    const std::vector<std::string> owner(1, label);
    for (DatumList& row : PropertyRows({Text(TypeText(owner)), Texts(owner)}, shape, true))
      GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(std::move(row)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RelationshipTypeProperties(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Sample sample, co_await ReadSample(call, call[0]));
  for (const auto& [link, count] : sample.links) {
    const auto& [start, type, end] = link;
    const DatumList head = {Text(TypeText({type})), Datum::List({Text(start)}),
                            Datum::List({Text(end)})};
    for (DatumList& row : PropertyRows(head, sample.relationships.at(type), true))
      GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(std::move(row)));
  }
  co_return absl::OkStatus();
}

constexpr BuiltinProcedure kApocMetaProcedures[] = {
    {"apoc.meta.data(config = {} :: MAP) :: (label :: STRING, property :: STRING, count :: "
     "INTEGER, unique :: BOOLEAN, index :: BOOLEAN, existence :: BOOLEAN, type :: STRING, array :: "
     "BOOLEAN, sample :: LIST<ANY>, left :: INTEGER, right :: INTEGER, other :: LIST<STRING>, "
     "otherLabels :: LIST<STRING>, elementType :: STRING)",
     ProcedureMode::kRead,
     "Lists the properties and relationships of each label and type, from a sample. The config may "
     "have sample (1,000 nodes of each label; -1 for all), includeLabels, excludeLabels, "
     "includeRels and excludeRels. The columns sample, left, right and otherLabels are not "
     "computed.",
     Data},
    {"apoc.meta.graph(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
     "LIST<RELATIONSHIP>)",
     ProcedureMode::kRead,
     "Returns a virtual node for each label and the types that connect them, with counts. The "
     "config is that of apoc.meta.data.",
     Graph, kYieldsVirtual},
    {"apoc.meta.graphSample(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
     "LIST<RELATIONSHIP>)",
     ProcedureMode::kRead, "The same as apoc.meta.graph.", Graph, kYieldsVirtual},
    {"apoc.meta.nodeTypeProperties(config = {} :: MAP) :: (nodeType :: STRING, nodeLabels :: "
     "LIST<STRING>, propertyName :: STRING, propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN, "
     "propertyObservations :: INTEGER, totalObservations :: INTEGER)",
     ProcedureMode::kRead,
     "Lists the properties of each single label. The config is that of apoc.meta.data.",
     NodeTypeProperties},
    {"apoc.meta.relTypeProperties(config = {} :: MAP) :: (relType :: STRING, sourceNodeLabels :: "
     "LIST<STRING>, targetNodeLabels :: LIST<STRING>, propertyName :: STRING, propertyTypes :: "
     "LIST<STRING>, mandatory :: BOOLEAN, propertyObservations :: INTEGER, totalObservations :: "
     "INTEGER)",
     ProcedureMode::kRead,
     "Lists the properties of each type, for each pair of labels that it connects. The config is "
     "that of apoc.meta.data.",
     RelationshipTypeProperties},
    {"apoc.meta.schema(config = {} :: MAP) :: (value :: MAP)", ProcedureMode::kRead,
     "As apoc.meta.data, in one map by label and type.", Schema},
    {"apoc.meta.stats() :: (labelCount :: INTEGER, relTypeCount :: INTEGER, propertyKeyCount :: "
     "INTEGER, nodeCount :: INTEGER, relCount :: INTEGER, labels :: MAP, relTypes :: MAP, "
     "relTypesCount :: MAP, stats :: MAP)",
     ProcedureMode::kRead,
     "Counts nodes by label and relationships by type. It reads the whole graph.", Stats,
     kRepeatable},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocMetaProcedures() { return library::kApocMetaProcedures; }

}  // namespace graphdb::cypher
