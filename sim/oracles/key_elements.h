// Finds the graph elements that an engine key belongs to, for the clue of a violation.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/storage/keys.h"

namespace graphdb::sim {

// `key` is a logical key, with or without a version. Returns no ids for any other key.
inline std::vector<uint64_t> ElementsOfKey(absl::string_view key) {
  const absl::StatusOr<size_t> length = storage::LogicalKeyLength(key);
  if (!length.ok()) return {};
  const auto logical = storage::ParseLogicalKey(key.substr(0, *length));
  if (!logical.ok() || logical->tag == storage::Tag::kUniqueKey) return {};
  if (logical->tag == storage::Tag::kNode) return {logical->node.value()};
  if (logical->tag == storage::Tag::kRelationship) return {logical->relationship.value()};
  return {logical->relationship.value(), logical->node.value(), logical->other.value()};
}

}  // namespace graphdb::sim
