// The labels, keys and properties of elements as values (functions.h).
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/value/error.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

// `room` receives a node that is read from the image.
absl::StatusOr<const graph::Node*> WholeNode(EvalContext& context, const NodeRef& node,
                                             graph::Node* room) {
  if (node->deleted) return room;
  if (node->fetched) return &node->node;
  const std::optional<uint32_t> number = NumberInImage(context, *node);
  if (!number.has_value() || !context.image->node_properties.complete()) {
    return NeedsFetch(context, node);
  }
  *room = context.image->NodeAt(*number);
  return room;
}

absl::StatusOr<const graph::PropertyMap*> PropertiesOf(EvalContext& context, const Datum& element,
                                                       graph::Node* room) {
  if (element.is_node()) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node* node, WholeNode(context, element.node(), room));
    return &node->properties;
  }
  if (element.relationship()->deleted) return DeletedError("relationship");
  return &element.relationship()->relationship.properties;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
absl::Status AppendNames(const Datum& value, std::vector<std::string>& names) {
  if (value.is_list()) {
    for (const Datum& item : value.list()) GRAPHDB_RETURN_IF_ERROR(AppendNames(item, names));
    return absl::OkStatus();
  }
  if (!value.is_string() || value.string().empty()) {
    return RuntimeError(
        "TypeError", "InvalidArgumentType",
        absl::StrCat("a label, type or key must be a string that is not empty, but is ",
                     value.is_string() ? "''" : WithArticle(value.kind())));
  }
  names.push_back(value.string());
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Datum> LabelsOf(EvalContext& context, const Datum& value) {
  if (!value.is_node()) return BadArgument("labels()", value);
  const NodeRef& node = value.node();
  const std::optional<uint32_t> number = NumberInImage(context, *node);
  if (node->deleted) return DeletedError("node");
  if (!node->fetched && !number.has_value()) return NeedsFetch(context, node);
  const std::vector<std::string>& names =
      node->fetched ? node->node.labels
                    : context.image->nodes.set(context.image->nodes.SetOf(*number)).labels;
  DatumList labels;
  for (const std::string& label : names) labels.push_back(Datum::String(label));
  return Datum::List(std::move(labels));
}

absl::StatusOr<Datum> AllProperties(EvalContext& context, const Datum& value) {
  if (value.is_map()) return value;
  if (!value.is_node() && !value.is_relationship()) {
    return BadArgument("properties()", value);
  }
  graph::Node room;
  GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap* properties,
                           PropertiesOf(context, value, &room));
  DatumMap map;
  for (const auto& [key, item] : *properties) {
    GRAPHDB_ASSIGN_OR_RETURN(map[key], CopyOf(context, item));
  }
  return Datum::Map(std::move(map));
}

absl::StatusOr<Datum> AllKeys(EvalContext& context, const Datum& value) {
  DatumList keys;
  if (value.is_map()) {
    for (const auto& [key, item] : value.map()) keys.push_back(Datum::String(key));
  } else if (value.is_node() || value.is_relationship()) {
    graph::Node room;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap* properties,
                             PropertiesOf(context, value, &room));
    for (const auto& [key, item] : *properties) keys.push_back(Datum::String(key));
  } else {
    return BadArgument("keys()", value);
  }
  Datum list = Datum::List(std::move(keys));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, list.MemoryBytes()));
  return list;
}

Datum EndOf(EvalContext& context, const RelationshipRecord& record, bool start) {
  if (record.virtual_ends != nullptr) {
    const NodeRef& end = start ? record.virtual_ends->first : record.virtual_ends->second;
    if (end->is_virtual) return Datum::Node(end);
  }
  const ElementId id = start ? record.relationship.start : record.relationship.end;
  return Datum::Node(context.unfetched(context.owner, id));
}

absl::StatusOr<std::vector<std::string>> DynamicNames(const Datum& value) {
  std::vector<std::string> names;
  GRAPHDB_RETURN_IF_ERROR(AppendNames(value, names));
  return names;
}

}  // namespace graphdb::cypher
