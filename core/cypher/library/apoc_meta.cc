// apoc.meta: procedures that describe the labels, types and properties of the graph.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_options.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/survey.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

using NamePair = std::pair<std::string, std::string>;

constexpr int64_t kObservedRelationships = 100;

// What the schema says about a property of a label or a type.
struct Indexing {
  bool unique = false;
  bool indexed = false;
  bool required = false;
};

Indexing IndexingOf(const ProcedureCall& call, bool of_nodes, const std::string& owner,
                    const std::string& key) {
  Indexing found;
  for (const graph::IndexDefinition& index : OnlineDefinitions(call)) {
    if (index.relationships == of_nodes || index.label != owner ||
        std::count(index.properties.begin(), index.properties.end(), key) == 0)
      continue;
    found.unique = found.unique || index.unique;
    found.indexed = found.indexed || index.has_index();
    found.required = found.required || index.kind == graph::IndexKind::kExistence;
  }
  return found;
}

std::vector<std::string> StringsIn(const Datum& list) {
  std::vector<std::string> strings;
  for (const Datum& item : list.list()) strings.push_back(item.string());
  return strings;
}

// The nodes of one label at which relationships of one type start.
struct Starts {
  uint64_t nodes = 0;
  // Their relationships of that type.
  uint64_t outgoing = 0;
  uint64_t incoming = 0;
  bool several = false;  // one has more than one that is outgoing
  std::set<std::string> end_labels;
};

// Some nodes of each label, and their outgoing relationships.
struct MetaSample {
  std::map<std::string, Shape> nodes;
  std::map<std::string, Shape> relationships;
  std::map<NamePair, Starts> starts;                       // by label and type
  std::map<NamePair, std::set<std::string>> other_labels;  // by label and unique property
};

// A row has the labels of a node, its shape and a count.
void AddSampledNodes(const ProcedureCall& call, const std::string& label, const Table& found,
                     MetaSample& sample) {
  for (const DatumList& row : found.rows) {
    sample.nodes[label].Add(row[1], CountIn(row));
    for (const Datum& entry : row[1].list()) {
      const std::string& key = entry.list()[0].string();
      if (!IndexingOf(call, /*of_nodes=*/true, label, key).unique) continue;
      for (const Datum& other : row[0].list()) {
        if (other.string() != label) sample.other_labels[{label, key}].insert(other.string());
      }
    }
  }
}

constexpr absl::string_view kLinkShapes =
    "MATCH (n)-[r]->(m) RETURN type(r), labels(n), labels(m), graphdb.shape(r), count(*)";
constexpr absl::string_view kDegreesByType =
    "MATCH (n)-[r]-() WITH n, type(r) AS type, count(CASE WHEN startNode(r) = n THEN 1 END) AS "
    "out, "
    "count(CASE WHEN endNode(r) = n THEN 1 END) AS back WHERE out > 0 "
    "RETURN type, sum(out), sum(back), max(out) > 1, count(*)";

txn::AsyncOr<MetaSample> ReadMetaSample(ProcedureCall& call, const SurveyScope& scope) {
  MetaSample sample;
  for (const auto& entry : scope.label_counts) {
    const std::string& label = entry.first;
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const Table nodes,
        co_await QuerySample(call, scope, label, "RETURN labels(n), graphdb.shape(n), count(*)"));
    AddSampledNodes(call, label, nodes, sample);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Table degrees,
                                co_await QuerySample(call, scope, label, kDegreesByType));
    for (const DatumList& row : degrees.rows) {
      if (!scope.types.Allows(row[0])) continue;
      Starts& starts = sample.starts[NamePair(label, row[0].string())];
      starts.nodes = CountIn(row);
      starts.outgoing = static_cast<uint64_t>(row[1].integer());
      starts.incoming = static_cast<uint64_t>(row[2].integer());
      starts.several = row[3].boolean();
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Table links,
                                co_await QuerySample(call, scope, label, kLinkShapes));
    for (const DatumList& row : links.rows) {
      if (!scope.types.Allows(row[0])) continue;
      sample.relationships[row[0].string()].Add(row[3], CountIn(row));
      Starts& starts = sample.starts[NamePair(label, row[0].string())];
      for (const Datum& end : row[2].list()) starts.end_labels.insert(end.string());
    }
  }
  co_return sample;
}

// A row of apoc.meta.data.
struct DataRow {
  std::string owner;
  std::string property;
  bool of_nodes = false;
  std::string type = "RELATIONSHIP";
  Indexing indexing = {};
  Starts starts = {};
  std::set<std::string> other_labels = {};

