#include "prod/rocks/rocks_kv.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <functional>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/env/failed_reader.h"
#include "prod/env/job_thread.h"
#include "prod/env/thread_priority.h"
#include "prod/rocks/btree_memtable.h"
#include "prod/rocks/compaction_pacer.h"
#include "prod/rocks/file_sorter.h"
#include "prod/rocks/file_verifier.h"
#include "prod/rocks/idle_compaction.h"
#include "prod/rocks/info_log.h"
#include "prod/rocks/iterator_pool.h"
#include "prod/rocks/manifest_guard.h"
#include "prod/rocks/nowait_files.h"
#include "prod/rocks/obsolete_keys.h"
#include "prod/rocks/read_watch.h"
#include "prod/rocks/rocks_common.h"
#include "prod/rocks/stall_watch.h"
#include "prod/rocks/table_load.h"
#include "prod/rocks/tag_partitioner.h"
#include "prod/rocks/write_queue.h"

namespace graphdb::prod {
namespace {

constexpr absl::string_view kMarkerMagic = "GDBENGIN";
constexpr size_t kMarkerBytes = 16;
// Of the files of a load that has not been ingested. RocksDB leaves such names alone.
constexpr absl::string_view kLoadPrefix = "load-";
// A flushed file spans all keys, so each compaction of level 0 rewrites the whole next level, also
// for the tiny flushes before ingestions. Below that level, compactions move one tag at a time.
constexpr uint64_t kBaseLevelBytes = uint64_t{48} << 20;
// A file that reached the disk only with its final sync would hold up the syncs of the Raft log.
constexpr uint64_t kWritebackBytes = uint64_t{1} << 20;
constexpr int kBloomBitsPerKey = 10;
constexpr double kMemtableFilterShare = 0.02;
// Each shard of the block cache needs room for the index block of a table file.
constexpr uint64_t kCacheShardBytesMin = uint64_t{4} << 20;
constexpr int kCacheShardBitsMax = 4;

absl::StatusOr<std::optional<std::string>> GetFrom(rocksdb::DB& db,
                                                   const rocksdb::Snapshot* snapshot,
                                                   absl::string_view key) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  std::string value;
  const rocksdb::Status status = WatchedGet(db, options, ToSlice(key), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return ToStatus(status);
  return std::optional<std::string>(std::move(value));
}

// Returns the batch's last sequence number. Requires that no other thread writes.
absl::StatusOr<uint64_t> WriteTo(rocksdb::DB& db, const env::KvBatch& batch) {
  constexpr size_t kFramingBytes = 12;  // of the batch, and at most of each operation
  size_t bytes = kFramingBytes;
  for (const env::KvBatch::Op& op : batch.ops()) {
    bytes += op.key.size() + op.value.size() + kFramingBytes;
  }
  rocksdb::WriteBatch out(bytes);
  for (const env::KvBatch::Op& op : batch.ops()) {
    switch (op.kind) {
      case env::KvBatch::Kind::kPut:
        out.Put(op.key, op.value);
        break;
      case env::KvBatch::Kind::kDelete:
        out.Delete(op.key);
        break;
      case env::KvBatch::Kind::kDeleteRange:
        if (op.key < op.value) out.DeleteRange(op.key, op.value);
        break;
    }
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  GRAPHDB_RETURN_IF_ERROR(ToStatus(db.Write(options, &out)));
  return db.GetLatestSequenceNumber();
}

class RocksSnapshot : public env::KvReader {
 public:
  RocksSnapshot(rocksdb::DB& db, IteratorPool::OpenCursors& cursors)
      : db_(db), snapshot_(&db), iterators_(db, cursors, snapshot_.snapshot()) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return GetFrom(db_, snapshot_.snapshot(), key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return iterators_.Iterate(lower, upper);
  }

 private:
  rocksdb::DB& db_;
  mutable rocksdb::ManagedSnapshot snapshot_;
  mutable IteratorPool iterators_;
};

// What posted callbacks share with the engine; they may outlive it. Deterministic
// thread only.
struct Tokens {
  bool alive = true;
  env::DurableTokens durable;
  env::KvEngine::DurableListener listener;

  void Through(uint64_t sequence) {
    if (!alive) return;
    for (const auto& [shard, index] : durable.Through(sequence)) {
      if (listener) listener(shard, index);
    }
  }
};

// Called by RocksDB's own threads.
class FlushListener : public rocksdb::EventListener {
 public:
  FlushListener(RocksKv::Post post, std::shared_ptr<Tokens> tokens, ManifestGuard* manifest)
      : post_(std::move(post)), tokens_(std::move(tokens)), manifest_(manifest) {}

  // The file is in the synced manifest by now. With one column family memtables
  // are committed in order, so all up to its last sequence is durable.
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override {
    manifest_->Record(*db);
    post_([tokens = tokens_, sequence = info.largest_seqno] { tokens->Through(sequence); });
  }

 private:
  const RocksKv::Post post_;
  const std::shared_ptr<Tokens> tokens_;
  ManifestGuard* const manifest_;
};

// At the default priority a compaction would take the processor from statements and logins.
class CompactionPriority : public rocksdb::EventListener {
 public:
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    UseBackgroundPriority();
  }
};

// Whole and durable, or not there.
rocksdb::Status WriteMarker(rocksdb::Env* env, const std::string& folder) {
  const std::string path = folder + "/" + kEngineMarkerName;
  const std::string temporary = path + ".tmp";
  rocksdb::Status status = rocksdb::WriteStringToFile(env, EncodeEngineMarker(kEngineFormatVersion),
                                                      temporary, /*should_sync=*/true);
  if (status.ok()) status = env->RenameFile(temporary, path);
  std::unique_ptr<rocksdb::Directory> directory;
  if (status.ok()) status = env->NewDirectory(folder, &directory);
  if (status.ok()) status = directory->Fsync();
  return status;
}

void RemoveLoads(rocksdb::Env* env, const std::string& folder) {
  std::vector<std::string> names;
  env->GetChildren(folder, &names).PermitUncheckedError();
  for (const std::string& name : names) {
    if (!absl::StartsWith(name, kLoadPrefix)) continue;
    env->DeleteFile(absl::StrCat(folder, "/", name)).PermitUncheckedError();
  }
}

bool OnlyDeletesRanges(const env::KvBatch& batch) {
  return !batch.empty() && std::all_of(batch.ops().begin(), batch.ops().end(), [](const auto& op) {
    return op.kind == env::KvBatch::Kind::kDeleteRange;
  });
}

// A failure of the disk becomes RocksDB's background error, which the next write reports.
void CompactRanges(rocksdb::DB& db, const env::KvBatch& deletions) {
  constexpr uint64_t kBytesMin = 64u << 10;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  if (!db.Flush(rocksdb::FlushOptions()).ok()) return;
  for (const env::KvBatch::Op& op : deletions.ops()) {
    const rocksdb::Range range(op.key, op.value);
    uint64_t bytes = 0;
    if (!db.GetApproximateSizes(&range, 1, &bytes).ok() || bytes < kBytesMin) continue;
    if (!db.CompactRange(options, &range.start, &range.limit).ok()) return;
  }
}

absl::Status CheckFormat(rocksdb::Env* env, const std::string& folder) {
  GRAPHDB_RETURN_IF_ERROR(ToStatus(env->CreateDirIfMissing(folder)));
  const std::string path = folder + "/" + kEngineMarkerName;
  if (!env->FileExists(path).ok()) {
    if (env->FileExists(folder + "/CURRENT").ok()) {
      return absl::FailedPreconditionError(
          absl::StrCat("engine: ", folder, " holds a RocksDB without ", kEngineMarkerName,
                       "; expected one made by graphdb"));
    }
    return ToStatus(WriteMarker(env, folder));
  }
  std::string bytes;
  GRAPHDB_RETURN_IF_ERROR(ToStatus(rocksdb::ReadFileToString(env, path, &bytes)));
  const absl::StatusOr<uint32_t> decoded = DecodeEngineMarker(bytes);
  if (!decoded.ok()) {
    return absl::Status(decoded.status().code(),
                        absl::StrCat(decoded.status().message(), " (in ", folder, ")"));
  }
  const uint32_t version = *decoded;
  if (version == kEngineFormatVersion) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("engine: ", path, ": format version ", version,
                                                    "; this program reads version ",
                                                    kEngineFormatVersion));
}

// A bad sector gives an error instead of wrong bytes, and so does a file system with checksums.
// RocksDB keeps only the text of the error.
bool IsUnreadableTable(absl::string_view text) {
  const auto ends_with = [text](int error) {
    return absl::EndsWith(text, ".sst: " + std::generic_category().message(error));
  };
  return absl::StrContains(text, "read") &&
         (ends_with(EIO) || ends_with(EBADMSG) || ends_with(EUCLEAN));
}

}  // namespace

