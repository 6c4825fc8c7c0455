#include "prod/milestone2/index_definitions.h"

#include <utility>

#include "core/graph/schema_rules.h"
#include "prod/milestone2/json_fields.h"
#include "prod/milestone2/messages.h"
#include "prod/milestone2/values.h"

namespace graphdb::milestone2 {
namespace {

std::pair<std::string, std::string> VectorIndexKey(const nlohmann::json& definition) {
  JsonFields fields(definition);
  const std::string tenant = fields.Text("TenantID");
  return {tenant.empty() ? kDefaultTenant : tenant, fields.Text("PropertyName")};
}

}  // namespace

void DefinePropertyIndex(const nlohmann::json& definition, Report* report) {
  const std::string key = JsonFields(definition).Text("PropertyKey");
  std::string text = absl::StrCat("property index on ", Quote(key));
  // The snapshot and the log use different names for the tag.
  for (const char* name : {"IndexType", "ValueType"}) {
    JsonFields fields(definition);
    const uint64_t tag = fields.Unsigned(name);
    if (fields.status().ok()) absl::StrAppend(&text, " (", TagName(tag), ")");
  }
  report->property_indexes[key] = text;
}

void DropPropertyIndex(const nlohmann::json& definition, Report* report) {
  report->property_indexes.erase(JsonFields(definition).Text("PropertyKey"));
}

void DefineVectorIndex(const nlohmann::json& definition, Report* report) {
  JsonFields fields(definition);
  const auto key = VectorIndexKey(definition);
  report->vector_indexes[key] = absl::StrCat(
      "vector index on ", Quote(key.second), " (", fields.Unsigned("Dimensions"),
      " dimensions, metric ", Quote(fields.Text("Metric")), ", tenant ", Quote(key.first), ")");
}

void DropVectorIndex(const nlohmann::json& definition, Report* report) {
  report->vector_indexes.erase(VectorIndexKey(definition));
}

void CarryPropertyIndexes(Report* report) {
  for (auto& [key, text] : std::exchange(report->property_indexes, {})) {
    graph::IndexDefinition index{"milestone2_" + key, "", {key}, false};
    if (!graph::ValidateDefinition(index).ok()) {
      report->property_indexes[key] = text + ": the key is empty or too long";
    } else if (report->indexes.size() == graph::kIndexesMax) {
      report->property_indexes[key] = text + ": limit schema.indexes_max is reached";
    } else {
      report->indexes.push_back(std::move(index));
    }
  }
}

}  // namespace graphdb::milestone2
