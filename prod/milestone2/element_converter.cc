#include "prod/milestone2/element_converter.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "prod/milestone2/messages.h"
#include "prod/milestone2/values.h"

namespace graphdb::milestone2 {
namespace {

constexpr size_t kExamplesMax = 10;
constexpr char kReplacementType[] = "UNTYPED";

}  // namespace

void ElementConverter::Problem::Add(const SourceElement& element, absl::string_view detail) {
  if (++count > kExamplesMax) return;
  examples.push_back(absl::StrCat(NameOf(element.kind, element.id), " ", detail));
}

std::string ElementConverter::Problem::Describe(absl::string_view title,
                                                absl::string_view remedy) const {
  if (count == 0) return "";
  std::string out = absl::StrCat("\n", title, ": ", count);
  for (const std::string& example : examples) absl::StrAppend(&out, "\n  ", example);
  if (count > examples.size()) absl::StrAppend(&out, "\n  and ", count - examples.size(), " more");
  return absl::StrCat(out, "\n  Use ", remedy, ".");
}

bool ElementConverter::AcceptName(const SourceElement& element, absl::string_view what,
                                  absl::string_view name, Change otherwise) {
  // The JSON parser has already required UTF-8.
  if (!name.empty() && name.size() <= graph::kNameBytesMax) return true;
  report_.Count(otherwise);
  invalid_names_.Add(element, name.empty() ? absl::StrCat("has an empty ", what)
                                           : absl::StrCat("has a ", what, " of ", name.size(),
                                                          " bytes, ", Quote(name)));
  return false;
}

void ElementConverter::NoteTenant(const SourceElement& element) {
  const std::string tenant = element.tenant.empty() ? kDefaultTenant : element.tenant;
  if (tenant != kDefaultTenant) report_.Count(Change::kTenantDropped);
  if (seen_tenants_.insert(tenant).second) tenants_.Add(element, "belongs to " + Quote(tenant));
}

absl::StatusOr<graph::PropertyMap> ElementConverter::ConvertProperties(
    const SourceElement& source) {
  graph::PropertyMap properties;
  for (const auto& [key, stored] : source.properties) {
    if (!AcceptName(source, "property key", key, Change::kInvalidKeyDropped)) continue;
    absl::StatusOr<graph::Value> value = ConvertValue(stored, &report_);
    if (!value.ok()) {
      return At(absl::StrCat(NameOf(source.kind, source.id), ": property ", Quote(key)),
                value.status());
    }
    if (!value->is_null()) properties.emplace(key, *std::move(value));
  }
  const auto add = [&](absl::string_view name, graph::Value value, Change change) {
    std::string key = absl::StrCat(options_.property_prefix, name);
    // Also where there is no time to add: the property would be taken for one.
    if (properties.contains(key)) taken_names_.Add(source, "has the property " + Quote(key));
    if (value.is_integer() && value.integer() == 0) return;
    properties.emplace(std::move(key), std::move(value));
    report_.Count(change);
  };
  add("created_at", graph::Value::Integer(source.created_at), Change::kCreatedAtToProperty);
  if (source.kind == Kind::kNode) {
    add("updated_at", graph::Value::Integer(source.updated_at), Change::kUpdatedAtToProperty);
  } else {
    add("weight", graph::Value::Float(source.weight), Change::kWeightToProperty);
  }
  return properties;
}

absl::StatusOr<graph::Node> ElementConverter::ConvertNode(const SourceElement& source) {
  NoteTenant(source);
  graph::Node node;
  node.id = ElementId(source.id);
  for (const std::string& label : source.labels) {
    if (AcceptName(source, "label", label, Change::kInvalidLabelDropped)) {
      node.labels.push_back(label);
    }
  }
  if (!std::is_sorted(node.labels.begin(), node.labels.end())) {
    std::sort(node.labels.begin(), node.labels.end());
    report_.Count(Change::kLabelsSorted);
  }
  const auto end = std::unique(node.labels.begin(), node.labels.end());
  for (auto label = end; label != node.labels.end(); ++label) {
    report_.Count(Change::kRepeatedLabelDropped);
  }
  node.labels.erase(end, node.labels.end());
  GRAPHDB_ASSIGN_OR_RETURN(node.properties, ConvertProperties(source));
  ++report_.nodes;
  return node;
}

absl::StatusOr<graph::Relationship> ElementConverter::ConvertEdge(const SourceElement& source) {
  NoteTenant(source);
  graph::Relationship edge;
  edge.id = RelationshipId(source.id);
  edge.start = ElementId(source.from);
  edge.end = ElementId(source.to);
  const bool typed = AcceptName(source, "type", source.type, Change::kTypeReplaced);
  edge.type = typed ? source.type : kReplacementType;
  GRAPHDB_ASSIGN_OR_RETURN(edge.properties, ConvertProperties(source));
  ++report_.edges;
  return edge;
}

void ElementConverter::DropDanglingEdge(const SourceElement& edge, uint64_t missing_node) {
  report_.Count(Change::kDanglingEdgeDropped);
  dangling_edges_.Add(edge, absl::StrCat("refers to node ", missing_node, ", which is missing"));
}

absl::Status ElementConverter::Finish() {
  report_.tenants = tenants_.count;
  report_.property_prefix = options_.property_prefix;
  std::string problems;
  if (!options_.drop_dangling_edges) {
    problems += dangling_edges_.Describe("Edges with a missing start or end node",
                                         absl::StrCat(kDropDanglingEdgesFlag, " to drop them"));
  }
  if (!options_.drop_invalid_names) {
    problems += invalid_names_.Describe(
        absl::StrCat("Names that are empty or longer than ", graph::kNameBytesMax, " bytes"),
        absl::StrCat(kDropInvalidNamesFlag, " to drop such labels and properties and to give ",
                     "such edges the type ", kReplacementType));
  }
  if (!options_.merge_tenants && tenants_.count > 1) {
    problems += tenants_.Describe("Tenants, which GraphDB does not keep apart",
                                  absl::StrCat(kMergeTenantsFlag, " to put all into one graph"));
  }
  problems +=
      taken_names_.Describe("Properties whose names are needed for weights and times",
                            absl::StrCat(kPropertyPrefixFlag, " to choose a prefix other than ",
                                         Quote(options_.property_prefix)));
  if (problems.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the data cannot be restored unchanged" + problems);
}

absl::Status CheckPropertyPrefix(const std::string& prefix) {
  return At(kPropertyPrefixFlag, graph::ValidateName("property key", prefix + "created_at"));
}

}  // namespace graphdb::milestone2
