// NOLINTBEGIN(misc-no-recursion): whoever builds or decodes a value limits its nesting.
#include "core/graph/proto_memory.h"

#include <string>

namespace graphdb::graph {
namespace {

void AddTextSize(const std::string& text, ProtoSize* size) {
  size->bytes += kProtoHolderBytes + text.size();
  size->text_bytes += text.size();
}

void AddNodeSize(const v1::NodeValue& node, ProtoSize* size) {
  size->bytes += sizeof(node);
  for (const std::string& label : node.labels()) AddTextSize(label, size);
  AddSize(node.properties(), size);
}

void AddRelationshipSize(const v1::RelationshipValue& relationship, ProtoSize* size) {
  size->bytes += sizeof(relationship);
  AddTextSize(relationship.type(), size);
  AddSize(relationship.properties(), size);
}

}  // namespace

void AddSize(const v1::Value& value, ProtoSize* size) {
  size->bytes += kProtoValueBytes;
  ++size->values;
  switch (value.kind_case()) {
    case v1::Value::kStringValue:
      return AddTextSize(value.string_value(), size);
    case v1::Value::kBytesValue:
      return AddTextSize(value.bytes_value(), size);
    case v1::Value::kListValue: {
      const auto floats = static_cast<size_t>(value.list_value().floats_size());
      size->bytes += kProtoHolderBytes + floats * sizeof(double);
      size->values += floats;
      size->packed_floats += floats;
      for (const v1::Value& item : value.list_value().items()) AddSize(item, size);
      return;
    }
    case v1::Value::kMapValue:
      return AddSize(value.map_value(), size);
    case v1::Value::kNodeValue:
      return AddNodeSize(value.node_value(), size);
    case v1::Value::kRelationshipValue:
      return AddRelationshipSize(value.relationship_value(), size);
    case v1::Value::kPathValue:
      for (const v1::NodeValue& node : value.path_value().nodes()) AddNodeSize(node, size);
      for (const v1::RelationshipValue& relationship : value.path_value().relationships()) {
        AddRelationshipSize(relationship, size);
      }
      return;
    case v1::Value::kTemporalValue:
    case v1::Value::kPointValue:
      size->bytes += kProtoHolderBytes;
      return;
    default:
      return;
  }
}

void AddSize(const v1::MapValue& map, ProtoSize* size) {
  size->bytes += kProtoHolderBytes;
  for (const v1::MapEntry& entry : map.entries()) {
    size->bytes += kProtoValueBytes;
    AddTextSize(entry.key(), size);
    AddSize(entry.value(), size);
  }
}

}  // namespace graphdb::graph
// NOLINTEND(misc-no-recursion)
