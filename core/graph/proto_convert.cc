#include "core/graph/proto_convert.h"

#include <cmath>
#include <limits>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::graph {
namespace {

// No release that lacks ListValue.floats accepts a longer request.
constexpr size_t kEarlierRequestBytesMax = 8u << 20;

absl::Status NestedTooDeep() {
  return absl::InvalidArgumentError(absl::StrCat("value is nested deeper than ", kValueDepthMax));
}

// NaN is one value: payload bits end here, not in a replica's state.
Value FloatFrom(double number) {
  return Value::Float(std::isnan(number) ? std::numeric_limits<double>::quiet_NaN() : number);
}

absl::StatusOr<Value> FromNested(const v1::Value& value, int depth);

absl::StatusOr<PropertyMap> MapFrom(const v1::MapValue& map, int depth) {
  PropertyMap out;
  for (const v1::MapEntry& entry : map.entries()) {
    GRAPHDB_ASSIGN_OR_RETURN(Value value, FromNested(entry.value(), depth));
    if (!out.emplace(entry.key(), std::move(value)).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("map has the key '", entry.key(), "' twice; expected it once"));
    }
  }
  return out;
}

absl::StatusOr<Value> ListFrom(const v1::ListValue& list, int depth) {
  ValueList out;
  for (const v1::Value& item : list.items()) {
    GRAPHDB_ASSIGN_OR_RETURN(Value value, FromNested(item, depth));
    out.push_back(std::move(value));
  }
  if (!list.floats().empty() && depth >= kValueDepthMax) return NestedTooDeep();
  for (const double item : list.floats()) out.push_back(FloatFrom(item));
  return Value::List(std::move(out));
}

absl::StatusOr<Value> FromNested(const v1::Value& value, int depth) {
  if (depth >= kValueDepthMax) return NestedTooDeep();
  switch (value.kind_case()) {
    case v1::Value::KIND_NOT_SET:
      return Value::Null();
    case v1::Value::kBoolValue:
      return Value::Boolean(value.bool_value());
    case v1::Value::kIntValue:
      return Value::Integer(value.int_value());
    case v1::Value::kFloatValue:
      return FloatFrom(value.float_value());
    case v1::Value::kStringValue:
      return Value::String(value.string_value());
    case v1::Value::kBytesValue:
      return Value::OfBytes(value.bytes_value());
    case v1::Value::kListValue:
      return ListFrom(value.list_value(), depth + 1);
    case v1::Value::kMapValue: {
      GRAPHDB_ASSIGN_OR_RETURN(PropertyMap map, MapFrom(value.map_value(), depth + 1));
      return Value::Map(std::move(map));
    }
    case v1::Value::kTemporalValue: {
      GRAPHDB_ASSIGN_OR_RETURN(Temporal temporal, FromProto(value.temporal_value()));
      return Value::OfTemporal(std::move(temporal));
    }
    case v1::Value::kPointValue: {
      GRAPHDB_ASSIGN_OR_RETURN(const Point point, FromProto(value.point_value()));
      return Value::OfPoint(point);
    }
    case v1::Value::kNodeValue:
    case v1::Value::kRelationshipValue:
    case v1::Value::kPathValue:
      break;
  }
  return absl::InvalidArgumentError(
      "a node, relationship or path stands where a value is expected");
}

// The decoder of the request has limited the depth.
void UnpackFloats(v1::Value* value) {
  if (value->has_map_value()) {
    for (v1::MapEntry& entry : *value->mutable_map_value()->mutable_entries()) {
      if (entry.has_value()) UnpackFloats(entry.mutable_value());
    }
  } else if (value->has_list_value()) {
    v1::ListValue* const list = value->mutable_list_value();
    for (v1::Value& item : *list->mutable_items()) UnpackFloats(&item);
    for (const double item : list->floats()) list->add_items()->set_float_value(item);
    list->clear_floats();
  }
}

}  // namespace