absl::Status ToStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  const std::string text = absl::StrCat("engine: ", status.ToString());
  if (IsRefusedDiskRead(status)) return absl::CancelledError(text);
  if (status.IsCorruption() || IsUnreadableTable(text)) return absl::DataLossError(text);
  if (status.IsNotFound()) return absl::NotFoundError(text);
  if (status.IsInvalidArgument()) return absl::InvalidArgumentError(text);
  if (status.IsNoSpace()) return absl::ResourceExhaustedError(text);
  if (status.IsIOError() || status.IsBusy() || status.IsTryAgain() || status.IsTimedOut()) {
    return absl::UnavailableError(text);
  }
  return absl::InternalError(text);
}

rocksdb::Options EngineOptions(const RocksKv::Options& options) {
  rocksdb::Options out;
  if (options.env != nullptr) out.env = options.env;
  out.create_if_missing = true;
  out.write_buffer_size = options.write_buffer_bytes;
  out.max_write_buffer_number = kWriteBuffersMax;
  out.level_compaction_dynamic_level_bytes = true;
  out.max_bytes_for_level_base = kBaseLevelBytes;
  out.sst_partitioner_factory = NewTagPartitionerFactory();
  out.compression = rocksdb::kLZ4Compression;
  out.bottommost_compression = rocksdb::kZSTD;
  out.bottommost_compression_opts.enabled = true;
  out.bottommost_compression_opts.level = 1;
  out.bytes_per_sync = kWritebackBytes;
  // The event loop may release the last iterator of a memtable or of obsolete files.
  out.avoid_unnecessary_blocking_io = true;
  // One thread writes at a time.
  out.allow_concurrent_memtable_write = false;
  // Before 8.7, a flush that fails can misorder or delete the results of a concurrent one.
  out.max_background_flushes = 1;
  out.max_background_compactions = static_cast<int>(options.compaction_threads);
  out.max_subcompactions = options.subcompactions;
  // ADR 0094 relies on these cross-checks, whatever the defaults of a later version are.
  out.paranoid_checks = true;
  out.force_consistency_checks = true;
  out.flush_verify_memtable_count = true;
  out.verify_sst_unique_id_in_manifest = true;
  // An error sticks, and the node stops and recovers: RocksDB does not try again
  // behind our back, and a flush that was asked for always ends.
  out.max_bgerror_resume_count = 0;
  out.stats_dump_period_sec = 0;
  out.stats_persist_period_sec = 0;
  out.prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(kElementPrefixBytes));
  out.memtable_factory = NewBtreeMemtableFactory();
  out.memtable_prefix_bloom_size_ratio = kMemtableFilterShare;
  out.memtable_whole_key_filtering = true;
  rocksdb::BlockBasedTableOptions table;
  table.prepopulate_block_cache =
      rocksdb::BlockBasedTableOptions::PrepopulateBlockCache::kFlushOnly;
  int shard_bits = kCacheShardBitsMax;
  while (shard_bits > 0 && options.block_cache_bytes >> shard_bits < kCacheShardBytesMin)
    --shard_bits;
  table.block_cache = rocksdb::NewLRUCache(options.block_cache_bytes, shard_bits);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  // A filter or an index in one block can be larger than a shard of the cache. Every lookup would
  // then read all of it from the file.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  // RocksDB 7.8 must be able to read the files, whatever the defaults of a later version are.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  out.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return out;
}

