#include "core/shard/index/elements.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::shard {
namespace {

constexpr size_t kBeforeType = kNodePositionBytes + 1 + 2;  // with the direction and the length
constexpr size_t kAfterType = 2 * sizeof(uint64_t);         // the end node and the id

}  // namespace

std::string KeyAt(bool relationships, absl::string_view position) {
  std::string key;
  PutBig16(&key, storage::kGraphId);
  key.push_back(static_cast<char>(TagOfElements(relationships)));
  key.append(position.data(), position.size());
  return key;
}

size_t PositionBytes(bool relationships, absl::string_view label) {
  return relationships ? kBeforeType + label.size() + kAfterType : kNodePositionBytes;
}

ElementId IdAt(absl::string_view position) {
  return ElementId(LoadBig64(position.data() + position.size() - sizeof(uint64_t)));
}

std::vector<storage::KeyRange> PositionsOf(const std::vector<storage::SlotRange>& slots) {
  std::vector<storage::KeyRange> ranges;
  for (const storage::SlotRange& span : slots) {
    const storage::KeyRange keys = storage::NodeRange(span);
    ranges.push_back(
        {std::string(PositionOfKey(keys.begin)), std::string(PositionOfKey(keys.end))});
  }
  return ranges;
}

absl::string_view TypeOfEdge(absl::string_view key) {
  key.remove_prefix(std::min(key.size(), storage::kKeyHeadBytes + kBeforeType));
  key.remove_suffix(std::min(key.size(), kAfterType));
  return key;
}

absl::StatusOr<bool> ElementHasLabel(absl::string_view key, absl::string_view record,
                                     absl::string_view label) {
  if (label.empty()) return true;
  return IsEdgeKey(key) ? TypeOfEdge(key) == label : graph::NodeHasLabel(record, label);
}

absl::StatusOr<graph::Node> DecodeElement(absl::string_view key, absl::string_view record) {
  if (!IsEdgeKey(key)) return graph::DecodeNode(IdAt(key), record);
  GRAPHDB_ASSIGN_OR_RETURN(graph::PropertyMap properties,
                           graph::DecodeRelationshipProperties(record));
  return graph::Node{IdAt(key), {std::string(TypeOfEdge(key))}, std::move(properties)};
}

absl::StatusOr<graph::PropertyMap> DecodeSomeProperties(
    absl::string_view key, absl::string_view record,
    absl::FunctionRef<bool(absl::string_view)> wanted) {
  graph::EncodedNode parts;
  if (IsEdgeKey(key)) {
    GRAPHDB_ASSIGN_OR_RETURN(parts.properties, graph::SplitRelationshipProperties(record));
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(parts, graph::SplitNode(record));
  }
  graph::PropertyMap properties;
  absl::Status decoded;
  GRAPHDB_RETURN_IF_ERROR(graph::ForEachEncodedProperty(
      parts.properties, [&](absl::string_view name, absl::string_view bytes) {
        if (!wanted(name)) return;
        ByteReader in(bytes);
        absl::StatusOr<graph::Value> value = graph::DecodeValue(&in);
        decoded.Update(value.status());
        if (value.ok()) properties.emplace_hint(properties.end(), name, *std::move(value));
      }));
  GRAPHDB_RETURN_IF_ERROR(decoded);
  return properties;
}

absl::StatusOr<graph::Node> DecodePartOfElement(absl::string_view key, absl::string_view record,
                                                absl::FunctionRef<bool(absl::string_view)> wanted) {
  graph::Node element{IdAt(key), {}, {}};
  GRAPHDB_ASSIGN_OR_RETURN(element.properties, DecodeSomeProperties(key, record, wanted));
  if (IsEdgeKey(key)) {
    element.labels.emplace_back(TypeOfEdge(key));
  } else {
    ByteReader in(record.substr(1));
    GRAPHDB_ASSIGN_OR_RETURN(element.labels, graph::DecodeLabels(&in));
  }
  return element;
}

absl::StatusOr<graph::Value> DecodeProperty(absl::string_view key, absl::string_view record,
                                            absl::string_view name) {
  if (!IsEdgeKey(key)) return graph::DecodeNodeProperty(record, name);
  GRAPHDB_ASSIGN_OR_RETURN(
      const graph::PropertyMap properties,
      DecodeSomeProperties(key, record, [name](absl::string_view one) { return one == name; }));
  const auto found = properties.find(name);
  return found == properties.end() ? graph::Value() : found->second;
}

}  // namespace graphdb::shard
