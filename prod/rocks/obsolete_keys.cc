#include "prod/rocks/obsolete_keys.h"

#include <rocksdb/metadata.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "prod/env/thread_priority.h"
#include "prod/rocks/idle_compaction.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {
namespace {

using KeySpan = std::pair<std::string, std::string>;

constexpr std::chrono::seconds kObsoletePoll(1);
constexpr size_t kSampledKeys = 256;  // of each file
constexpr double kObsoleteShareMin = 0.125;

class SelectingFilter final : public rocksdb::CompactionFilter {
 public:
  explicit SelectingFilter(const std::map<ShardId, ObsoleteKeys::FilterRef>& filters) {
    for (const auto& [shard, filter] : filters) {
      for (const KeySpan& range : filter->ranges) by_end_[range.second] = {range.first, filter};
    }
  }

  const char* Name() const override { return "GraphdbObsoleteKeys"; }
  bool Filter(int, const rocksdb::Slice& slice, const rocksdb::Slice&, std::string*,
              bool*) const override {
    const absl::string_view key = ToView(slice);
    if (by_end_.empty() || key < by_end_.begin()->second.first) return false;
    const auto range = by_end_.upper_bound(key);
    return range != by_end_.end() && key >= range->second.first && range->second.second->drops(key);
  }

 private:
  // The beginning and the filter of each range.
  std::map<std::string, std::pair<std::string, ObsoleteKeys::FilterRef>, std::less<>> by_end_;
};

// The highest share of keys to drop, among samples at the beginnings of the range and of its files.
double ObsoleteShare(rocksdb::DB& db, const KeySpan& range, const env::KvFilter& filter) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  std::set<std::string> starts = {range.first};
  for (const rocksdb::LiveFileMetaData& file : files) {
    if (file.smallestkey > range.first && file.smallestkey < range.second) {
      starts.insert(file.smallestkey);
    }
  }
  const rocksdb::Slice end(range.second);
  rocksdb::ReadOptions options;
  options.total_order_seek = true;
  options.fill_cache = false;
  options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(options));
  double highest = 0;
  for (const std::string& start : starts) {
    size_t keys = 0;
    size_t obsolete = 0;
    for (it->Seek(start); it->Valid() && keys < kSampledKeys; it->Next(), ++keys) {
      obsolete += filter.drops(ToView(it->key())) ? 1 : 0;
    }
    if (keys == 0) continue;
    highest = std::max(highest, static_cast<double>(obsolete) / static_cast<double>(keys));
  }
  return highest;
}

// Returns false if the disk has no room. A failure of the disk becomes RocksDB's background error,
// which the next write reports.
bool CompactSpan(rocksdb::DB& db, const KeySpan& span) {
  const rocksdb::Range range(span.first, span.second);
  uint64_t bytes = 0;
  db.GetApproximateSizes(&range, 1, &bytes).PermitUncheckedError();
  if (!HasRoomToCompact(db, bytes)) return false;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  db.CompactRange(options, &range.start, &range.limit).PermitUncheckedError();
  return true;
}

}  // namespace

void ObsoleteKeys::Start(rocksdb::DB& db, std::function<void()> compacted) {
  db_ = &db;
  compacted_ = std::move(compacted);
}

void ObsoleteKeys::Stop() {
  if (!thread_.has_value()) return;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  wake_.notify_one();
  db_->DisableManualCompaction();
  thread_->join();
}

void ObsoleteKeys::Set(ShardId shard, FilterRef filter) {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (filter == nullptr) {
      waiting_.erase(shard);
      in_force_.erase(shard);
      return;
    }
    waiting_[shard] = {std::move(filter), db_->GetLatestSequenceNumber()};
  }
  if (!thread_.has_value()) thread_.emplace([this] { Run(); });
  wake_.notify_one();
}

std::unique_ptr<rocksdb::CompactionFilter> ObsoleteKeys::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context&) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return in_force_.empty() ? nullptr : std::make_unique<SelectingFilter>(in_force_);
}

void ObsoleteKeys::Run() {
  UseBackgroundPriority();
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stop_) {
    for (const auto& [shard, request] : std::map(waiting_)) {
      if (stop_) return;
      lock.unlock();
      const bool served = Serve(shard, request);
      lock.lock();
      const auto now = waiting_.find(shard);
      if (served && now != waiting_.end() && now->second.filter == request.filter) {
        waiting_.erase(now);
      }
    }
    wake_.wait_for(lock, kObsoletePoll, [this] { return stop_; });
    wake_.wait(lock, [this] { return stop_ || !waiting_.empty(); });
  }
}

bool ObsoleteKeys::HasEarlierSnapshot(uint64_t sequence) const {
  using Properties = rocksdb::DB::Properties;
  uint64_t oldest = 0;
  uint64_t count = 0;
  // The sequence is 0 if there is no snapshot. One that is taken between the two calls only delays.
  return !db_->GetIntProperty(Properties::kOldestSnapshotSequence, &oldest) ||
         !db_->GetIntProperty(Properties::kNumSnapshots, &count) ||
         (count > 0 && oldest < sequence);
}

bool ObsoleteKeys::Serve(ShardId shard, const Request& request) {
  if (HasEarlierSnapshot(request.sequence)) return false;
  for (const KeySpan& range : request.filter->ranges) {
    const double share = ObsoleteShare(*db_, range, *request.filter);
    if (share == 0) continue;
    if (!HasRoomToCompact(*db_) || !db_->Flush(rocksdb::FlushOptions()).ok()) return false;
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      const auto now = waiting_.find(shard);
      if (now == waiting_.end() || now->second.filter != request.filter) return true;
      in_force_[shard] = request.filter;
    }
    if (share < kObsoleteShareMin) continue;
    if (!CompactSpan(*db_, range)) return false;
    compacted_();
  }
  return true;
}

}  // namespace graphdb::prod
