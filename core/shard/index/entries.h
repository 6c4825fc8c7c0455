// Index entries: their keys, and which of them a version of an element has (docs/formats/keys.md).
//
// An entry is an index's prefix, an index key, the element's position (elements.h) and the inverted
// timestamp of its version. It exists exactly as long as that version does (rule X1), and is
// visible to a read that sees the version. The kinds of indexes differ only in their keys and
// values.
//
// Pure functions; thread-safe. An EntryDeriver is not synchronized.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/shard/index/elements.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

inline constexpr uint32_t kLabelIndexNumber = 0;

inline constexpr size_t kTrigramBytes = 3;
// A longer string has the single key kLongText instead of trigrams, and every search tests it.
inline constexpr size_t kTrigramTextBytesMax = 512;
inline constexpr absl::string_view kLongText = "\xff\xff\xff";

using Indexes = google::protobuf::RepeatedPtrField<v1::ShardIndex>;

std::string LabelPrefix(ShardId shard, absl::string_view label);
std::string PropertyPrefix(ShardId shard, uint32_t number);

// What each shard stores for a definition, without numbers.
std::vector<v1::ShardIndex> StoredIndexesOf(const v1::IndexDefinition& definition);
// Only the fields that determine the entries.
v1::ShardIndex ShapeOf(const v1::ShardIndex& index);
bool HaveSameEntries(const v1::ShardIndex& a, const v1::ShardIndex& b);
// Null unless the shard has built an index with the entries of `wanted`.
const v1::ShardIndex* FindBuilt(const v1::IndexState& state, const v1::ShardIndex& wanted);
// The oldest index on relationships of this type, or null.
const v1::ShardIndex* FindIndexOfType(const v1::IndexState& state, absl::string_view type);
bool HasRelationshipIndex(const v1::IndexState& state);

// Whether the element has one of the labels of the index.
absl::StatusOr<bool> AppliesTo(const v1::ShardIndex& index, absl::string_view key,
                               absl::string_view record);
// kUnimplemented if this program would derive other terms than those in the index.
absl::Status CheckAnalyzer(const v1::ShardIndex& index);

// Gives `take` the number of each index of values that applies to an encoded node, with the node's
// index key.
absl::Status ForEachIndexKey(const Indexes& indexes, absl::string_view record,
                             absl::FunctionRef<void(uint32_t, absl::string_view)> take);

// Derives the entries of one version after another, without allocating memory for each.
class EntryDeriver {
 public:
  using Take = absl::FunctionRef<void(absl::string_view key, absl::string_view value)>;

  explicit EntryDeriver(ShardId shard) : shard_(shard) {}

  // Gives `take` the engine key and the value of each entry, which last for that call. `key` and
  // `value` are those of a version of a node or an edge in the engine; kDataLoss if they are
  // malformed.
  absl::Status ForEachEntry(const Indexes& indexes, absl::string_view key, absl::string_view value,
                            Take take);

 private:
  // Makes an entry of these parts, of which `head` is a label's length or an index's number.
  template <typename Head>
  absl::string_view Entry(storage::Tag tag, Head head, absl::string_view middle,
                          absl::string_view position_and_timestamp);

  const ShardId shard_;
  std::string entry_;  // it only grows, and holds the entry at its front
};

}  // namespace graphdb::shard