void ToProto(const Value& value, v1::Value* out) {
  switch (value.kind()) {
    case Value::Kind::kNull:
      return out->clear_kind();
    case Value::Kind::kBoolean:
      return out->set_bool_value(value.boolean());
    case Value::Kind::kInteger:
      return out->set_int_value(value.integer());
    case Value::Kind::kFloat:
      return out->set_float_value(value.float_value());
    case Value::Kind::kString:
      return out->set_string_value(value.string());
    case Value::Kind::kBytes:
      return out->set_bytes_value(value.bytes());
    case Value::Kind::kList: {
      v1::ListValue* list = out->mutable_list_value();
      if (value.is_packed_list()) {
        list->mutable_items()->Reserve(static_cast<int>(value.list_size()));
        for (const double item : *value.packed_list()) list->add_items()->set_float_value(item);
        return;
      }
      for (const Value& item : value.list()) ToProto(item, list->add_items());
      return;
    }
    case Value::Kind::kMap:
      return ToProto(value.map(), out->mutable_map_value());
    case Value::Kind::kTemporal:
      return ToProto(value.temporal(), out->mutable_temporal_value());
    case Value::Kind::kPoint:
      return ToProto(value.point(), out->mutable_point_value());
  }
}

void ToProto(const Temporal& value, v1::TemporalValue* out) {
  out->set_kind(static_cast<v1::TemporalValue::Kind>(value.kind));
  out->set_months(value.months);
  out->set_days(value.days);
  out->set_seconds(value.seconds);
  out->set_nanos(value.nanos);
  out->set_offset_seconds(value.offset);
  out->set_zone(value.zone);
}

void ToProto(const Point& point, v1::PointValue* out) {
  out->set_srid(point.srid);
  out->set_x(point.x);
  out->set_y(point.y);
  out->set_z(point.z);
}

absl::StatusOr<Temporal> FromProto(const v1::TemporalValue& value) {
  const int kind = v1::TemporalValue::Kind_IsValid(value.kind()) ? value.kind() : 0;
  Temporal out{
      static_cast<TemporalKind>(kind), value.months(), value.days(), value.seconds(), value.nanos(),
      value.offset_seconds(),          value.zone()};
  GRAPHDB_RETURN_IF_ERROR(CheckTemporal(out));
  return out;
}

absl::StatusOr<Point> FromProto(const v1::PointValue& point) {
  return MakePoint(Point{point.srid(), point.x(), point.y(), point.z()});
}

void ToProto(const PropertyMap& map, v1::MapValue* out) {
  for (const auto& [key, value] : map) {
    v1::MapEntry* entry = out->add_entries();
    entry->set_key(key);
    ToProto(value, entry->mutable_value());
  }
}

void ToProto(const Node& node, v1::NodeValue* out) {
  out->set_id(node.id.value());
  for (const std::string& label : node.labels) out->add_labels(label);
  ToProto(node.properties, out->mutable_properties());
}

void ToProto(const Relationship& relationship, v1::RelationshipValue* out) {
  out->set_id(relationship.id.value());
  out->set_type(relationship.type);
  out->set_start(relationship.start.value());
  out->set_end(relationship.end.value());
  ToProto(relationship.properties, out->mutable_properties());
}

absl::StatusOr<Value> FromProto(const v1::Value& value) { return FromNested(value, 0); }

absl::StatusOr<PropertyMap> FromProto(const v1::MapValue& map) { return MapFrom(map, 0); }

void UnpackForEarlierReleases(v1::ClientRequest* request) {
  if (!request->query().has_parameters()) return;
  v1::MapValue* const parameters = request->mutable_query()->mutable_parameters();
  if (parameters->ByteSizeLong() > kEarlierRequestBytesMax) return;
  for (v1::MapEntry& entry : *parameters->mutable_entries()) {
    if (entry.has_value()) UnpackFloats(entry.mutable_value());
  }
}

}  // namespace graphdb::graph
