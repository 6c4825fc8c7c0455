// ObsoleteKeys: KvEngine::DropInCompaction for RocksDB.
//
// For each filter, a thread samples the table files of its ranges. If it meets keys to drop, it
// flushes, waits for the earlier snapshots, and then lets all compactions use the filter. Where
// those keys are an eighth of a file, it compacts the range, because nothing else might for long.
//
// Private to this package. Thread-safe.
#pragma once

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"

namespace graphdb::prod {

class ObsoleteKeys final : public rocksdb::CompactionFilterFactory {
 public:
  using FilterRef = std::shared_ptr<const env::KvFilter>;

  // `compacted` is called on the thread after each compaction of its own.
  void Start(rocksdb::DB& db, std::function<void()> compacted);
  // Required before the database is closed. It cancels the database's manual compactions.
  void Stop();
  // All earlier batches must have reached the database.
  void Set(ShardId shard, FilterRef filter);

  const char* Name() const override { return "GraphdbObsoleteKeys"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  struct Request {
    FilterRef filter;
    uint64_t sequence = 0;  // of the last batch before it
  };

  void Run();
  // Returns false if it has to be tried again later.
  bool Serve(ShardId shard, const Request& request);
  bool HasEarlierSnapshot(uint64_t sequence) const;

  rocksdb::DB* db_ = nullptr;
  std::function<void()> compacted_;
  std::mutex mutex_;
  std::condition_variable wake_;
  // These three are guarded by mutex_.
  std::map<ShardId, Request> waiting_;
  std::map<ShardId, FilterRef> in_force_;
  bool stop_ = false;
  std::optional<std::thread> thread_;  // from the first filter on
};

}  // namespace graphdb::prod
