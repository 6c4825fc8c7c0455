#include "prod/cli/commands/index_report.h"

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/graph/property_type.h"
#include "core/graph/schema_rules.h"
#include "nlohmann/json.hpp"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

}  // namespace

std::string IndexLines(const std::vector<graph::IndexDefinition>& definitions,
                       absl::string_view before, absl::string_view after) {
  std::string lines;
  for (const graph::IndexDefinition& one : definitions) {
    absl::StrAppend(&lines, before, EscapeControl(graph::Describe(one)), after, "\n");
  }
  return lines;
}

Json IndexesJson(const std::vector<graph::IndexDefinition>& definitions) {
  Json list = Json::array();
  for (const graph::IndexDefinition& one : definitions) {
    list.push_back({{"name", one.name},
                    {"kind", std::string(graph::KindName(one))},
                    {"label", one.label.empty() ? Json() : Json(one.label)},
                    {"properties", one.properties}});
    Json& entry = list.back();
    if (one.relationships) entry["entity"] = "relationship";
    if (!one.more_labels.empty()) entry["more_labels"] = one.more_labels;
    if (!one.analyzer.empty()) entry["analyzer"] = one.analyzer;
    if (one.analyzer_version > 1) entry["analyzer_version"] = one.analyzer_version;
    if (one.dimensions != 0) entry["dimensions"] = one.dimensions;
    if (one.euclidean) entry["similarity"] = "euclidean";
    if (one.types != 0) entry["types"] = graph::TypeNames(one.types);
  }
  return list;
}

}  // namespace graphdb::cli