std::string EncodeEngineMarker(uint32_t version) {
  std::string out(kMarkerMagic);
  PutFixed32(&out, version);
  PutFixed32(&out, Crc32c(out));
  return out;
}

absl::StatusOr<uint32_t> DecodeEngineMarker(absl::string_view bytes) {
  ByteReader in(bytes);
  absl::string_view magic;
  uint32_t version = 0;
  uint32_t crc = 0;
  const bool whole = bytes.size() == kMarkerBytes && in.Raw(kMarkerMagic.size(), &magic) &&
                     in.Fixed32(&version) && in.Fixed32(&crc);
  if (!whole || magic != kMarkerMagic) {
    return absl::DataLossError(absl::StrCat("engine: ", kEngineMarkerName, ": expected ",
                                            kMarkerBytes, " bytes that begin with ", kMarkerMagic));
  }
  if (Crc32c(bytes.substr(0, kMarkerBytes - 4)) != crc) {
    return absl::DataLossError(
        absl::StrCat("engine: ", kEngineMarkerName, ": the checksum does not hold"));
  }
  return version;
}

struct RocksKv::Impl {
  void OnWritten(uint64_t sequence, ShardId shard, LogIndex index) {
    iterators->Outdate();
    tokens->durable.Add(sequence, shard, index);
  }
  absl::Status AwaitPrefix(absl::string_view key) {
    return queue.has_value() ? queue->AwaitPrefix(key) : absl::OkStatus();
  }
  absl::Status AwaitAll() { return queue.has_value() ? queue->AwaitAll() : absl::OkStatus(); }
  absl::Status Flush() {
    GRAPHDB_RETURN_IF_ERROR(ToStatus(db->Flush(rocksdb::FlushOptions())));
    manifest.Record(*db);
    return absl::OkStatus();
  }
  absl::Status Ingest(const std::vector<std::string>& files) {
    if (files.empty()) return absl::OkStatus();
    rocksdb::IngestExternalFileOptions options;
    options.move_files = true;
    options.write_global_seqno = false;
    options.verify_checksums_before_ingest = true;
    const rocksdb::Status status = db->IngestExternalFile(files, options);
    iterators->Outdate();
    manifest.Record(*db);
    return ToStatus(status);
  }
  // Returns a function that passes a result to `done` from any thread.
  absl::AnyInvocable<void(absl::Status)> Completion(Done done) {
    return [this, done = std::move(done)](absl::Status status) mutable {
      post([shared = tokens, done = std::move(done), status = std::move(status)]() mutable {
        if (shared->alive) done(std::move(status));
      });
    };
  }

