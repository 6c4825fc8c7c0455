#include "core/cluster/schema/definitions.h"

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cluster/schema/store.h"
#include "core/graph/codec.h"
#include "core/shard/node_filter.h"

namespace graphdb::cluster::schema {
namespace {

bool IsInForce(const v1::SchemaIndex& index) {
  return !index.definition().unique() || index.phase() == v1::INDEX_ONLINE ||
         index.phase() == v1::INDEX_REBUILDING;
}

bool Replace(const v1::IndexDefinitions& definitions, v1::Schema* next) {
  const v1::Schema before = *next;
  bool changed = before.indexes_size() != definitions.indexes_size();
  next->clear_indexes();
  for (const v1::IndexDefinition& definition : definitions.indexes()) {
    v1::SchemaIndex* const index = next->add_indexes();
    const v1::SchemaIndex* const known = FindIndex(before, definition.name());
    if (known != nullptr && IsInForce(*known) &&
        FromProto(known->definition()) == FromProto(definition)) {
      *index = *known;
      continue;
    }
    changed = true;
    *index->mutable_definition() = definition;
    index->set_phase(v1::INDEX_REBUILDING);
    index->set_created(next->revision());
    if (definition.unique()) next->set_enforced_since(next->revision());
  }
  return changed;
}

}  // namespace

v1::IndexDefinition ToProto(const graph::IndexDefinition& definition) {
  v1::IndexDefinition out;
  out.set_name(definition.name);
  out.set_label(definition.label);
  for (const std::string& name : definition.properties) out.add_properties(name);
  out.set_unique(definition.unique);
  return out;
}

graph::IndexDefinition FromProto(const v1::IndexDefinition& definition) {
  return {definition.name(), definition.label(), shard::NamesOf(definition.properties()),
          definition.unique()};
}

v1::IndexDefinitions ToProto(const std::vector<graph::IndexDefinition>& definitions) {
  v1::IndexDefinitions out;
  for (const graph::IndexDefinition& one : definitions) *out.add_indexes() = ToProto(one);
  return out;
}

std::vector<graph::IndexDefinition> FromProto(const v1::IndexDefinitions& definitions) {
  std::vector<graph::IndexDefinition> out;
  for (const v1::IndexDefinition& one : definitions.indexes()) out.push_back(FromProto(one));
  return out;
}

absl::Status CheckDefinition(const v1::IndexDefinition& definition) {
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateName("index name", definition.name()));
  if (!definition.label().empty()) {
    GRAPHDB_RETURN_IF_ERROR(graph::ValidateName("label", definition.label()));
  }
  if (definition.properties().empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("index `", definition.name(), "` has no property"));
  }
  if (static_cast<size_t>(definition.properties_size()) > graph::kIndexPropertiesMax) {
    return absl::ResourceExhaustedError(absl::StrCat("limit schema.index_properties_max (",
                                                     graph::kIndexPropertiesMax, ") is exceeded"));
  }
  std::set<absl::string_view> seen;
  for (const std::string& name : definition.properties()) {
    GRAPHDB_RETURN_IF_ERROR(graph::ValidateName("property key", name));
    if (seen.insert(name).second) continue;
    return absl::InvalidArgumentError(absl::StrCat("property `", name, "` is listed twice"));
  }
  return absl::OkStatus();
}

absl::Status CheckDefinitions(const v1::IndexDefinitions& definitions) {
  if (static_cast<size_t>(definitions.indexes_size()) > graph::kIndexesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.indexes_max (", graph::kIndexesMax, ") is exceeded"));
  }
  absl::string_view last;
  for (const v1::IndexDefinition& definition : definitions.indexes()) {
    GRAPHDB_RETURN_IF_ERROR(CheckDefinition(definition));
    if (definition.name() <= std::exchange(last, definition.name())) {
      return absl::InvalidArgumentError(absl::StrCat(
          "index `", definition.name(), "` is listed twice, or the names are not sorted"));
    }
  }
  return absl::OkStatus();
}

v1::IndexDefinitions InForce(const v1::Schema& schema) {
  v1::IndexDefinitions out;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (IsInForce(index)) *out.add_indexes() = index.definition();
  }
  return out;
}

Task<absl::Status> Adopt(const admin::Context& context, v1::IndexDefinitions definitions) {
  GRAPHDB_CO_RETURN_IF_ERROR(CheckDefinitions(definitions));
  const Edit replace = [&](v1::Schema* next) { return Replace(definitions, next); };
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::Schema schema, co_await Update(context, replace));
  if (schema.revision() == 0) co_return absl::OkStatus();
  co_return (co_await Publish(context, std::move(schema))).status();
}

}  // namespace graphdb::cluster::schema