  DatumList Values() const {
    const uint64_t nodes = std::max<uint64_t>(starts.nodes, 1);
    return {Text(owner),
            Text(property),
            Count(starts.nodes),
            Datum::Boolean(indexing.unique),
            Datum::Boolean(indexing.indexed),
            Datum::Boolean(indexing.required),
            Text(type),
            Datum::Boolean(type == "LIST" || starts.several),
            Datum(),
            Count(starts.outgoing / nodes),
            Count(starts.incoming / nodes),
            Texts(starts.end_labels),
            Texts(other_labels),
            Text(of_nodes ? "node" : "relationship")};
  }
};

absl::Status YieldData(ProcedureCall& call, MetaSample& sample) {
  for (const auto& [key, starts] : sample.starts) {
    DataRow row{key.first, key.second, true};
    row.starts = starts;
    GRAPHDB_RETURN_IF_ERROR(call.Yield(row.Values()));
    std::swap(row.owner, row.property);
    row.of_nodes = false;
    GRAPHDB_RETURN_IF_ERROR(call.Yield(row.Values()));
  }
  for (const bool of_nodes : {true, false}) {
    for (const auto& [owner, shape] : of_nodes ? sample.nodes : sample.relationships) {
      for (const auto& [key, property] : shape.properties) {
        DataRow row{owner, key, of_nodes, *property.apoc_types.begin(),
                    IndexingOf(call, of_nodes, owner, key)};
        if (of_nodes) row.other_labels = sample.other_labels[{owner, key}];
        GRAPHDB_RETURN_IF_ERROR(call.Yield(row.Values()));
      }
    }
  }
  return absl::OkStatus();
}

Task<absl::Status> Data(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const SurveyScope scope, co_await ReadScope(call));
  GRAPHDB_CO_ASSIGN_OR_RETURN(MetaSample sample, co_await ReadMetaSample(call, scope));
  co_return YieldData(call, sample);
}

Datum SchemaProperties(const ProcedureCall& call, bool of_nodes, const std::string& owner,
                       const Shape& shape) {
  DatumMap properties;
  for (const auto& [key, property] : shape.properties) {
    const std::string& type = *property.apoc_types.begin();
    const Indexing indexing = IndexingOf(call, of_nodes, owner, key);
    properties[key] = Datum::Map({{"type", Text(type)},
                                  {of_nodes ? "unique" : "array",
                                   Datum::Boolean(of_nodes ? indexing.unique : type == "LIST")},
                                  {"indexed", Datum::Boolean(indexing.indexed)},
                                  {"existence", Datum::Boolean(indexing.required)}});
  }
  return Datum::Map(std::move(properties));
}

// By label and type. As in APOC, an outgoing type hides the incoming one, and the count of each
// direction is the degree of the start nodes in the other direction.
std::map<std::string, DatumMap> SchemaRelationships(const MetaSample& sample,
                                                    const DatumMap& types) {
  std::map<std::string, DatumMap> all;
  const auto add = [&](const NamePair& key, absl::string_view direction, uint64_t count,
                       const std::set<std::string>& labels) {
    const auto type = types.find(key.second);
    if (type == types.end()) return;
    all[key.first].emplace(key.second,
                           Datum::Map({{"direction", Text(direction)},
                                       {"count", Count(count)},
                                       {"labels", Texts(labels)},
                                       {"properties", type->second.map().at("properties")}}));
  };
  std::map<NamePair, std::set<std::string>> start_labels;  // by the label of the end and the type
  for (const auto& [key, starts] : sample.starts) {
    add(key, "out", starts.incoming, starts.end_labels);
    for (const std::string& end : starts.end_labels)
      start_labels[{end, key.second}].insert(key.first);
  }
  for (const auto& [key, labels] : start_labels)
    add(key, "in", sample.starts.at({*labels.begin(), key.second}).outgoing, labels);
  return all;
}

Datum SchemaOf(const ProcedureCall& call, const SurveyScope& scope, MetaSample& sample,
               const Counts& types) {
  DatumMap schema;
  for (const auto& [type, count] : types) {
    const bool in_scope = scope.labels.allows_all() || sample.relationships.contains(type);
    if (!in_scope || !scope.types.Allows(Text(type))) continue;
    schema[type] = Datum::Map(
        {{"type", Text("relationship")},
         {"count", Count(count)},
         {"properties", SchemaProperties(call, false, type, sample.relationships[type])}});
  }
  std::map<std::string, DatumMap> relationships = SchemaRelationships(sample, schema);
  std::map<std::string, std::set<std::string>> other_labels;
  for (const auto& [key, labels] : sample.other_labels)
    other_labels[key.first].insert(labels.begin(), labels.end());
  for (const auto& [label, shape] : sample.nodes) {
    if (schema.contains(label)) schema[absl::StrCat(label, " (RELATIONSHIP)")] = schema[label];
    schema[label] = Datum::Map({{"type", Text("node")},
                                {"count", Count(scope.label_counts.at(label))},
                                {"labels", Texts(other_labels[label])},
                                {"properties", SchemaProperties(call, true, label, shape)},
                                {"relationships", Datum::Map(std::move(relationships[label]))}});
  }
  return Datum::Map(std::move(schema));
}

