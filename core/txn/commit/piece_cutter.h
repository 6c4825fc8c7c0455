// PieceCutter: sorts what a large transaction touched by shard and cuts it into pieces, each of
// which becomes one log entry (rule T8).
//
// The caller adds filters, ranges, then keys that were read, then nodes, edges, relationship
// records and unique keys, each kind in key order. A shard therefore knows the transaction's nodes
// when it checks an edge.
//
// Applying one large entry would occupy the event loop and delay heartbeats. Each piece is an
// ordinary prepare with its own validation, because validating all pieces at the end would again
// take time in proportion to the transaction.
//
// Invariants:
//   1. A piece has at most piece_keys items. It exceeds piece_bytes only if it has a single item.
//   2. The `vacated` ranges of a deleted node cover all of its edges, and each lies in the piece
//      that has the transaction's writes to that range.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/shard/shard_map.h"
#include "core/storage/keys.h"
#include "core/txn/commit/commit_coordinator.h"

namespace graphdb::txn {

// Appends a range that begins at or after the part's other ranges. Returns false if it overlaps or
// adjoins the last one, which is extended instead.
bool AppendRange(const std::string& begin, const std::string& end, v1::TxnPart* part);

class PieceCutter {
 public:
  // Every piece has the fields of `common`.
  PieceCutter(shard::ShardMap map, size_t piece_keys, size_t piece_bytes, v1::TxnPart common);

  // They go into the first piece of every shard. Further pieces take those with hashes that do not
  // fit.
  void AddFilters(const std::vector<v1::NodeFilter>& filters);
  void AddRange(const std::string& begin, const std::string& end);
  void AddRead(std::string key);
  void AddWrite(v1::TxnWrite write);

  // A single part is whole if it did not have to be cut. Sets `home` to the part with `home_slot`.
  std::vector<CommitPart> Finish(Slot home_slot, size_t* home) &&;

 private:
  struct Shard {
    CommitPart out;  // `out.part` is the open piece
    size_t keys = 0;
    size_t bytes = 0;
    std::deque<storage::KeyRange> vacating;  // of deleted nodes whose edges are yet to come
    bool inside = false;                     // an edge of the first of them has come
  };

  Shard& ShardOf(absl::string_view key);
  bool Fits(const Shard& shard, size_t bytes) const;
  // Counts an item into the open piece, or into a new one if it does not fit.
  void Reserve(size_t bytes, Shard* shard) const;
  void Cut(Shard* shard) const;
  void ReserveEdge(const std::string& key, size_t bytes, Shard* shard) const;

  const shard::ShardMap map_;
  const size_t piece_keys_;
  const size_t piece_bytes_;
  const v1::TxnPart common_;
  std::map<ShardId, Shard> shards_;
};

}  // namespace graphdb::txn
