// RocksKv: env::KvEngine on RocksDB without its WAL (rule L5): one column
// family, so a flush is a prefix of all writes; the node's own log repeats what
// a crash takes.
//
//   auto engine = RocksKv::Open({.folder = "/var/lib/graphdb/engine", .post = post});
//
// What is durable: each Write notes (sequence, shard, index); a finished flush
// says through which sequence, and the listener hears the risen tokens.
// The folder carries a format marker, docs/formats/engine.md; a newer one, or an
// engine without one, is refused (kFailedPrecondition).
//
// Methods on the deterministic thread only; `post` must be thread-safe and must
// accept callbacks until the engine is destroyed. Snapshots and iterators are
// destroyed before the engine. RocksDB is not visible in this header.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/env/durable_tokens.h"
#include "core/env/kv_engine.h"

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace graphdb::prod {

inline constexpr uint32_t kEngineFormatVersion = 1;

// The bytes of the marker file: docs/formats/engine.md.
inline constexpr char kEngineMarkerName[] = "GRAPHDB-ENGINE";
std::string EncodeEngineMarker(uint32_t version);
absl::StatusOr<uint32_t> DecodeEngineMarker(absl::string_view bytes);

class RocksKv : public env::KvEngine {
 public:
  using Callback = absl::AnyInvocable<void()>;
  using Post = std::function<void(Callback)>;

  struct Options {
    std::string folder;
    Post post;
    uint64_t block_cache_bytes = 256 << 20;
    uint64_t write_buffer_bytes = 64 << 20;
    uint32_t compaction_threads = 1;
    uint32_t subcompactions = 1;  // threads that share a compaction out of level 0, or a manual one
    // If set, Write never waits and the caller must watch Stalled. Otherwise RocksDB delays Write.
    bool reports_stalls = false;
    // If set, the error of a large write is returned by later calls (write_queue.h).
    bool queues_large_writes = false;
    bool compacts_when_idle = false;  // see idle_compaction.h
    // If set, a batch that only deletes ranges is followed by their compaction, to free the space.
    bool reclaims_ranges = false;
    rocksdb::Env* env = nullptr;  // null: the system's; tests bring a crash-capable one
  };

  static absl::StatusOr<std::unique_ptr<RocksKv>> Open(Options options);
  ~RocksKv() override;

  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;
  std::unique_ptr<env::KvReader> Snapshot() override;
  void RequestFlush(Done done) override;
  void SetDurableListener(DurableListener listener) override;
  bool Stalled() const override;
  void LimitBackgroundWork(uint32_t percent) override;
  bool AvoidDisk(bool avoid) const override;
  std::unique_ptr<env::SortedLoad> NewLoad() override;
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override;
  std::unique_ptr<env::Sorter> NewSorter(size_t memory_bytes) override;
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override;
  void Verify(env::KvVerification what, Done done) override;
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;

  // Adopts table files with disjoint key ranges, atomically and durably, and removes their names.
  absl::Status Ingest(const std::vector<std::string>& files);
  // Does the work of Verify on the calling thread, at full speed.
  absl::Status VerifyFiles() const;

  struct Statistics {
    uint64_t table_bytes = 0;
    uint64_t level0_files = 0;
    uint64_t memtable_bytes = 0;
    uint64_t block_cache_bytes = 0;
    uint64_t pending_compaction_bytes = 0;
    uint64_t running_compactions = 0;
    uint64_t compactions = 0;  // since Open, as `stalls`; both need Options::reports_stalls
    uint64_t stalls = 0;
    uint64_t deferred_reads = 0;  // times that AvoidDisk has returned true
  };
  // Any thread.
  Statistics statistics() const;

 private:
  struct Impl;
  explicit RocksKv(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
