// Nodes and relationships as indexes see them. A relationship is its out edge, and its type is its
// only label.
//
// The *position* of an element is its logical key without the head: it begins with the slot and
// ends with the element's id.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {

inline constexpr size_t kNodePositionBytes = 2 + 8;

inline storage::Tag TagOfElements(bool relationships) {
  return relationships ? storage::Tag::kEdge : storage::Tag::kNode;
}
inline bool IsEdgeKey(absl::string_view key) {
  return storage::TagOfKey(key) == storage::Tag::kEdge;
}

inline absl::string_view PositionOfKey(absl::string_view key) {
  return key.substr(storage::kKeyHeadBytes);
}
std::string KeyAt(bool relationships, absl::string_view position);
// Of every element with this label.
size_t PositionBytes(bool relationships, absl::string_view label);
// Takes anything that ends with a position.
ElementId IdAt(absl::string_view position);
// The positions of the elements in these slots.
std::vector<storage::KeyRange> PositionsOf(const std::vector<storage::SlotRange>& slots);

// These take a logical key for which storage::IsElementKey holds, and its record.
absl::string_view TypeOfEdge(absl::string_view key);
absl::StatusOr<bool> ElementHasLabel(absl::string_view key, absl::string_view record,
                                     absl::string_view label);  // empty: any
absl::StatusOr<graph::Node> DecodeElement(absl::string_view key, absl::string_view record);
// Like DecodeElement, but with only the properties whose names are `wanted`.
absl::StatusOr<graph::Node> DecodePartOfElement(absl::string_view key, absl::string_view record,
                                                absl::FunctionRef<bool(absl::string_view)> wanted);
absl::StatusOr<graph::PropertyMap> DecodeSomeProperties(
    absl::string_view key, absl::string_view record,
    absl::FunctionRef<bool(absl::string_view)> wanted);
// Null if the element lacks it.
absl::StatusOr<graph::Value> DecodeProperty(absl::string_view key, absl::string_view record,
                                            absl::string_view name);

}  // namespace graphdb::shard