  Post post;
  std::unique_ptr<rocksdb::Env> nowait_env;
  std::unique_ptr<rocksdb::Env> env;
  std::atomic<uint64_t> deferred_reads = 0;
  ManifestGuard manifest;
  std::shared_ptr<Tokens> tokens = std::make_shared<Tokens>();
  std::shared_ptr<StallWatch> stalls;  // null unless Options::reports_stalls
  std::shared_ptr<CompactionPacer> pacer = std::make_shared<CompactionPacer>();
  std::shared_ptr<ObsoleteKeys> obsolete = std::make_shared<ObsoleteKeys>();
  std::unique_ptr<rocksdb::DB> db;
  IteratorPool::OpenCursors cursors;
  std::optional<IteratorPool> iterators;
  std::optional<IdleCompaction> idle;
  std::optional<WriteQueue> queue;
  rocksdb::Options table_options;
  uint64_t loads = 0;
  // Last: they end before the database is closed.
  std::optional<JobThread> reclaims;
  struct VerifyLane {
    std::optional<FileVerifier> verifier;
    std::optional<JobThread> thread;  // from the first Verify on
  };
  VerifyLane urgent;
  VerifyLane throttled;
  JobThread flushes;
};

absl::StatusOr<std::unique_ptr<RocksKv>> RocksKv::Open(Options options) {
  auto impl = std::make_unique<Impl>();
  impl->table_options = EngineOptions(options);  // without `env`, because a load may outlive it
  impl->nowait_env = NewNowaitEnv(options.env);
  impl->env = NewWatchedEnv(impl->nowait_env.get());
  rocksdb::Env* const env = impl->env.get();
  GRAPHDB_RETURN_IF_ERROR(CheckFormat(env, options.folder));
  GRAPHDB_RETURN_IF_ERROR(ManifestGuard::Check(*env, options.folder));
  impl->post = options.post;
  rocksdb::Options rocks = impl->table_options;
  rocks.env = env;
  rocks.info_log = OpenInfoLog(options.folder);
  rocks.listeners.push_back(
      std::make_shared<FlushListener>(options.post, impl->tokens, &impl->manifest));
  rocks.listeners.push_back(std::make_shared<CompactionPriority>());
  rocks.compaction_filter_factory = impl->obsolete;
  rocks.rate_limiter = impl->pacer;
  rocks.listeners.push_back(impl->pacer);
  if (options.reports_stalls) {
    StallWatch::LiftLimits(&rocks);
    impl->stalls = std::make_shared<StallWatch>();
    rocks.listeners.push_back(impl->stalls);
  }
  rocksdb::DB* db = nullptr;
  const absl::Status opened = ToStatus(rocksdb::DB::Open(rocks, options.folder, &db));
  if (!opened.ok()) {
    std::string message = absl::StrCat(opened.message(), " (in ", options.folder, ")");
    if (absl::IsDataLoss(opened) && !absl::StrContains(message, ".sst")) {
      rocksdb::Options tables = impl->table_options;
      tables.env = env;
      for (const std::string& path : TablesThatDoNotOpen(tables, options.folder)) {
        absl::StrAppend(&message, "; ", path, " is damaged");
      }
    }
    return absl::Status(opened.code(), message);
  }
  impl->db.reset(db);
  impl->manifest.Record(*db);
  impl->urgent.verifier.emplace(*db);
  impl->throttled.verifier.emplace(*db, [&pacer = *impl->pacer] { pacer.ChargeAndSleep(); });
  impl->pacer->Measure(*db);
  RemoveLoads(env, options.folder);
  if (options.reclaims_ranges) impl->reclaims.emplace();
  impl->iterators.emplace(*db, impl->cursors, nullptr);
  impl->obsolete->Start(*db, [&iterators = *impl->iterators] { iterators.Outdate(); });
  if (options.queues_large_writes) {
    impl->queue.emplace([db](const env::KvBatch& batch) { return WriteTo(*db, batch); },
                        std::bind_front(&Impl::OnWritten, impl.get()));
  }
  if (options.compacts_when_idle) {
    // A spare iterator would keep using the files that were replaced.
    impl->idle.emplace(*db, [&iterators = *impl->iterators] { iterators.Outdate(); });
  }
  rocksdb::SetPerfLevel(rocksdb::kDisable);
  return std::unique_ptr<RocksKv>(new RocksKv(std::move(impl)));
}

