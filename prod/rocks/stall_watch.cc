#include "prod/rocks/stall_watch.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"

namespace graphdb::prod {
namespace {

using Properties = rocksdb::DB::Properties;

// A lookup reads only the files that cover its key. The files of an ingested shard do not overlap,
// so many more of them are harmless than of the files that flushes write.
constexpr uint64_t kLevel0DepthMax = 30;
constexpr uint64_t kLevel0FilesMax = 500;
constexpr uint64_t kPendingCompactionBytesMax = uint64_t{64} << 30;

uint64_t IntProperty(rocksdb::DB& db, const std::string& name) {
  uint64_t value = 0;
  db.GetIntProperty(name, &value);
  return value;
}

}  // namespace

uint64_t Level0Depth(rocksdb::DB& db) {
  rocksdb::ColumnFamilyMetaData family;
  db.GetColumnFamilyMetaData(&family);
  std::vector<std::pair<std::string, bool>> bounds;  // true at the end of a file
  for (const rocksdb::SstFileMetaData& file : family.levels.front().files) {
    bounds.emplace_back(file.smallestkey, false);
    bounds.emplace_back(file.largestkey, true);
  }
  std::sort(bounds.begin(), bounds.end());
  uint64_t open = 0;
  uint64_t depth = 0;
  for (const auto& [key, ends] : bounds) {
    open = ends ? open - 1 : open + 1;
    depth = std::max(depth, open);
  }
  return depth;
}

void StallWatch::LiftLimits(rocksdb::Options* options) {
  constexpr int kOutOfReach = 1 << 20;
  options->max_write_buffer_number = kOutOfReach;
  options->level0_slowdown_writes_trigger = kOutOfReach;
  options->level0_stop_writes_trigger = kOutOfReach;
  options->soft_pending_compaction_bytes_limit = 0;
  options->hard_pending_compaction_bytes_limit = 0;
}

// After a soft error of a compaction, such as a lack of space, RocksDB accepts writes and repeats
// the compaction. It accepts writes after some errors of flushes too, but never flushes again.
void StallWatch::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) {
  changed_ = true;
  if (reason == rocksdb::BackgroundErrorReason::kCompaction &&
      error->severity() < rocksdb::Status::kHardError) {
    return;
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!failed_.exchange(true)) failure_ = *error;
}

// RocksDB recovers by itself from a full disk once there is space again.
void StallWatch::OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) {
  if (!info.new_bg_error.ok()) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  failure_ = rocksdb::Status::OK();
  failed_ = false;
  changed_ = true;
}

rocksdb::Status StallWatch::Failure() const {
  if (!failed_) return rocksdb::Status::OK();
  const std::lock_guard<std::mutex> lock(mutex_);
  return failure_;
}

bool StallWatch::Stalled(rocksdb::DB& db) {
  if (stalled_ || (changed_ && changed_.exchange(false))) {
    const bool was_stalled = std::exchange(stalled_, !failed_ && IsBehind(db));
    if (stalled_ && !was_stalled) ++stalls_;
  }
  return stalled_;
}

bool StallWatch::IsBehind(rocksdb::DB& db) {
  return IntProperty(db, Properties::kNumImmutableMemTable) + 1 >= kWriteBuffersMax ||
         IntProperty(db, Properties::kEstimatePendingCompactionBytes) >=
             kPendingCompactionBytesMax ||
         IsLevel0Full(db);
}

bool StallWatch::IsLevel0Full(rocksdb::DB& db) {
  std::string text;
  uint64_t files = 0;
  db.GetProperty(Properties::kNumFilesAtLevelPrefix + "0", &text);
  if (!absl::SimpleAtoi(text, &files) || files < kLevel0DepthMax) return false;
  if (files >= kLevel0FilesMax) return true;
  const uint64_t version = IntProperty(db, Properties::kCurrentSuperVersionNumber);
  if (std::exchange(measured_version_, version) != version) level0_depth_ = Level0Depth(db);
  return level0_depth_ >= kLevel0DepthMax;
}

}  // namespace graphdb::prod
