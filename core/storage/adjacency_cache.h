// AdjacencyCache: the edges of recently expanded nodes, as read from the engine,
// least recently used first out. `storage.cache_size` counts its lists.
//
//   cache.OnBatch(batch);                    // whoever writes says so
//   GRAPHDB_ASSIGN_OR_RETURN(PackedPage page, ScanThrough(engine, &cache, range, options));
//
// A list is what one EdgeRange holds: the edges of a node in one direction, of
// all types or of one. It holds what is visible from the newest change of the
// range on; so it answers every read at or above that timestamp until the next
// change, and no read below it.
//
// Invariants:
//   1. A list is complete, and nothing is newer than it: it was read from the
//      engine's present state (never from an older snapshot), and `valid_from`
//      is the newest version among its keys, tombstones included.
//   2. Every version written to an edge key is followed by OnWrite or OnBatch
//      before the next read through the cache; replacing the engine's content
//      (snapshot install, move) by Clear.
//   3. No more than `lists_max` lists and kBytesMax bytes, none longer than
//      `list_edges_max` or kListBytesMax: a supernode is streamed, not cached.
//   4. What a caller sees is the same with and without the cache, but for where
//      pages end.
//
// Deterministic thread only; one cache per engine.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::storage {

// A ScanPage whose entries are packed (packed_versions.h).
struct PackedPage {
  std::string packed;
  uint32_t entries = 0;
  std::optional<std::string> next;
};
PackedPage Pack(ScanPage page);

struct AdjacencyList {
  Timestamp valid_from;  // newest version among the keys; 0: there is none
  PackedPage page;       // in key order: by type, far end, id
};
using AdjacencyRef = std::shared_ptr<const AdjacencyList>;

class AdjacencyCache {
 public:
  static constexpr size_t kListEdgesMax = 4096;
  static constexpr size_t kListBytesMax = 1 << 20;
  static constexpr size_t kBytesMax = size_t{256} << 20;

  // 0: caches nothing.
  explicit AdjacencyCache(size_t lists_max, size_t list_edges_max = kListEdgesMax)
      : lists_max_(lists_max), list_edges_max_(list_edges_max) {}

  // Null: read the engine. Counts a hit or a miss. `prefix` is the begin of an
  // edge range.
  AdjacencyRef Find(absl::string_view prefix, Timestamp ts);
  // The size of the list that Find would return; unset if it would return null.
  std::optional<size_t> BytesOf(absl::string_view prefix, Timestamp ts) const;
  // Not kept where it is longer than the limits.
  void Insert(absl::string_view prefix, AdjacencyRef list);
  // A version of this logical key was written (any key; only edges matter).
  void OnWrite(absl::string_view logical_key);
  // What the batch changes among the edges; it is about to be written.
  void OnBatch(const env::KvBatch& batch);
  void Clear();

  // Returns a cache of its own for a read of `ranges` on a worker, with the lists that are here.
  // The read must use a snapshot of the engine's present state.
  std::unique_ptr<AdjacencyCache> Lend(const std::vector<KeyRange>& ranges, Timestamp ts);
  // Keeps the lists that the read has added, unless an edge has changed since Lend.
  void TakeBack(const AdjacencyCache& lent);

  // Calls `visit` with the prefix and the AdjacencyList of each entry.
  template <typename F>
  void ForEach(F visit) const {
    for (const Kept& kept : lru_) visit(kept.prefix, *kept.list);
  }
  size_t lists() const { return lru_.size(); }
  size_t bytes() const { return bytes_; }
  uint64_t hits() const { return hits_; }
  uint64_t misses() const { return misses_; }

 private:
  struct Kept {
    std::string prefix;
    AdjacencyRef list;
    size_t bytes;
    bool borrowed = false;
  };
  using Lru = std::list<Kept>;  // newest first
  void Erase(absl::string_view prefix);

  const size_t lists_max_;
  const size_t list_edges_max_;
  Lru lru_;
  size_t bytes_ = 0;
  LookupMap<std::string, Lru::iterator> index_;
  uint64_t hits_ = 0;
  uint64_t misses_ = 0;
  uint64_t generation_ = 0;  // rises when an edge changes; of a lent cache, that of its lender
};

// ScanAt of the engine's present state; where `range` is all edges of a node in
// one direction, of all types or of one, the list comes from the cache, or else
// from the engine and is then kept if invariant 1 allows.
absl::StatusOr<PackedPage> ScanThrough(const env::KvReader& engine, AdjacencyCache* cache,
                                       const KeyRange& range, const ScanOptions& options);

}  // namespace graphdb::storage
