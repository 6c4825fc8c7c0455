// apoc.schema: indexes and constraints.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/schema_rows.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

using graph::IndexDefinition;

txn::AsyncOr<std::vector<IndexInfo>> IndexesOf(ProcedureCall& call) {
  if (call.options().schema == nullptr)
    co_return NotSupported(kNoOffset, "this procedure in this context");
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<IndexInfo> indexes,
                              co_await call.options().schema->List());
  std::erase_if(indexes,
                [](const IndexInfo& index) { return index.definition.properties.empty(); });
  co_return indexes;
}

std::vector<std::string> SortedLabels(const IndexDefinition& index) {
  std::vector<std::string> labels = index.labels();
  std::sort(labels.begin(), labels.end());
  return labels;
}

bool HasLabelIn(const IndexDefinition& index, const ValueSet& names) {
  const std::vector<std::string> labels = index.labels();
  return std::any_of(labels.begin(), labels.end(),
                     [&names](const std::string& label) { return names.Contains(Text(label)); });
}

std::string NameOf(const IndexDefinition& index) {
  return absl::StrCat(":", absl::StrJoin(SortedLabels(index), ","), "(",
                      absl::StrJoin(index.properties, ","), ")");
}

// From the columns of apoc.schema.nodes to those of apoc.schema.relationships.
DatumList Reordered(const DatumList& row) { return {row[0], row[4], row[2], row[3], row[1]}; }

template <bool kOfRelationships>
Task<absl::Status> ListSchema(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<IndexInfo> indexes, co_await IndexesOf(call));
  const Config config(call.name(), call[0]);
  const ValueSet included(ItemsOf(config.Get(kOfRelationships ? "relationships" : "labels")));
  const ValueSet excluded(
      ItemsOf(config.Get(kOfRelationships ? "excludeRelationships" : "excludeLabels")));
  for (const IndexInfo& info : indexes) {
    const IndexDefinition& index = info.definition;
    const Datum label = Text(index.label);
    if (index.relationships != kOfRelationships) continue;
    if (HasLabelIn(index, excluded) || (included.size() > 0 && !HasLabelIn(index, included)))
      continue;
    DatumList row = {Text(NameOf(index)),
                     index.more_labels.empty() ? label : Texts(SortedLabels(index)),
                     Texts(index.properties),
                     Text(info.online ? "ONLINE" : "POPULATING"),
                     Text(IndexTypeOf(index)),
                     Text("NO FAILURE"),
                     Datum::Float(info.populated_percent),
                     Datum(),
                     Datum(),
                     Text(index.name)};
    if (kOfRelationships) row = Reordered(row);
    if (index.has_index()) GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(row));
    if (!index.is_constraint()) continue;
    row[kOfRelationships ? 1 : 4] = Text(ConstraintTypeOf(index));
    row[3] = Text("");  // a constraint has no status and no progress
    if (!kOfRelationships) row[6] = Datum::Float(0);
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(std::move(row)));
  }
  co_return absl::OkStatus();
}

// `wanted` has a list for each label, of properties and of lists of properties.
absl::Status AddDefinitions(const Datum& wanted, bool unique, std::vector<IndexDefinition>& all) {
  if (wanted.is_null()) return absl::OkStatus();
  for (const auto& [label, keys] : wanted.map()) {
    for (const Datum& one : ItemsOf(keys)) {
      GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> properties, DynamicNames(one));
      all.push_back({"", label, std::move(properties), unique});
      if (all.size() > graph::kIndexesMax)
        return InvalidArgument("apoc.schema.assert",
                               "there are more indexes than schema.indexes_max");
    }
  }
  return absl::OkStatus();
}

DatumList AssertRow(const IndexDefinition& index, absl::string_view action) {
  return {Text(index.label), index.properties.size() == 1 ? Text(index.properties[0]) : Datum(),
          Texts(index.properties), Datum::Boolean(index.unique), Text(action)};
}

