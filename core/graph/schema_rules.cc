#include "core/graph/schema_rules.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::graph {

absl::Status ValidateDefinition(const IndexDefinition& definition) {
  GRAPHDB_RETURN_IF_ERROR(ValidateName("index name", definition.name));
  if (!definition.label.empty()) GRAPHDB_RETURN_IF_ERROR(ValidateName("label", definition.label));
  if (definition.properties.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("index `", definition.name, "` has no property"));
  }
  if (definition.properties.size() > kIndexPropertiesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.index_properties_max (", kIndexPropertiesMax, ") is exceeded"));
  }
  std::set<absl::string_view> seen;
  for (const std::string& name : definition.properties) {
    GRAPHDB_RETURN_IF_ERROR(ValidateName("property key", name));
    if (seen.insert(name).second) continue;
    return absl::InvalidArgumentError(absl::StrCat("property `", name, "` is listed twice"));
  }
  return absl::OkStatus();
}

absl::Status ValidateDefinitions(const std::vector<IndexDefinition>& definitions) {
  if (definitions.size() > kIndexesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.indexes_max (", kIndexesMax, ") is exceeded"));
  }
  absl::string_view last;
  for (const IndexDefinition& definition : definitions) {
    GRAPHDB_RETURN_IF_ERROR(ValidateDefinition(definition));
    if (definition.name == kLabelIndexName) {
      return absl::InvalidArgumentError("the name `labels` belongs to the label index");
    }
    if (definition.name <= std::exchange(last, definition.name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "index `", definition.name, "` is listed twice, or the names are not sorted"));
    }
  }
  return absl::OkStatus();
}

std::string Describe(const IndexDefinition& definition) {
  return absl::StrCat(definition.unique ? "constraint `" : "index `", definition.name, "` on (",
                      definition.label.empty() ? "" : absl::StrCat(":", definition.label, " "), "{",
                      absl::StrJoin(definition.properties, ", "), "})");
}

std::vector<IndexDefinition> Without(const std::vector<IndexDefinition>& these,
                                     const std::vector<IndexDefinition>& others) {
  std::vector<IndexDefinition> rest;
  for (const IndexDefinition& one : these) {
    if (std::find(others.begin(), others.end(), one) == others.end()) rest.push_back(one);
  }
  return rest;
}

}  // namespace graphdb::graph
