// The engine entries of a graph, as a restore writes and reads them. A restore handles three
// entries per relationship, so this code works on their bytes and decodes no element. The layout
// is that of core/storage/keys.h and mvcc.h (docs/formats/keys.md).
//
// Errors: kDataLoss for bytes that are not a version of an element; the reader's or load's own.
// Not synchronised; objects on different threads may share a reader that allows it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/hash128.h"
#include "core/base/ids.h"
#include "core/env/bulk_load.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"

namespace graphdb::migrate {

inline constexpr storage::SlotRange kAllSlots{Slot(0), Slot(kSlotCount - 1)};
// In key order.
inline constexpr storage::Tag kElementTags[] = {storage::Tag::kEdge, storage::Tag::kNode,
                                                storage::Tag::kRelationship};

// One version of a logical key. It does not own its bytes.
struct VersionView {
  absl::string_view key;
  Timestamp ts;
  bool deleted = false;
  absl::string_view record;
};

// The fields of an edge key. It does not own its bytes.
struct EdgeView {
  ElementId node;  // at which the key is stored
  bool outgoing = false;
  absl::string_view type;
  ElementId other;
  RelationshipId id;

  ElementId start() const { return outgoing ? node : other; }
  ElementId end() const { return outgoing ? other : node; }
};
// False if `key` is not a valid logical key of an edge.
bool ParseEdgeKey(absl::string_view key, EdgeView* edge);

// Adds elements to a bulk load: one entry for a node, three for a relationship.
class ElementStager {
 public:
  explicit ElementStager(env::BulkLoad& load) : load_(load) {}

  // `element.key` is the key of a node or of an out edge.
  absl::Status Add(const VersionView& element);
  uint64_t entries() const { return entries_; }

 private:
  absl::Status Put(const VersionView& element, absl::string_view record);

  env::BulkLoad& load_;
  uint64_t entries_ = 0;
  // Reused between calls.
  std::string key_;
  std::string value_;
  std::string ends_;
};

// Walks over the logical keys of a range and yields the newest version at or below a timestamp of
// each, tombstones included. The reader must not change meanwhile.
class VersionCursor {
 public:
  VersionCursor(const env::KvReader& reader, const storage::KeyRange& range, Timestamp ts);

  bool Valid() const { return valid_; }
  // Valid until the cursor moves.
  const VersionView& version() const { return version_; }
  void Next();
  // Moves to `logical_key`, in either direction. Returns its version unless it has none or the
  // version is a tombstone.
  const VersionView* FindLive(absl::string_view logical_key);

  // Not OK if the cursor ended because of damage.
  const absl::Status& status() const { return status_; }
  // The highest timestamp that the cursor has passed, including those above its own.
  Timestamp newest() const { return newest_; }

 private:
  void Settle(bool skip_current);

  const std::unique_ptr<env::KvIterator> iterator_;
  const Timestamp ts_;
  std::string key_;
  VersionView version_;
  bool valid_ = false;
  Timestamp newest_;
  absl::Status status_;
};

// Counts and checksums over live versions. Sums of disjoint sets of versions can be added.
class GraphSums {
 public:
  // Over one of the three keys of relationships: their number, and a checksum of id, type, ends
  // and timestamp. In a whole graph the three are equal.
  struct Copies {
    uint64_t count = 0;
    uint64_t checksum = 0;
    friend bool operator==(const Copies&, const Copies&) = default;
  };

  Hash128 digest;  // the exact digest (core/storage/digest.h)
  uint64_t nodes = 0;
  Copies out;
  Copies in;
  Copies by_id;

  // Requires a version that is not a tombstone.
  absl::Status Add(const VersionView& version);
  void Add(const GraphSums& other);
  void Subtract(const GraphSums& other);
  bool symmetric() const { return out == in && out == by_id; }

 private:
  void AddToDigest(absl::string_view record);

  std::string scratch_;
};

}  // namespace graphdb::migrate
