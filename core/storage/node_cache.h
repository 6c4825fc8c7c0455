// NodeCache: the newest versions of recently used nodes. A lookup in it replaces a search of the
// engine, both when a commit is validated and when a node is read.
//
//   cache.OnBatch(batch);  // before the batch is written
//   NodeReader nodes(engine, &cache);
//   GRAPHDB_ASSIGN_OR_RETURN(const Versioned* seen, nodes.At(NodeKey(id), start_ts));
//
// Invariants:
//   1. An entry is the newest version of its node in the engine, or says that there is none.
//   2. The owner calls OnBatch for every batch that may change a node, or Clear before the next
//      read of such a node.
//   3. It holds about `bytes_max` at most. It grows and evicts by partition, so that no call but
//      Clear takes time in proportion to the whole cache.
//
// One thread at a time; one cache per engine.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"
#include "core/storage/mvcc.h"

namespace graphdb::storage {

class NodeCache {
 public:
  explicit NodeCache(size_t bytes_max);

  // Null if the node is not cached. The timestamp is 0 if the node has no version. The result is
  // valid until the next call.
  const Versioned* Find(ElementId id);
  // Like Find, but does not count as a use.
  const Versioned* Peek(ElementId id) const;
  // Returns how many of the nodes are cached, and has the processor load their records.
  size_t Prefetch(const std::vector<ElementId>& ids) const;
  void Insert(ElementId id, Versioned newest);
  void OnBatch(const env::KvBatch& batch);
  void Clear();

  // Returns an empty cache for a worker that reads a snapshot of the engine's present state.
  std::unique_ptr<NodeCache> Lend() const;
  // Keeps what the worker has read, except nodes that may have changed since Lend.
  void TakeBack(NodeCache& lent);

  size_t bytes() const;

 private:
  // New and used entries go to `recent`. When that is full, it replaces `older`.
  struct Partition {
    LookupMap<ElementId, Versioned> recent;
    LookupMap<ElementId, Versioned> older;
    size_t recent_bytes = 0;
    size_t older_bytes = 0;
    uint64_t last_change = 0;
  };

  NodeCache(size_t partitions, size_t generation_bytes)
      : partitions_(partitions), generation_bytes_(generation_bytes) {}

  size_t PartitionOf(ElementId id) const;
  // Returns null if the entry is too large to be kept.
  const Versioned* Add(Partition& partition, ElementId id, Versioned newest);
  void Erase(Partition& partition, ElementId id);
  void OnVersion(const env::KvBatch::Op& op);

  std::vector<Partition> partitions_;
  const size_t generation_bytes_;
  uint64_t changes_ = 0;  // of a lent cache: those of its lender at Lend
  bool lent_ = false;
  std::vector<ElementId> inserted_;  // only in a lent cache
};

// Reads versions of nodes through a cache. Without a cache it reads any logical key.
class NodeReader {
 public:
  // The cache must be of the state that `reader` shows.
  NodeReader(const env::KvReader& reader, NodeCache* cache) : reader_(reader), cache_(cache) {}

  // The newest version at or below `ts`; a tombstone with timestamp 0 if there is none. The result
  // is valid until the next use of this reader or of its cache.
  absl::StatusOr<const Versioned*> At(absl::string_view node_key, Timestamp ts);

 private:
  absl::Status Load(absl::string_view node_key, Timestamp ts);

  const env::KvReader& reader_;
  NodeCache* const cache_;
  Versioned loaded_;
};

// Requires the logical key of a node.
ElementId NodeOfKey(absl::string_view node_key);

}  // namespace graphdb::storage