RocksKv::RocksKv(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

RocksKv::~RocksKv() {
  impl_->tokens->alive = false;
  impl_->pacer->SetShare(0);
  impl_->obsolete->Stop();
  impl_->urgent.verifier->Cancel();
  impl_->throttled.verifier->Cancel();
  if (impl_->reclaims.has_value()) impl_->db->DisableManualCompaction();
}

absl::Status RocksKv::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  if (impl_->stalls != nullptr) GRAPHDB_RETURN_IF_ERROR(ToStatus(impl_->stalls->Failure()));
  const bool reclaims = impl_->reclaims.has_value() && OnlyDeletesRanges(batch);
  if (reclaims) GRAPHDB_RETURN_IF_ERROR(impl_->AwaitAll());
  if (!reclaims && impl_->queue.has_value() && impl_->queue->Takes(batch)) {
    return impl_->queue->Push(shard, index, std::move(batch));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t sequence, WriteTo(*impl_->db, batch));
  impl_->OnWritten(sequence, shard, index);
  if (!reclaims) return absl::OkStatus();
  impl_->reclaims->Add([impl = impl_.get(), batch = std::move(batch)] {
    CompactRanges(*impl->db, batch);
    impl->iterators->Outdate();
  });
  return absl::OkStatus();
}

std::unique_ptr<env::SortedLoad> RocksKv::NewLoad() {
  return std::make_unique<TableLoad>(
      impl_->table_options,
      absl::StrCat(impl_->db->GetName(), "/", kLoadPrefix, ++impl_->loads, "-"));
}

std::unique_ptr<env::Sorter> RocksKv::NewSorter(size_t memory_bytes) {
  return NewFileSorter(absl::StrCat(impl_->db->GetName(), "/", kLoadPrefix, ++impl_->loads),
                       memory_bytes);
}

// Ingested files are durable at once. The listener hears of the index with the batch that follows.
void RocksKv::Ingest(ShardId, LogIndex, std::unique_ptr<env::SortedLoad> load, Done done) {
  impl_->flushes.Add([impl = impl_.get(), load = std::move(load),
                      complete = impl_->Completion(std::move(done))]() mutable {
    complete(impl->Ingest(static_cast<TableLoad&>(*load).files()));
  });
}