Task<absl::Status> Schema(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const SurveyScope scope, co_await ReadScope(call));
  GRAPHDB_CO_ASSIGN_OR_RETURN(MetaSample sample, co_await ReadMetaSample(call, scope));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Counts types, co_await CountByName(call, /*of_nodes=*/false));
  co_return call.Yield({SchemaOf(call, scope, sample, types)});
}

// All relationships of one type.
struct TypeCounts {
  uint64_t all = 0;
  Counts by_start;
  Counts by_end;
  std::set<NamePair> connected;  // the labels of the start and the end
};

// A row has a type, the labels of the start and of the end, and a count.
std::map<std::string, TypeCounts> TypeCountsOf(const SurveyScope& scope, const Table& found) {
  std::map<std::string, TypeCounts> types;
  for (const DatumList& row : found.rows) {
    if (!scope.types.Allows(row[0])) continue;
    TypeCounts& counts = types[row[0].string()];
    counts.all += CountIn(row);
    for (const Datum& start : row[1].list()) {
      if (scope.labels.Allows(start)) counts.by_start[start.string()] += CountIn(row);
      for (const Datum& end : row[2].list()) counts.connected.emplace(start.string(), end.string());
    }
    for (const Datum& end : row[2].list()) {
      if (scope.labels.Allows(end)) counts.by_end[end.string()] += CountIn(row);
    }
  }
  return types;
}

// Unless `exact`, a type connects each label at which it starts with each at which it ends.
absl::Status YieldMetaGraph(ProcedureCall& call, const SurveyScope& scope, const Table& links,
                            bool exact) {
  DatumMap by_label;
  DatumList nodes;
  for (const auto& [label, count] : scope.label_counts) {
    GRAPHDB_ASSIGN_OR_RETURN(
        by_label[label],
        VirtualNode(call.eval(), {label}, {{"name", Text(label)}, {"count", Count(count)}}));
    nodes.push_back(by_label[label]);
  }
  DatumList relationships;
  for (const auto& [type, counts] : TypeCountsOf(scope, links)) {
    for (const auto& [start, out] : counts.by_start) {
      for (const auto& [end, in] : counts.by_end) {
        if (exact && !counts.connected.contains({start, end})) continue;
        const DatumMap properties = {{"type", Text(type)},
                                     {"count", Count(counts.all)},
                                     {"out", Count(out)},
                                     {"in", Count(in)}};
        GRAPHDB_ASSIGN_OR_RETURN(
            relationships.emplace_back(),
            VirtualRelationship(call.eval(), by_label[start], type, properties, by_label[end]));
        GRAPHDB_RETURN_IF_ERROR(call.Hold(relationships.back().MemoryBytes()));
      }
    }
  }
  return call.Yield({Datum::List(std::move(nodes)), Datum::List(std::move(relationships))});
}

template <bool kExact>
Task<absl::Status> MetaGraph(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const SurveyScope scope, co_await ReadScope(call));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table links,
      co_await call.Query("MATCH (a)-[r]->(b) RETURN type(r), labels(a), labels(b), count(*)"));
  co_return YieldMetaGraph(call, scope, links, kExact);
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

// `head` begins with the name of the owners, which are labels or one type. A property is mandatory
// if a constraint requires it.
absl::Status YieldObserved(ProcedureCall& call, bool of_nodes,
                           const std::vector<std::string>& owners, const DatumList& head,
                           const Shape& shape) {
  const int64_t most =
      of_nodes ? -1 : IntegerOrWarn(call, call[0], "maxRels", kObservedRelationships);
  for (DatumList& row : PropertyRows(head, shape)) {
    const Datum key = row[head.size()];
    const auto requires_it = [&](const std::string& owner) {
      return key.is_string() && IndexingOf(call, of_nodes, owner, key.string()).required;
    };
    row.back() = Datum::Boolean(std::any_of(owners.begin(), owners.end(), requires_it));
    const uint64_t seen = key.is_string() ? shape.properties.at(key.string()).elements : 0;
    row.push_back(Count(most < 0 ? seen : std::min(seen, static_cast<uint64_t>(most))));
    row.push_back(Count(shape.elements));
    GRAPHDB_RETURN_IF_ERROR(call.Yield(std::move(row)));
  }
  return absl::OkStatus();
}

