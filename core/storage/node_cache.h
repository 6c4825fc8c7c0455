// NodeCache: the newest versions of recently used nodes, and of the unique keys by which they are
// found. A lookup in it replaces a search of the engine, both when a commit is validated and when a
// key is read.
//
//   cache.OnBatch(batch);  // before the batch is written
//   NodeReader nodes(engine, &cache);
//   GRAPHDB_ASSIGN_OR_RETURN(const Versioned* seen, nodes.At(NodeKey(id), start_ts));
//
// Invariants:
//   1. An entry is the newest version of its key in the engine, or says that there is none.
//   2. The owner calls OnBatch for every batch that may change such a key, or Clear before the next
//      read of it.
//   3. It holds about `bytes_max` at most. It grows and evicts by partition, so that no call but
//      Clear takes time in proportion to the whole cache.
//
// One thread at a time; one cache per engine.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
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

  // Whether this is the logical key of a node or a unique key. Find, Peek and Insert require that.
  static bool Keeps(absl::string_view key);

  // Null if the key is not cached. The timestamp is 0 if the key has no version. The result is
  // valid until the next call.
  const Versioned* Find(absl::string_view key) { return Find(KeyOf(key)); }
  // Like Find, but does not count as a use.
  const Versioned* Peek(absl::string_view key) const;
  // Returns how many of the keys are cached, and has the processor load their records.
  size_t Prefetch(const std::vector<std::string>& keys) const;
  void Insert(absl::string_view key, Versioned newest) { Insert(KeyOf(key), std::move(newest)); }
  void OnBatch(const env::KvBatch& batch);
  void Clear();
  // As Clear for the unique keys alone, in constant time.
  void ForgetUniqueKeys() { ++unique_epoch_; }

  // Returns a cache with the entries of `keys`, for a worker that reads a snapshot of the engine's
  // present state.
  std::unique_ptr<NodeCache> Lend(const std::vector<std::string>& keys);
  // Keeps what the worker has read, except keys that may have changed since Lend.
  void TakeBack(NodeCache& lent);

  size_t bytes() const;

 private:
  struct Key {
    std::array<uint64_t, 3> words = {};  // what follows the slot
    uint32_t epoch = 0;                  // of a unique key
    uint16_t slot = 0;
    bool unique = false;

    friend bool operator==(const Key&, const Key&) = default;
    template <typename H>
    friend H AbslHashValue(H state, const Key& key) {
      return H::combine(std::move(state), key.words[0] ^ key.words[2]);
    }
  };
  // New and used entries go to `recent`. When that is full, it replaces `older`.
  struct Partition {
    LookupMap<Key, Versioned> recent;
    LookupMap<Key, Versioned> older;
    size_t recent_bytes = 0;
    size_t older_bytes = 0;
    uint64_t last_change = 0;
  };

  NodeCache(size_t partitions, size_t generation_bytes)
      : partitions_(partitions), generation_bytes_(generation_bytes) {}

  Key KeyOf(absl::string_view key) const;
  size_t PartitionOf(const Key& key) const { return key.slot * partitions_.size() / kSlotCount; }
  const Versioned* Find(const Key& key);
  void Insert(const Key& key, Versioned newest);
  // Returns null if the entry is too large to be kept.
  const Versioned* Add(Partition& partition, const Key& key, Versioned newest);
  void Erase(Partition& partition, const Key& key);
  void OnVersion(const env::KvBatch::Op& op);

  std::vector<Partition> partitions_;
  const size_t generation_bytes_;
  uint64_t changes_ = 0;       // of a lent cache: those of its lender at Lend
  uint32_t unique_epoch_ = 0;  // entries of earlier ones are not found, and are evicted in time
  bool lent_ = false;
  std::vector<Key> inserted_;  // only in a lent cache
};

// Reads versions of any logical key, through the cache if there is one and it keeps such keys.
class NodeReader {
 public:
  // The cache must be of the state that `reader` shows.
  NodeReader(const env::KvReader& reader, NodeCache* cache) : reader_(reader), cache_(cache) {}

  // The newest version at or below `ts`; a tombstone with timestamp 0 if there is none. The result
  // is valid until the next use of this reader or of its cache.
  absl::StatusOr<const Versioned*> At(absl::string_view key, Timestamp ts);

 private:
  absl::Status Load(absl::string_view key, Timestamp ts);

  const env::KvReader& reader_;
  NodeCache* const cache_;
  Versioned loaded_;
};

// Requires the logical key of a node.
ElementId NodeOfKey(absl::string_view node_key);

}  // namespace graphdb::storage
