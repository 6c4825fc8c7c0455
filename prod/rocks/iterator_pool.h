// IteratorPool: makes the iterators of one reader. Creating a RocksDB iterator costs more than a
// seek, so one that is no longer needed serves the next range of the same state.
//
// A range within one element (a node, a relationship, or the edges of a node) is searched by
// prefix, which lets Bloom filters skip the memtables and files that lack the element.
//
// Private to this package. Thread-safe; the pool outlives its iterators.
#pragma once

#include <rocksdb/db.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>

#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"

namespace graphdb::prod {

// Graph, tag, slot and id (docs/formats/keys.md). Any other length would be correct, but slower.
inline constexpr size_t kElementPrefixBytes = 13;

// Whether all keys of the range begin with the prefix of `lower`.
bool IsWithinPrefix(absl::string_view lower, absl::string_view upper);

class IteratorPool {
  struct Cursor;

 public:
  // The RocksDB iterators of all pools of one database. A node that stops abandons its suspended
  // tasks with their readers, and RocksDB aborts if it is closed before its iterators.
  class OpenCursors {
   public:
    ~OpenCursors();  // closes them

   private:
    friend struct Cursor;

    std::mutex mutex_;
    std::set<Cursor*> cursors_;  // guarded by mutex_
  };

  // If `snapshot` is null, each iterator shows the state at the time of Iterate.
  IteratorPool(rocksdb::DB& db, OpenCursors& open, const rocksdb::Snapshot* snapshot);
  ~IteratorPool();

  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower, absl::string_view upper);
  // Without a snapshot, it must be called between a change of the database and a read of that
  // change.
  void Outdate();

 private:
  class Iterator;

  std::unique_ptr<Cursor> Take(bool by_prefix);
  void GiveBack(std::unique_ptr<Cursor> cursor);

  rocksdb::DB& db_;
  OpenCursors& open_;
  const rocksdb::Snapshot* const snapshot_;
  std::mutex mutex_;
  uint64_t state_ = 0;                            // guarded by mutex_
  std::array<std::unique_ptr<Cursor>, 2> spare_;  // guarded by mutex_; the second is by prefix
};

}  // namespace graphdb::prod
