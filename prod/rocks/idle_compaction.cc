#include "prod/rocks/idle_compaction.h"

#include <rocksdb/convenience.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "prod/env/thread_priority.h"

namespace graphdb::prod {
namespace {

constexpr std::chrono::seconds kPeriod(1);
// Both count keys. An idle node still writes a few for its own records.
constexpr uint64_t kIdleWritesMax = 200;  // in one period
constexpr uint64_t kWritesBetweenMin = 500'000;
constexpr uint64_t kFreeBytesMin = uint64_t{1} << 30;
constexpr uint64_t kTombstonesMin = 10'000;
constexpr uint64_t kEntriesPerTombstoneMax = 5;
// Tombstones are counted after this many periods without writes, or else after this many in all.
constexpr uint64_t kQuietPeriods = 10;
constexpr uint64_t kBusyPeriods = 300;

struct EntryCounts {
  uint64_t entries = 0;  // including the tombstones
  uint64_t tombstones = 0;
};

// Both are 0 if a table cannot be read.
EntryCounts CountEntries(rocksdb::DB& db) {
  using Properties = rocksdb::DB::Properties;
  EntryCounts counts;
  db.GetIntProperty(Properties::kNumEntriesActiveMemTable, &counts.entries);
  db.GetIntProperty(Properties::kNumDeletesActiveMemTable, &counts.tombstones);
  rocksdb::TablePropertiesCollection tables;
  if (!db.GetPropertiesOfAllTables(&tables).ok()) return {};
  for (const auto& [name, table] : tables) {
    counts.entries += table->num_entries;
    counts.tombstones += table->num_deletions;
  }
  return counts;
}

}  // namespace

bool HasRoomToCompact(rocksdb::DB& db, uint64_t output_bytes) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(db.GetName(), error);
  return !error && space.available >= kFreeBytesMin + output_bytes;
}

IdleCompaction::IdleCompaction(rocksdb::DB& db, std::function<void()> done)
    : db_(db),
      done_(std::move(done)),
      thread_([this, start = db.GetLatestSequenceNumber()] { Run(start); }) {}

IdleCompaction::~IdleCompaction() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  wake_.notify_one();
  rocksdb::CancelAllBackgroundWork(&db_);
  thread_.join();
}

bool IdleCompaction::WaitOnePeriod() {
  std::unique_lock<std::mutex> lock(mutex_);
  return !wake_.wait_for(lock, kPeriod, [this] { return stop_; });
}

void IdleCompaction::Run(uint64_t compacted) {
  UseBackgroundPriority();
  uint64_t written = compacted;
  uint64_t quiet = 0;
  for (uint64_t period = 1; WaitOnePeriod(); ++period) {
    const uint64_t before = std::exchange(written, db_.GetLatestSequenceNumber());
    quiet = written - before > kIdleWritesMax ? 0 : quiet + 1;
    if ((quiet == kQuietPeriods || period % kBusyPeriods == 0) && DropTombstones()) {
      compacted = written;
      done_();
    }
    if (quiet == 0 || written - compacted < kWritesBetweenMin) continue;
    if (!Compact()) continue;
    compacted = written;
    done_();
  }
}

// A failure of the disk becomes RocksDB's background error, which the next write reports.
bool IdleCompaction::Compact() {
  using Properties = rocksdb::DB::Properties;
  uint64_t running = 0;
  if (!db_.GetIntProperty(Properties::kNumRunningCompactions, &running) || running > 0)
    return false;
  if (!HasRoomToCompact(db_) || !db_.Flush(rocksdb::FlushOptions()).ok()) return true;
  rocksdb::ColumnFamilyMetaData shape;
  db_.GetColumnFamilyMetaData(&shape);
  std::vector<std::string> files;
  for (const rocksdb::SstFileMetaData& file : shape.levels.front().files) {
    files.push_back(file.name);
  }
  uint64_t level = 0;
  if (files.empty() || !db_.GetIntProperty(Properties::kBaseLevel, &level)) return true;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // that of the level
  options.output_file_size_limit = db_.GetOptions().target_file_size_base;
  return !db_.CompactFiles(options, files, static_cast<int>(level)).IsAborted();
}

bool IdleCompaction::DropTombstones() {
  const EntryCounts counts = CountEntries(db_);
  tombstones_left_ = std::min(tombstones_left_, counts.tombstones);
  if (counts.tombstones < kTombstonesMin + 2 * tombstones_left_ ||
      counts.tombstones * kEntriesPerTombstoneMax < counts.entries) {
    return false;
  }
  // Its input may stay until all of the output has been written.
  uint64_t table_bytes = 0;
  db_.GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &table_bytes);
  if (!HasRoomToCompact(db_, table_bytes)) return false;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  // A file that is only moved to the last level would keep its tombstones.
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  if (!db_.CompactRange(options, nullptr, nullptr).ok()) return false;
  tombstones_left_ = CountEntries(db_).tombstones;
  return true;
}

}  // namespace graphdb::prod
