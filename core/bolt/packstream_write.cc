// Packer.
// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
#include <bit>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/bolt/packstream.h"
#include "core/graph/point.h"
#include "core/graph/temporal.h"

namespace graphdb::bolt {
namespace {

// As id() and elementId() give them.
int64_t Id(uint64_t id) { return static_cast<int64_t>(id); }
std::string ElementId(uint64_t id) { return absl::StrCat(Id(id)); }

int64_t LocalSeconds(const v1::TemporalValue& value) {
  return value.days() * graph::kSecondsPerDay + value.seconds();
}

}  // namespace

Packer& Packer::Byte(uint8_t byte) {
  out_.push_back(static_cast<char>(byte));
  return *this;
}

Packer& Packer::BigEndian(uint64_t value, size_t bytes) {
  while (bytes-- > 0) Byte(static_cast<uint8_t>(value >> (8 * bytes)));
  return *this;
}

Packer& Packer::Head(uint8_t tiny, uint8_t first, size_t size) {
  if (tiny != 0 && size < 16) return Byte(static_cast<uint8_t>(tiny + size));
  const unsigned form = size <= UINT8_MAX ? 0 : size <= UINT16_MAX ? 1 : 2;
  return Byte(static_cast<uint8_t>(first + form)).BigEndian(size, size_t{1} << form);
}

Packer& Packer::Integer(int64_t value) {
  if (value >= -16 && value <= INT8_MAX) return Byte(static_cast<uint8_t>(value));
  const unsigned form = value == static_cast<int8_t>(value)    ? 0
                        : value == static_cast<int16_t>(value) ? 1
                        : value == static_cast<int32_t>(value) ? 2
                                                               : 3;
  return Byte(static_cast<uint8_t>(0xc8 + form))
      .BigEndian(static_cast<uint64_t>(value), size_t{1} << form);
}

Packer& Packer::Float(double value) {
  PutBig64(&Byte(0xc1).out_, std::bit_cast<uint64_t>(value));
  return *this;
}

Packer& Packer::String(absl::string_view text) {
  Head(0x80, 0xd0, text.size()).out_.append(text.data(), text.size());
  return *this;
}

Packer& Packer::Structure(uint8_t tag, size_t fields) {
  return Byte(static_cast<uint8_t>(0xb0 + fields)).Byte(tag);
}

Packer& Packer::Properties(const v1::MapValue& map) {
  Map(static_cast<size_t>(map.entries_size()));
  for (const v1::MapEntry& entry : map.entries()) String(entry.key()).Value(entry.value());
  return *this;
}

Packer& Packer::Node(const v1::NodeValue& node) {
  Structure('N', dialect_.element_ids ? 4 : 3).Integer(Id(node.id())).Strings(node.labels());
  Properties(node.properties());
  return dialect_.element_ids ? String(ElementId(node.id())) : *this;
}

Packer& Packer::Relationship(const v1::RelationshipValue& relationship, bool with_ends) {
  const size_t ids = with_ends ? 3 : 1;
  Structure(with_ends ? 'R' : 'r', 2 + (dialect_.element_ids ? 2 * ids : ids));
  Integer(Id(relationship.id()));
  if (with_ends) Integer(Id(relationship.start())).Integer(Id(relationship.end()));
  String(relationship.type()).Properties(relationship.properties());
  if (!dialect_.element_ids) return *this;
  String(ElementId(relationship.id()));
  if (with_ends) String(ElementId(relationship.start())).String(ElementId(relationship.end()));
  return *this;
}

// The distinct nodes, the relationships, and then for each step the number of its relationship,
// which is negative against its direction, and the place of the node that it leads to.
Packer& Packer::Path(const v1::PathValue& path) {
  std::map<uint64_t, int64_t> places;
  std::vector<const v1::NodeValue*> distinct;
  for (const v1::NodeValue& node : path.nodes()) {
    if (places.emplace(node.id(), distinct.size()).second) distinct.push_back(&node);
  }
  Structure('P', 3).List(distinct.size());
  for (const v1::NodeValue* node : distinct) Node(*node);
  const auto steps = static_cast<size_t>(path.relationships_size());
  List(steps);
  for (const v1::RelationshipValue& step : path.relationships()) Relationship(step, false);
  List(2 * steps);
  for (int i = 0; i < path.relationships_size(); ++i) {
    const bool forward = path.relationships(i).start() == path.nodes(i).id();
    Integer(forward ? i + 1 : -(i + 1)).Integer(places[path.nodes(i + 1).id()]);
  }
  return *this;
}

Packer& Packer::Temporal(const v1::TemporalValue& value) {
  if (value.kind() == v1::TemporalValue::DURATION) {
    Structure('E', 4).Integer(value.months()).Integer(value.days());
    return Integer(value.seconds()).Integer(value.nanos());
  }
  const int64_t time = value.seconds() * graph::kNanosPerSecond + value.nanos();
  switch (value.kind()) {
    case v1::TemporalValue::DATE:
      return Structure('D', 1).Integer(value.days());
    case v1::TemporalValue::LOCAL_TIME:
      return Structure('t', 1).Integer(time);
    case v1::TemporalValue::TIME:
      return Structure('T', 2).Integer(time).Integer(value.offset_seconds());
    case v1::TemporalValue::LOCAL_DATE_TIME:
      return Structure('d', 2).Integer(LocalSeconds(value)).Integer(value.nanos());
    default:
      return DateTime(value);
  }
}

Packer& Packer::DateTime(const v1::TemporalValue& value) {
  const bool named = !value.zone().empty();
  if (dialect_.utc) {
    Structure(named ? 'i' : 'I', 3).Integer(LocalSeconds(value) - value.offset_seconds());
  } else {
    Structure(named ? 'f' : 'F', 3).Integer(LocalSeconds(value));
  }
  Integer(value.nanos());
  return named ? String(value.zone()) : Integer(value.offset_seconds());
}

Packer& Packer::Value(const v1::Value& value) {
  switch (value.kind_case()) {
    case v1::Value::kBoolValue:
      return Boolean(value.bool_value());
    case v1::Value::kIntValue:
      return Integer(value.int_value());
    case v1::Value::kFloatValue:
      return Float(value.float_value());
    case v1::Value::kStringValue:
      return String(value.string_value());
    case v1::Value::kBytesValue:
      Head(0, 0xcc, value.bytes_value().size()).out_.append(value.bytes_value());
      return *this;
    case v1::Value::kListValue:
      List(static_cast<size_t>(value.list_value().items_size() + value.list_value().floats_size()));
      for (const v1::Value& item : value.list_value().items()) Value(item);
      for (const double item : value.list_value().floats()) Float(item);
      return *this;
    case v1::Value::kMapValue:
      return Properties(value.map_value());
    case v1::Value::kNodeValue:
      return Node(value.node_value());
    case v1::Value::kRelationshipValue:
      return Relationship(value.relationship_value(), true);
    case v1::Value::kPathValue:
      return Path(value.path_value());
    case v1::Value::kTemporalValue:
      return Temporal(value.temporal_value());
    case v1::Value::kPointValue: {
      const v1::PointValue& point = value.point_value();
      const bool is_3d = graph::Point{point.srid()}.is_3d();
      Structure(is_3d ? 'Y' : 'X', is_3d ? 4 : 3).Integer(point.srid());
      Float(point.x()).Float(point.y());
      return is_3d ? Float(point.z()) : *this;
    }
    case v1::Value::KIND_NOT_SET:
      break;
  }
  return Null();
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
