#include "core/cypher/api/datum_proto.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/error.h"
#include "core/graph/proto_convert.h"

namespace graphdb::cypher {
namespace {

void PropertiesToProto(const graph::PropertyMap& properties, v1::MapValue* out) {
  for (const auto& [key, value] : properties) {
    v1::MapEntry* entry = out->add_entries();
    entry->set_key(key);
    ToProto(FromGraphValue(value), entry->mutable_value());
  }
}

void NodeToProto(const graph::Node& node, v1::NodeValue* out) {
  out->set_id(node.id.value());
  for (const std::string& label : node.labels) out->add_labels(label);
  PropertiesToProto(node.properties, out->mutable_properties());
}

void RelationshipToProto(const graph::Relationship& relationship, v1::RelationshipValue* out) {
  out->set_id(relationship.id.value());
  out->set_type(relationship.type);
  out->set_start(relationship.start.value());
  out->set_end(relationship.end.value());
  PropertiesToProto(relationship.properties, out->mutable_properties());
}

absl::Status ParameterTooDeep() {
  return LimitError("nesting_depth_max", "a parameter is nested deeper than nesting_depth_max");
}

absl::Status Convert(const v1::Value& value, uint32_t depth_left, Datum* out);

// `depth_left` is that of the items.
absl::Status ConvertList(const v1::ListValue& list, uint32_t depth_left, Datum* out) {
  const size_t size =
      static_cast<size_t>(list.items_size()) + static_cast<size_t>(list.floats_size());
  if (size > 0 && depth_left == 0) return ParameterTooDeep();
  const auto is_float = [](const v1::Value& item) { return item.has_float_value(); };
  if (size >= graph::kPackedFloatsMin() &&
      std::all_of(list.items().begin(), list.items().end(), is_float)) {
    std::vector<double> floats;
    floats.reserve(size);
    for (const v1::Value& item : list.items()) floats.push_back(item.float_value());
    floats.insert(floats.end(), list.floats().begin(), list.floats().end());
    *out = Datum::PackedList(graph::PackFloats(std::move(floats)));
    return absl::OkStatus();
  }
  DatumList items;
  items.reserve(size);
  for (const v1::Value& item : list.items()) {
    GRAPHDB_RETURN_IF_ERROR(Convert(item, depth_left, &items.emplace_back()));
  }
  for (const double item : list.floats()) items.push_back(Datum::Float(item));
  *out = Datum::List(std::move(items));
  return absl::OkStatus();
}

// Of two entries with the same key, the later one counts.
absl::Status ConvertEntries(const v1::MapValue& map, uint32_t depth_left, DatumMap* entries) {
  for (const v1::MapEntry& entry : map.entries()) {
    const auto place = entries->try_emplace(entries->end(), entry.key());
    GRAPHDB_RETURN_IF_ERROR(Convert(entry.value(), depth_left, &place->second));
  }
  return absl::OkStatus();
}

absl::Status Convert(const v1::Value& value, uint32_t depth_left, Datum* out) {
  if (depth_left == 0) return ParameterTooDeep();
  switch (value.kind_case()) {
    case v1::Value::KIND_NOT_SET:
      *out = Datum();
      return absl::OkStatus();
    case v1::Value::kBoolValue:
      *out = Datum::Boolean(value.bool_value());
      return absl::OkStatus();
    case v1::Value::kIntValue:
      *out = Datum::Integer(value.int_value());
      return absl::OkStatus();
    case v1::Value::kFloatValue:
      *out = Datum::Float(value.float_value());
      return absl::OkStatus();
    case v1::Value::kStringValue:
      *out = Datum::String(value.string_value());
      return absl::OkStatus();
    case v1::Value::kBytesValue:
      *out = Datum::OfBytes(value.bytes_value());
      return absl::OkStatus();
    case v1::Value::kListValue:
      return ConvertList(value.list_value(), depth_left - 1, out);
    case v1::Value::kMapValue: {
      DatumMap entries;
      GRAPHDB_RETURN_IF_ERROR(ConvertEntries(value.map_value(), depth_left - 1, &entries));
      *out = Datum::Map(std::move(entries));
      return absl::OkStatus();
    }
    case v1::Value::kTemporalValue:
    case v1::Value::kPointValue: {
      const absl::StatusOr<graph::Value> checked = graph::FromProto(value);
      if (!checked.ok()) {
        return RuntimeError("ArgumentError", "InvalidArgumentValue",
                            std::string(checked.status().message()));
      }
      *out = FromGraphValue(*checked);
      return absl::OkStatus();
    }
    default:
      return RuntimeError("TypeError", "InvalidArgumentType",
                          "a node, relationship or path can't be a parameter");
  }
}

}  // namespace

void ToProto(const Datum& datum, v1::Value* out) {
  switch (datum.kind()) {
    case Datum::Kind::kNull:
      out->clear_kind();
      return;
    case Datum::Kind::kBoolean:
      out->set_bool_value(datum.boolean());
      return;
    case Datum::Kind::kInteger:
      out->set_int_value(datum.integer());
      return;
    case Datum::Kind::kFloat:
      out->set_float_value(datum.float_value());
      return;
    case Datum::Kind::kString:
      out->set_string_value(datum.string());
      return;
    case Datum::Kind::kBytes:
      out->set_bytes_value(datum.bytes());
      return;
    case Datum::Kind::kList:
      if (datum.is_packed_list()) {
        return graph::ToProto(graph::Value::PackedList(datum.packed_list()), out);
      }
      out->mutable_list_value();
      for (const Datum& item : datum.list()) ToProto(item, out->mutable_list_value()->add_items());
      return;
    case Datum::Kind::kMap:
      out->mutable_map_value();
      for (const auto& [key, value] : datum.map()) {
        v1::MapEntry* entry = out->mutable_map_value()->add_entries();
        entry->set_key(key);
        ToProto(value, entry->mutable_value());
      }
      return;
    case Datum::Kind::kNode:
      NodeToProto(datum.node()->node, out->mutable_node_value());
      return;
    case Datum::Kind::kRelationship:
      RelationshipToProto(datum.relationship()->relationship, out->mutable_relationship_value());
      return;
    case Datum::Kind::kTemporal:
      return graph::ToProto(datum.temporal(), out->mutable_temporal_value());
    case Datum::Kind::kPoint:
      return graph::ToProto(datum.point(), out->mutable_point_value());
    case Datum::Kind::kPath:
      for (const NodeRef& node : datum.path().nodes) {
        NodeToProto(node->node, out->mutable_path_value()->add_nodes());
      }
      for (const RelationshipRef& relationship : datum.path().relationships) {
        RelationshipToProto(relationship->relationship,
                            out->mutable_path_value()->add_relationships());
      }
      return;
  }
}

void ToProto(const Counters& counters, v1::QueryCounters* out) {
  out->set_nodes_created(counters.nodes_created);
  out->set_nodes_deleted(counters.nodes_deleted);
  out->set_relationships_created(counters.relationships_created);
  out->set_relationships_deleted(counters.relationships_deleted);
  out->set_properties_set(counters.properties_set);
  out->set_labels_added(counters.labels_added);
  out->set_labels_removed(counters.labels_removed);
  out->set_indexes_added(counters.indexes_added);
  out->set_indexes_removed(counters.indexes_removed);
  out->set_constraints_added(counters.constraints_added);
  out->set_constraints_removed(counters.constraints_removed);
}

void ToProto(const OperatorProfile& profile, v1::OperatorProfile* out) {
  out->set_name(profile.name);
  out->set_details(profile.details);
  out->set_depth(profile.depth);
  out->set_estimated_rows(profile.estimated_rows);
  out->set_rows(profile.rows);
  out->set_calls(profile.calls);
  out->set_time_ns(profile.time_ns);
}

absl::StatusOr<Datum> FromProto(const v1::Value& value, uint32_t nesting_depth_max) {
  Datum datum;
  GRAPHDB_RETURN_IF_ERROR(Convert(value, nesting_depth_max, &datum));
  return datum;
}

absl::StatusOr<DatumMap> ParametersFromProto(const v1::MapValue& map, uint32_t nesting_depth_max) {
  DatumMap parameters;
  GRAPHDB_RETURN_IF_ERROR(ConvertEntries(map, nesting_depth_max, &parameters));
  for (auto& [name, value] : parameters) value.MarkKeptByStatement();
  return parameters;
}

std::optional<v1::ErrorReason> ReasonOf(const absl::Status& status) {
  const std::optional<Error> error = ErrorOf(status);
  if (!error.has_value()) return std::nullopt;
  if (error->type == "LimitExceeded") return v1::LIMIT;
  if (absl::IsFailedPrecondition(status)) return v1::CONSTRAINT;
  if (error->type == "SyntaxError" && error->phase == ErrorPhase::kCompileTime) return v1::SYNTAX;
  return v1::SEMANTIC;
}

}  // namespace graphdb::cypher
