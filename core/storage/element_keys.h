// The keys that stand for a whole element: a node's key and a relationship's out edge. Snapshots,
// the change log and imports carry only these; the other two keys of a relationship are derived.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/strings/string_view.h"
#include "core/storage/keys.h"

namespace graphdb::storage {

// Requires a valid logical key.
inline Tag TagOfKey(absl::string_view logical_key) {
  return static_cast<Tag>(logical_key[kKeyHeadBytes - 1]);
}

// Requires a valid logical key. Unique keys are derived data, which no copy of a graph carries.
inline bool IsUniqueKey(absl::string_view logical_key) {
  return TagOfKey(logical_key) == Tag::kUniqueKey;
}

// Requires a valid logical key.
inline bool IsElementKey(absl::string_view logical_key) {
  constexpr size_t kDirectionOffset = kKeyHeadBytes + 2 + 8;  // after the slot and the node
  const Tag tag = TagOfKey(logical_key);
  return tag == Tag::kNode || (tag == Tag::kEdge && logical_key[kDirectionOffset] == 0);
}

}  // namespace graphdb::storage
