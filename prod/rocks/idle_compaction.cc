#include "prod/rocks/idle_compaction.h"

#include <rocksdb/convenience.h>
#include <rocksdb/metadata.h>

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

// A full disk stops the node, so optional work must not fill it.
bool HasRoom(rocksdb::DB& db) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(db.GetName(), error);
  return !error && space.available >= kFreeBytesMin;
}

}  // namespace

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
  while (WaitOnePeriod()) {
    const uint64_t before = std::exchange(written, db_.GetLatestSequenceNumber());
    if (written - before > kIdleWritesMax || written - compacted < kWritesBetweenMin) continue;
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
  if (!HasRoom(db_) || !db_.Flush(rocksdb::FlushOptions()).ok()) return true;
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

}  // namespace graphdb::prod
