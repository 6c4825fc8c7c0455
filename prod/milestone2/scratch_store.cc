#include "prod/milestone2/scratch_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/memtablerep.h>
#include <rocksdb/table.h>

#include <utility>

#include "core/base/status_macros.h"
#include "prod/milestone2/scratch_folder.h"
#include "prod/rocks/read_watch.h"

namespace graphdb::milestone2 {
namespace {

constexpr size_t kWriteBufferBytes = 32 << 20;
constexpr size_t kBlockCacheBytes = 32 << 20;
constexpr int kOpenFilesMax = 256;

rocksdb::Slice ToSlice(absl::string_view bytes) { return {bytes.data(), bytes.size()}; }
absl::string_view ToView(const rocksdb::Slice& bytes) { return {bytes.data(), bytes.size()}; }

absl::Status Checked(const std::string& folder, const rocksdb::Status& status) {
  return status.ok() ? absl::OkStatus() : ScratchError(folder, status.ToString());
}

rocksdb::WriteOptions WithoutLog() {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return options;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ScratchStore>> ScratchStore::Create(const std::string& folder,
                                                                   Use use) {
  static rocksdb::Env* const env = prod::NewWatchedEnv(nullptr).release();
  rocksdb::Options options;
  options.env = env;
  options.create_if_missing = true;
  options.avoid_flush_during_shutdown = true;
  options.allow_concurrent_memtable_write = false;
  options.write_buffer_size = kWriteBufferBytes;
  options.max_open_files = kOpenFilesMax;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(kBlockCacheBytes, /*num_shard_bits=*/0);
  table.cache_index_and_filter_blocks = true;
  if (use == Use::kLookups) {
    // In partitions, so that a cache miss reads one block and not the whole index of a file.
    table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
    table.partition_filters = true;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  } else {
    options.memtable_factory = std::make_shared<rocksdb::VectorRepFactory>();
  }
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rocksdb::DB* db = nullptr;
  GRAPHDB_RETURN_IF_ERROR(Checked(folder, rocksdb::DB::Open(options, folder, &db)));
  return std::unique_ptr<ScratchStore>(new ScratchStore(folder, db));
}

ScratchStore::ScratchStore(std::string folder, rocksdb::DB* db)
    : folder_(std::move(folder)), db_(db) {}

ScratchStore::~ScratchStore() {
  db_.reset();
  rocksdb::DestroyDB(folder_, rocksdb::Options()).PermitUncheckedError();
}

absl::Status ScratchStore::Put(absl::string_view key, absl::string_view value) {
  return Checked(folder_, db_->Put(WithoutLog(), ToSlice(key), ToSlice(value)));
}

absl::Status ScratchStore::Delete(absl::string_view key) {
  return Checked(folder_, db_->Delete(WithoutLog(), ToSlice(key)));
}

absl::StatusOr<std::optional<std::string>> ScratchStore::Get(absl::string_view key) {
  std::string value;
  const rocksdb::Status status =
      prod::WatchedGet(*db_, rocksdb::ReadOptions(), ToSlice(key), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  GRAPHDB_RETURN_IF_ERROR(Checked(folder_, status));
  return std::optional<std::string>(std::move(value));
}

absl::Status ScratchStore::Scan(absl::string_view prefix, Visit visit) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  prod::WatchedIterator entry(*db_, options);
  for (entry.Seek(ToSlice(prefix)); entry.Valid() && entry.key().starts_with(ToSlice(prefix));
       entry.Next()) {
    GRAPHDB_RETURN_IF_ERROR(visit(ToView(entry.key()), ToView(entry.value())));
  }
  return Checked(folder_, entry.status());
}

}  // namespace graphdb::milestone2
