// SnapshotRecord: one record of a snapshot or delta file, in the bytes that the engine stores.
// Reader and writer exchange these, so that no graph::Node is built on the way.
//
// Value types and pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/storage/digest.h"
#include "core/storage/slots.h"

namespace graphdb::snapshot {

// The views are valid only during the call that receives the record.
struct SnapshotRecord {
  absl::string_view key;  // the logical key of a node, or the out edge of a relationship
  Timestamp timestamp;
  absl::string_view record;  // docs/formats/element.md; empty if deleted
  bool deleted = false;      // a tombstone; only deltas have them
  uint64_t line = 0;         // where the reader found it; the writer ignores it
};

// The fields of SnapshotRecord::key.
struct ElementKey {
  bool is_node = true;
  uint64_t id = 0;  // of the node or the relationship
  // Of a relationship only.
  absl::string_view type = {};
  uint64_t start = 0;
  uint64_t end = 0;
};

// Requires a valid element key, as the reader delivers them. The type is a view into `key`.
ElementKey SplitElementKey(absl::string_view key);
// kInvalidArgument unless `key` is a node's key or an out edge.
absl::StatusOr<ElementKey> ParseElementKey(absl::string_view key);
void AppendElementKey(std::string* out, const ElementKey& key);

// An allocator that continued above a higher number could run out of ids. The header's bound covers
// such numbers if an allocator has issued them; otherwise a client has chosen the id.
inline constexpr uint64_t kFollowedIdLimit = storage::kPlainIdLimit / 2;

// Whether the allocators of a copy must continue above this id.
inline bool RaisesAllocator(uint64_t id) {
  return (storage::IsPlainId(id) ? id : storage::CounterOf(id)) < kFollowedIdLimit;
}

// Sums records into the digest that storage::GraphDigest::AddNode and AddRelationship compute from
// decoded elements. A tombstone adds to `exact` and `content` and is counted separately.
class RecordTally {
 public:
  RecordTally() = default;
  // Continues from records that had no tombstone.
  explicit RecordTally(const storage::GraphDigest& digest) : digest_(digest) {}

  // Requires a valid record.
  void Add(const SnapshotRecord& record);

  const storage::GraphDigest& digest() const { return digest_; }
  uint64_t tombstones() const { return tombstones_; }

 private:
  storage::GraphDigest digest_;
  uint64_t tombstones_ = 0;
  std::string buffer_;
};

}  // namespace graphdb::snapshot
