// IdleCompaction: when writes have stopped, flushes the memtable and merges level 0 into the level
// below it. A search of the engine visits every memtable and level-0 file, and RocksDB itself
// leaves them as they are until more writes arrive.
//
// The work is bounded by the size of that level, and it is done only after many writes, so a
// workload that often pauses does not rewrite the level each time.
//
// It also compacts the whole engine when a fifth of its entries are tombstones, which RocksDB would
// keep, with the data beneath them, until enough new data pushes them down. That rewrites at most
// five entries for each tombstone, and happens only once in five minutes while writes continue.
// RocksDB's own trigger for files with many tombstones does not fit, because every flushed file has
// many and overlaps the whole graph.
//
// Private to this package. It runs on a thread of its own, and ends before the database is closed.
#pragma once

#include <rocksdb/db.h>

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

namespace graphdb::prod {

// A full disk stops the node, so optional work must not fill it.
bool HasRoomToCompact(rocksdb::DB& db, uint64_t output_bytes = 0);

class IdleCompaction {
 public:
  // `done` is called on that thread after each compaction.
  IdleCompaction(rocksdb::DB& db, std::function<void()> done);
  // Cancels all background work of the database, which must be closed next.
  ~IdleCompaction();
  IdleCompaction(const IdleCompaction&) = delete;
  IdleCompaction& operator=(const IdleCompaction&) = delete;

 private:
  // `compacted` is the sequence number from which writes are counted.
  void Run(uint64_t compacted);
  // Returns false when the thread is to end.
  bool WaitOnePeriod();
  // Returns false if it has to be tried again, as when RocksDB is compacting the same files.
  bool Compact();
  // Returns whether it has compacted the engine.
  bool DropTombstones();

  rocksdb::DB& db_;
  const std::function<void()> done_;
  uint64_t tombstones_left_ = 0;  // by the last such compaction, for the sake of snapshots
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stop_ = false;   // guarded by mutex_
  std::thread thread_;  // last: it uses the others
};

}  // namespace graphdb::prod