// APOC would drop it, unless it is a vector index or has several labels.
void WarnOfKeptDefinition(const ProcedureCall& call, const IndexDefinition& index) {
  if (index.kind == graph::IndexKind::kVector || !index.more_labels.empty()) return;
  call.Warn({"SchemaNotDropped", "An index or constraint was not dropped",
             absl::StrCat(call.name(), " has kept ", QuoteIdentifier(index.name),
                          ", because dropExisting applies only to range indexes and uniqueness "
                          "constraints on nodes; use DROP INDEX or DROP CONSTRAINT")});
}

Task<absl::Status> Assert(ProcedureCall& call) {
  std::vector<IndexDefinition> wanted;
  GRAPHDB_CO_RETURN_IF_ERROR(AddDefinitions(call[1], true, wanted));
  GRAPHDB_CO_RETURN_IF_ERROR(AddDefinitions(call[0], false, wanted));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<IndexInfo> existing, co_await IndexesOf(call));
  SchemaCommands& schema = *call.options().schema;
  for (const IndexInfo& info : existing) {
    if (!info.definition.is_basic()) {
      if (call[2].boolean()) WarnOfKeptDefinition(call, info.definition);
      continue;
    }
    IndexDefinition unnamed = info.definition;
    unnamed.name.clear();
    const bool kept = std::erase(wanted, unnamed) > 0 || !call[2].boolean();
    if (!kept) {
      schema.NameNextChange("drop " + info.definition.name);
      GRAPHDB_CO_RETURN_IF_ERROR(
          (co_await schema.Drop(info.definition.name, unnamed.unique, /*if_exists=*/true))
              .status());
    }
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(AssertRow(unnamed, kept ? "KEPT" : "DROPPED")));
  }
  for (const IndexDefinition& index : wanted) {
    schema.NameNextChange(absl::StrCat(index.unique ? "constrain " : "index ", NameOf(index)));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool created,
                                co_await schema.Create(index, /*if_not_exists=*/true));
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(AssertRow(index, created ? "CREATED" : "KEPT")));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> DistinctValues(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::string> label, DynamicNames(call[0]));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      ProcedureCall::Table found,
      co_await call.Query(
          absl::StrCat("MATCH (n:", QuoteIdentifier(label[0]),
                       ") WITH DISTINCT n[$0] AS value ORDER BY value RETURN collect(value)"),
          call[1]));
  co_return call.Yield(std::move(found.rows[0]));
}

constexpr BuiltinProcedure kApocSchemaProcedures[] = {
    {"apoc.schema.assert(indexes :: MAP | NULL, constraints :: MAP | NULL, dropExisting = true :: "
     "BOOLEAN) :: (label :: ANY, key :: STRING, keys :: LIST<STRING>, unique :: BOOLEAN, action :: "
     "STRING)",
     ProcedureMode::kSchema,
     "Creates the indexes and uniqueness constraints that the maps list by label, and by default "
     "drops the other range indexes and uniqueness constraints on nodes. Each change takes effect "
     "by itself.",
     Assert, kAsksServer},
    {"apoc.schema.nodes(config = {} :: MAP) :: (name :: STRING, label :: ANY, properties :: "
     "LIST<STRING>, status :: STRING, type :: STRING, failure :: STRING, populationProgress :: "
     "FLOAT, size :: INTEGER, valuesSelectivity :: FLOAT, userDescription :: STRING)",
     ProcedureMode::kRead,
     "Lists the indexes and constraints on nodes. The config may have labels and excludeLabels. "
     "The size and the selectivity are null.",
     ListSchema<false>, kAsksServer},
    {"apoc.schema.relationships(config = {} :: MAP) :: (name :: STRING, type :: STRING, properties "
     ":: LIST<STRING>, status :: STRING, relationshipType :: ANY)",
     ProcedureMode::kRead,
     "Lists the indexes and constraints on relationships. The config may have relationships and "
     "excludeRelationships.",
     ListSchema<true>, kAsksServer},
    {"apoc.schema.properties.distinct(label :: STRING, key :: STRING) :: (value :: LIST<ANY>)",
     ProcedureMode::kRead, "The distinct values of a property.", DistinctValues, kRepeatable},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocSchemaProcedures() { return library::kApocSchemaProcedures; }

}  // namespace graphdb::cypher