RocksKv::Statistics RocksKv::statistics() const {
  using Properties = rocksdb::DB::Properties;
  rocksdb::DB& db = *impl_->db;
  Statistics out;
  db.GetIntProperty(Properties::kLiveSstFilesSize, &out.table_bytes);
  db.GetIntProperty(Properties::kSizeAllMemTables, &out.memtable_bytes);
  db.GetIntProperty(Properties::kBlockCacheUsage, &out.block_cache_bytes);
  db.GetIntProperty(Properties::kEstimatePendingCompactionBytes, &out.pending_compaction_bytes);
  db.GetIntProperty(Properties::kNumRunningCompactions, &out.running_compactions);
  std::string files;
  db.GetProperty(Properties::kNumFilesAtLevelPrefix + "0", &files);
  if (!absl::SimpleAtoi(files, &out.level0_files)) out.level0_files = 0;
  out.deferred_reads = impl_->deferred_reads.load(std::memory_order_relaxed);
  if (impl_->stalls == nullptr) return out;
  out.compactions = impl_->stalls->compactions();
  out.stalls = impl_->stalls->stalls();
  return out;
}

absl::Status RocksKv::Ingest(const std::vector<std::string>& files) {
  GRAPHDB_RETURN_IF_ERROR(impl_->AwaitAll());
  return impl_->Ingest(files);
}

// After a failed write the node stops, and no further filter matters.
void RocksKv::DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) {
  impl_->obsolete->Set(shard, impl_->AwaitAll().ok() ? std::move(filter) : nullptr);
}

void RocksKv::Verify(env::KvVerification what, Done done) {
  Impl::VerifyLane& lane = what.bytes_per_second == 0 ? impl_->urgent : impl_->throttled;
  if (!lane.thread.has_value()) lane.thread.emplace();
  lane.thread->Add(
      [&lane, what = std::move(what), complete = impl_->Completion(std::move(done))]() mutable {
        UseBackgroundPriority();
        complete(lane.verifier->Run(what));
      });
}

absl::Status RocksKv::VerifyFiles() const { return FileVerifier(*impl_->db).Run({}); }

std::unique_ptr<env::KvReader> RocksKv::Snapshot() {
  const absl::Status written = impl_->AwaitAll();
  if (!written.ok()) return std::make_unique<env::FailedReader>(written);
  return std::make_unique<RocksSnapshot>(*impl_->db, impl_->cursors);
}

void RocksKv::RequestFlush(Done done) {
  const absl::Status written = impl_->AwaitAll();
  const uint64_t sequence = impl_->db->GetLatestSequenceNumber();
  // std::function wants to copy; the completion is moved out when it runs.
  auto shared = std::make_shared<Done>(std::move(done));
  impl_->flushes.Add([impl = impl_.get(), sequence, shared, written] {
    const absl::Status status = written.ok() ? impl->Flush() : written;
    impl->post([tokens = impl->tokens, sequence, status, shared] {
      if (!tokens->alive) return;
      if (status.ok()) tokens->Through(sequence);
      (*shared)(status);
    });
  });
}

bool RocksKv::Stalled() const {
  return impl_->stalls != nullptr && impl_->stalls->Stalled(*impl_->db);
}

void RocksKv::LimitBackgroundWork(uint32_t percent) { impl_->pacer->SetShare(percent); }

bool RocksKv::AvoidDisk(bool avoid) const {
  if (!AvoidDiskOnThisThread(avoid)) return false;
  impl_->deferred_reads.fetch_add(1, std::memory_order_relaxed);
  return true;
}

void RocksKv::SetDurableListener(DurableListener listener) {
  impl_->tokens->listener = std::move(listener);
}

absl::StatusOr<std::optional<std::string>> RocksKv::Get(absl::string_view key) const {
  GRAPHDB_RETURN_IF_ERROR(impl_->AwaitPrefix(key));
  return GetFrom(*impl_->db, nullptr, key);
}

std::unique_ptr<env::KvIterator> RocksKv::Iterate(absl::string_view lower,
                                                  absl::string_view upper) const {
  const absl::Status written =
      IsWithinPrefix(lower, upper) ? impl_->AwaitPrefix(lower) : impl_->AwaitAll();
  if (!written.ok()) return std::make_unique<env::FailedReader>(written);
  return impl_->iterators->Iterate(lower, upper);
}

}  // namespace graphdb::prod
