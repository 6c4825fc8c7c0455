// StallWatch: decides when flushes or compactions have fallen behind, in place of RocksDB's own
// write stalls.
//
// Private to this package. RocksDB calls the listener's methods on its own threads.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <mutex>

namespace graphdb::prod {

inline constexpr int kWriteBuffersMax = 4;

// The largest number of files in level 0 that cover one key.
uint64_t Level0Depth(rocksdb::DB& db);

class StallWatch : public rocksdb::EventListener {
 public:
  // Moves RocksDB's limits so far out that a caller who watches Stalled never meets them.
  static void LiftLimits(rocksdb::Options* options);

  void OnMemTableSealed(const rocksdb::MemTableInfo&) override { changed_ = true; }
  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { changed_ = true; }
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    ++compactions_;
    changed_ = true;
  }
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override;

  // The background error that RocksDB cannot work around, if any. Write must return it. Any thread.
  rocksdb::Status Failure() const;
  // Deterministic thread only. Nothing stalls after a Failure, so that the next Write reports it.
  bool Stalled(rocksdb::DB& db);

  uint64_t compactions() const { return compactions_; }
  uint64_t stalls() const { return stalls_; }

 private:
  bool IsBehind(rocksdb::DB& db);
  bool IsLevel0Full(rocksdb::DB& db);

  std::atomic<bool> changed_{true};
  std::atomic<bool> failed_{false};
  mutable std::mutex mutex_;
  rocksdb::Status failure_;  // guarded by mutex_
  std::atomic<uint64_t> compactions_{0};
  std::atomic<uint64_t> stalls_{0};
  bool stalled_ = false;
  // Listing the files is slow, so the depth is kept until the set of files changes.
  uint64_t measured_version_ = 0;
  uint64_t level0_depth_ = 0;
};

}  // namespace graphdb::prod
