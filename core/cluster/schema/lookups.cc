#include "core/cluster/schema/lookups.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/schema/refusals.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cluster::schema {
namespace {

v1::LookupIndexes LookupNames(const v1::Schema& schema) {
  v1::LookupIndexes names = schema.lookups();
  if (!schema.has_lookups()) names.set_labels(graph::kLabelIndexName);
  return names;
}

void SetLookupName(bool relationships, const std::string& name, v1::Schema* schema) {
  v1::LookupIndexes names = LookupNames(*schema);
  *(relationships ? names.mutable_types() : names.mutable_labels()) = name;
  *schema->mutable_lookups() = names;
}

}  // namespace

std::vector<graph::IndexDefinition> LookupsOf(const v1::Schema& schema) {
  const v1::LookupIndexes names = LookupNames(schema);
  std::vector<graph::IndexDefinition> all;
  for (const bool relationships : {false, true}) {
    graph::IndexDefinition lookup;
    lookup.name = relationships ? names.types() : names.labels();
    lookup.relationships = relationships;
    if (!lookup.name.empty()) all.push_back(lookup);
  }
  return all;
}

std::optional<graph::IndexDefinition> FindLookup(const v1::Schema& schema, absl::string_view name) {
  for (const graph::IndexDefinition& lookup : LookupsOf(schema)) {
    if (lookup.name == name) return lookup;
  }
  return std::nullopt;
}

absl::StatusOr<bool> AddLookup(const graph::IndexDefinition& wanted, bool if_not_exists,
                               v1::Schema* schema) {
  // A new database of Neo4j has both, so a script that makes sure of them changes nothing there.
  if (if_not_exists && !schema->has_lookups()) return false;
  std::optional<graph::IndexDefinition> rival = FindLookup(*schema, wanted.name);
  if (const v1::SchemaIndex* const named = FindIndex(*schema, wanted.name)) {
    rival = FromProto(named->definition());
  }
  for (const graph::IndexDefinition& lookup : LookupsOf(*schema)) {
    if (lookup.relationships != wanted.relationships) continue;
    if (if_not_exists) return false;
    return LookupExistsError(lookup);
  }
  if (rival.has_value()) {
    if (if_not_exists) return false;
    return ExistsError(*rival, wanted);
  }
  if (wanted.relationships && wanted.name == graph::kLabelIndexName) return ReservedNameError();
  SetLookupName(wanted.relationships, wanted.name, schema);
  return true;
}

bool RemoveLookup(absl::string_view name, v1::Schema* schema) {
  const std::optional<graph::IndexDefinition> lookup = FindLookup(*schema, name);
  if (lookup.has_value()) SetLookupName(lookup->relationships, "", schema);
  return lookup.has_value();
}

}  // namespace graphdb::cluster::schema