// A node is left out if it has relationships and the config allows none of them.
Task<absl::Status> NodeTypeProperties(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const SurveyScope scope, co_await ReadScope(call));
  const std::string clauses = absl::StrCat(
      "WITH n, ",
      scope.types.allows_all()
          ? "[]"
          : "COLLECT { MATCH (n)-[r]-() RETURN DISTINCT type(r) AS type ORDER BY type }",
      " AS types RETURN labels(n), types, graphdb.shape(n), count(*)");
  const auto allowed = [&scope](const Datum& type) { return scope.types.Allows(type); };
  ShapesByOwner shapes;
  for (const auto& entry : scope.label_counts) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Table found,
                                co_await QuerySample(call, scope, entry.first, clauses));
    for (const DatumList& row : found.rows) {
      const DatumList& types = row[1].list();
      if (types.empty() || std::any_of(types.begin(), types.end(), allowed))
        shapes[StringsIn(row[0])].Add(row[2], CountIn(row));
    }
  }
  for (const auto& [labels, shape] : shapes) {
    const DatumList head = {Text(TypeText(labels)), Texts(labels)};
    GRAPHDB_CO_RETURN_IF_ERROR(YieldObserved(call, /*of_nodes=*/true, labels, head, shape));
  }
  co_return absl::OkStatus();
}

// The labels of the config select the start nodes.
Task<absl::Status> RelationshipTypeProperties(ProcedureCall& call) {
  using Names = std::vector<std::string>;
  using Link = std::tuple<std::string, Names, Names>;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const SurveyScope scope, co_await ReadScope(call));
  std::map<Link, Shape> shapes;
  for (const auto& entry : scope.label_counts) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Table found,
                                co_await QuerySample(call, scope, entry.first, kLinkShapes));
    for (const DatumList& row : found.rows) {
      if (!scope.types.Allows(row[0])) continue;
      shapes[Link(row[0].string(), StringsIn(row[1]), StringsIn(row[2]))].Add(row[3], CountIn(row));
    }
  }
  for (const auto& [link, shape] : shapes) {
    const Names type(1, std::get<0>(link));
    const DatumList head = {Text(TypeText(type)), Texts(std::get<1>(link)),
                            Texts(std::get<2>(link))};
    GRAPHDB_CO_RETURN_IF_ERROR(YieldObserved(call, /*of_nodes=*/false, type, head, shape));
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
     "includeRels and excludeRels. The column sample is null.",
     Data},
    {"apoc.meta.graph(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
     "LIST<RELATIONSHIP>)",
     ProcedureMode::kRead,
     "Returns a virtual node for each label and the types that connect them, with counts. It reads "
     "the whole graph. The config may have includeLabels, excludeLabels, includeRels and "
     "excludeRels.",
     MetaGraph<true>, kYieldsVirtual},
    {"apoc.meta.graphSample(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
     "LIST<RELATIONSHIP>)",
     ProcedureMode::kRead,
     "As apoc.meta.graph, but a type connects each label at which it starts with each at which it "
     "ends.",
     MetaGraph<false>, kYieldsVirtual},
    {"apoc.meta.subGraph(config :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
     "LIST<RELATIONSHIP>)",
     ProcedureMode::kRead, "The same as apoc.meta.graph.", MetaGraph<true>, kYieldsVirtual},
    {"apoc.meta.nodeTypeProperties(config = {} :: MAP) :: (nodeType :: STRING, nodeLabels :: "
     "LIST<STRING>, propertyName :: STRING, propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN, "
     "propertyObservations :: INTEGER, totalObservations :: INTEGER)",
     ProcedureMode::kRead,
     "Lists the properties of each combination of labels. A property is mandatory if a constraint "
     "requires it. The config is that of apoc.meta.data; a node is left out if the config allows "
     "none of its relationships.",
     NodeTypeProperties},
    {"apoc.meta.relTypeProperties(config = {} :: MAP) :: (relType :: STRING, sourceNodeLabels :: "
     "LIST<STRING>, targetNodeLabels :: LIST<STRING>, propertyName :: STRING, propertyTypes :: "
     "LIST<STRING>, mandatory :: BOOLEAN, propertyObservations :: INTEGER, totalObservations :: "
     "INTEGER)",
     ProcedureMode::kRead,
     "Lists the properties of each type, for the labels of each start and end. The config is "
     "that of apoc.meta.data, whose labels select the start nodes, and maxRels (100), which limits "
     "propertyObservations.",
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
