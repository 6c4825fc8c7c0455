// FileVerifier: compares the table files and the manifest of an open database with their checksums.
//
//   1. Table files are read past the block cache and, if the file system allows direct reads, past
//      the kernel's cache. So the disk is checked, and neither cache loses its contents.
//   2. No file is kept alive. One that a compaction replaces meanwhile is skipped, because the
//      compaction has checked the blocks that it used.
//
// Private to this package. One thread at a time calls Run; any thread may call Cancel.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/env/kv_engine.h"
#include "prod/rocks/observed_env.h"

namespace graphdb::prod {

// The paths of the table files in `folder` whose footer or index is damaged. RocksDB blames the
// manifest for some of those when it opens a database.
std::vector<std::string> TablesThatDoNotOpen(const rocksdb::Options& options,
                                             const std::string& folder);

class FileVerifier {
 public:
  // `after_read` may sleep.
  explicit FileVerifier(rocksdb::DB& db, std::function<void()> after_read = [] {});

  // Returns what KvEngine::Verify reports, or kCancelled.
  absl::Status Run(const env::KvVerification& what);
  // Ends the present run at its next read, and all later runs.
  void Cancel();

 private:
  using Clock = std::chrono::steady_clock;

  absl::Status VerifyManifest();
  absl::Status VerifyTable(const rocksdb::LiveFileMetaData& file);
  rocksdb::Status ReadTable(const std::string& path, bool direct);
  bool IsLive(const rocksdb::LiveFileMetaData& file);
  // Waits until the rate has paid for a read. Returns false if the run is cancelled.
  bool Pace(size_t bytes);

  rocksdb::DB& db_;
  ObservedEnv env_;
  uint64_t bytes_per_second_ = 0;
  Clock::time_point paid_until_;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool cancelled_ = false;  // guarded by mutex_
};

}  // namespace graphdb::prod
