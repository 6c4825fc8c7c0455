// Index entries: their keys, and which of them a version of a node has (docs/formats/keys.md).
//
// An entry is an index's prefix, a position and the inverted timestamp of the node's version. The
// position is the index key of the values, if the index has properties, and then the slot and id of
// the node. An entry has no value, and exists exactly as long as its version does (rule X1). It is
// visible to a read that sees that version.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

inline constexpr uint32_t kLabelIndexNumber = 0;
inline constexpr size_t kNodePositionBytes = 2 + 8;

std::string LabelPrefix(ShardId shard, absl::string_view label);
std::string PropertyPrefix(ShardId shard, uint32_t number);

// Between a node's logical key and the last part of its positions.
inline absl::string_view PositionOfNode(absl::string_view node_key) {
  return node_key.substr(storage::kKeyHeadBytes);
}
std::string NodeKeyAt(absl::string_view position);
ElementId NodeAt(absl::string_view position);

using Indexes = google::protobuf::RepeatedPtrField<v1::ShardIndex>;

// Gives `take` the number of each index that applies to an encoded node, with the node's index key
// or, for the label index, with each of its labels.
absl::Status ForEachIndexKey(const Indexes& indexes, absl::string_view record,
                             absl::FunctionRef<void(uint32_t, absl::string_view)> take);
// Gives `take` the engine key of each entry. `key` and `value` are those of a node's version in the
// engine; kDataLoss if they are malformed.
absl::Status ForEachEntry(ShardId shard, const Indexes& indexes, absl::string_view key,
                          absl::string_view value, absl::FunctionRef<void(std::string)> take);

}  // namespace graphdb::shard
