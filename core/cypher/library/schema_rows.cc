#include "core/cypher/library/schema_rows.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cypher/library/index_options.h"
#include "core/cypher/parser/lexer.h"
#include "core/graph/property_type.h"

namespace graphdb::cypher {
namespace {

std::string PropertyTypeOf(const graph::IndexDefinition& index) {
  return absl::StrJoin(graph::TypeNames(index.types), " | ");
}

std::string QuotedAll(const std::vector<std::string>& names, absl::string_view before,
                      absl::string_view between) {
  return absl::StrJoin(names, between, [before](std::string* out, const std::string& name) {
    absl::StrAppend(out, before, QuoteIdentifier(name));
  });
}

std::string RequirementOf(const graph::IndexDefinition& index) {
  if (index.kind == graph::IndexKind::kExistence) return "NOT NULL";
  if (index.kind == graph::IndexKind::kType) return ":: " + PropertyTypeOf(index);
  if (index.kind != graph::IndexKind::kKey) return "UNIQUE";
  return index.relationships ? "RELATIONSHIP KEY" : "NODE KEY";
}

// The strings among the settings need no escapes.
std::string OptionsClauseOf(const graph::IndexDefinition& index) {
  std::vector<std::string> entries;
  for (const auto& [key, value] : SettingsOf(index)) {
    if (value.is_string()) entries.push_back(absl::StrCat("`", key, "`: '", value.string(), "'"));
    if (value.is_integer()) entries.push_back(absl::StrCat("`", key, "`: ", value.integer()));
  }
  if (entries.empty()) return "";
  return absl::StrCat(" OPTIONS {indexConfig: {", absl::StrJoin(entries, ", "), "}}");
}

Datum CreateStatementOf(const graph::IndexDefinition& index) {
  if (index.properties.empty()) {
    // A new database has the index of labels already, and the statement must succeed there too.
    return Datum::String(absl::StrCat("CREATE LOOKUP INDEX ", QuoteIdentifier(index.name),
                                      index.relationships
                                          ? " FOR ()-[r]-() ON EACH type(r)"
                                          : " IF NOT EXISTS FOR (n) ON EACH labels(n)"));
  }
  const std::string labels = index.label.empty() ? "" : ":" + QuotedAll(index.labels(), "", "|");
  const std::string subject =
      absl::StrCat(QuoteIdentifier(index.name), index.relationships ? " FOR ()-[r" : " FOR (n",
                   labels, index.relationships ? "]-()" : ")");
  const absl::string_view owner = index.relationships ? "r." : "n.";
  std::vector<std::string> indexed = index.properties;
  std::string filtered;
  if (index.kind == graph::IndexKind::kVector && indexed.size() > 1) {
    const std::vector<std::string> others(indexed.begin() + 1, indexed.end());
    filtered = absl::StrCat(" WITH [", QuotedAll(others, owner, ", "), "]");
    indexed.resize(1);
  }
  const std::string properties = QuotedAll(indexed, owner, ", ");
  if (index.is_constraint()) {
    return Datum::String(absl::StrCat("CREATE CONSTRAINT ", subject, " REQUIRE (", properties,
                                      ") IS ", RequirementOf(index)));
  }
  const bool listed = index.kind == graph::IndexKind::kFullText;
  return Datum::String(absl::StrCat("CREATE ", IndexTypeOf(index), " INDEX ", subject,
                                    listed ? " ON EACH [" : " ON (", properties, listed ? "]" : ")",
                                    filtered, OptionsClauseOf(index)));
}

Datum NamesOrNull(const std::vector<std::string>& names) {
  DatumList items;
  for (const std::string& name : names) {
    if (!name.empty()) items.push_back(Datum::String(name));
  }
  return items.empty() ? Datum() : Datum::List(std::move(items));
}

DatumMap CommonColumns(const IndexInfo& info) {
  const graph::IndexDefinition& index = info.definition;
  return {{"id", Datum::Integer(static_cast<int64_t>(info.id))},
          {"name", Datum::String(index.name)},
          {"entityType", Datum::String(index.relationships ? "RELATIONSHIP" : "NODE")},
          {"labelsOrTypes", NamesOrNull(index.labels())},
          {"properties", NamesOrNull(index.properties)},
          {"createStatement", CreateStatementOf(index)},
          {"options", OptionsOf(index)}};
}

}  // namespace

std::string IndexTypeOf(const graph::IndexDefinition& index) {
  constexpr const char* kTypes[] = {"RANGE", "TEXT", "POINT", "FULLTEXT", "VECTOR"};
  if (index.properties.empty()) return "LOOKUP";
  return kTypes[index.kind < graph::IndexKind::kKey ? static_cast<size_t>(index.kind) : 0];
}

std::string ConstraintTypeOf(const graph::IndexDefinition& constraint) {
  const std::string entity = constraint.relationships ? "RELATIONSHIP_" : "NODE_";
  if (constraint.kind == graph::IndexKind::kKey) return entity + "KEY";
  if (constraint.kind == graph::IndexKind::kExistence) return entity + "PROPERTY_EXISTENCE";
  if (constraint.kind == graph::IndexKind::kType) return entity + "PROPERTY_TYPE";
  return constraint.relationships ? entity + "UNIQUENESS" : "UNIQUENESS";
}

DatumMap IndexRow(const IndexInfo& info) {
  const graph::IndexDefinition& index = info.definition;
  DatumMap row = CommonColumns(info);
  row["state"] = Datum::String(info.online ? "ONLINE" : "POPULATING");
  row["populationPercent"] = Datum::Float(info.populated_percent);
  row["type"] = Datum::String(IndexTypeOf(index));
  row["indexProvider"] = Datum::String(std::string(ProviderOf(index)));
  row["failureMessage"] = Datum::String("");
  if (index.unique) row["owningConstraint"] = Datum::String(index.name);
  return row;
}

DatumMap ConstraintRow(const IndexInfo& info) {
  constexpr const char* kKeyStates[] = {"ONLINE", "POPULATING", "UNAVAILABLE"};
  const graph::IndexDefinition& index = info.definition;
  DatumMap row = CommonColumns(info);
  row["type"] = Datum::String(ConstraintTypeOf(index));
  if (index.has_index()) row["ownedIndex"] = Datum::String(index.name);
  if (index.types != 0) row["propertyType"] = Datum::String(PropertyTypeOf(index));
  if (index.unique && !index.relationships) {
    row["keyState"] = Datum::String(kKeyStates[static_cast<size_t>(info.keys)]);
  }
  return row;
}

}  // namespace graphdb::cypher
