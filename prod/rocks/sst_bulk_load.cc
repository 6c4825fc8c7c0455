#include "prod/rocks/sst_bulk_load.h"

#include <rocksdb/iterator.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "prod/rocks/rocks_common.h"
#include "prod/rocks/table_load.h"

namespace graphdb::prod {
namespace {

constexpr size_t kThreadsMax = 4;
// More key ranges than threads, so that the threads finish at about the same time.
constexpr size_t kRangesMax = 16;
constexpr uint64_t kRangeBytesMin = uint64_t{24} << 20;
constexpr uint64_t kProgressEntries = uint64_t{1} << 14;
constexpr uint64_t kBlockCacheBytes = uint64_t{16} << 20;

struct Table {
  std::string file;
  std::string last_key;
  std::unique_ptr<rocksdb::SstFileReader> reader;
};

rocksdb::Options TableOptions() {
  RocksKv::Options engine;
  engine.block_cache_bytes = kBlockCacheBytes;
  return EngineOptions(engine);
}

// Writes ascending entries into table files of a bounded size.
class TableWriter {
 public:
  TableWriter(const rocksdb::Options& options, std::string prefix, const SstBulkLoad::Options& load)
      : options_(options), prefix_(std::move(prefix)), load_(load) {}

  absl::Status Add(absl::string_view key, absl::string_view value) {
    const absl::string_view section = key.substr(0, load_.section_prefix_bytes);
    if (section != section_) {
      GRAPHDB_RETURN_IF_ERROR(FinishFile());
      section_ = std::string(section);
    }
    if (!writer_.has_value()) {
      // The files are read back at once, so they should stay in the page cache.
      writer_.emplace(rocksdb::EnvOptions(), OptionsOfLoad(options_, key),
                      /*column_family=*/nullptr,
                      /*invalidate_page_cache=*/false);
      GRAPHDB_RETURN_IF_ERROR(
          ToStatus(writer_->Open(absl::StrCat(prefix_, tables_.size(), ".sst"))));
    }
    const rocksdb::Status status = writer_->Put(ToSlice(key), ToSlice(value));
    if (!status.ok()) return ToStatus(status);
    return writer_->FileSize() < load_.file_bytes ? absl::OkStatus() : FinishFile();
  }

  // Syncs the current file and opens it for reading.
  absl::Status FinishFile() {
    if (!writer_.has_value()) return absl::OkStatus();
    rocksdb::ExternalSstFileInfo info;
    GRAPHDB_RETURN_IF_ERROR(ToStatus(writer_->Finish(&info)));
    writer_.reset();
    auto reader = std::make_unique<rocksdb::SstFileReader>(options_);
    GRAPHDB_RETURN_IF_ERROR(ToStatus(reader->Open(info.file_path)));
    tables_.push_back({info.file_path, info.largest_key, std::move(reader)});
    return absl::OkStatus();
  }

  std::vector<Table> TakeTables() { return std::move(tables_); }

 private:
  const rocksdb::Options& options_;
  const std::string prefix_;
  const SstBulkLoad::Options& load_;
  std::string section_;  // of the last key
  std::optional<rocksdb::SstFileWriter> writer_;
  std::vector<Table> tables_;
};

// Iterates over consecutive tables as if they were one.
class TablesIterator final : public env::KvIterator {
 public:
  TablesIterator(const std::vector<Table>& tables, absl::string_view lower, absl::string_view upper)
      : tables_(tables), lower_(lower), upper_(upper) {
    Seek(lower_);
  }

  void Seek(absl::string_view key) override {
    key = std::max<absl::string_view>(key, lower_);
    const auto table = std::partition_point(tables_.begin(), tables_.end(),
                                            [key](const Table& t) { return t.last_key < key; });
    if (Open(static_cast<size_t>(table - tables_.begin()))) iterator_->Seek(ToSlice(key));
    Settle();
  }
  bool Valid() const override { return valid_; }
  void Next() override {
    iterator_->Next();
    Settle();
  }
  absl::string_view key() const override { return key_; }
  absl::string_view value() const override { return ToView(iterator_->value()); }
  absl::Status status() const override {
    return iterator_ == nullptr ? absl::OkStatus() : ToStatus(iterator_->status());
  }

 private:
  bool Open(size_t table) {
    if (table == tables_.size()) {
      iterator_.reset();
    } else if (iterator_ == nullptr || table != table_) {
      iterator_.reset(tables_[table].reader->NewIterator(rocksdb::ReadOptions()));
    }
    table_ = table;
    return iterator_ != nullptr;
  }

  // Moves on to the next table at the end of one.
  void Settle() {
    valid_ = false;
    while (iterator_ != nullptr && !iterator_->Valid()) {
      if (!iterator_->status().ok()) return;
      if (Open(table_ + 1)) iterator_->SeekToFirst();
    }
    if (iterator_ == nullptr) return;
    key_ = ToView(iterator_->key());
    valid_ = key_ < upper_;
  }

  const std::vector<Table>& tables_;
  const std::string lower_;
  const std::string upper_;
  size_t table_ = 0;
  std::unique_ptr<rocksdb::Iterator> iterator_;
  absl::string_view key_;
  bool valid_ = false;
};

}  // namespace

class SstBulkLoad::Tables final : public env::KvReader {
 public:
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    const TablesIterator it(tables, key, std::string(key) + '\0');
    GRAPHDB_RETURN_IF_ERROR(it.status());
    return it.Valid() ? std::optional<std::string>(it.value()) : std::nullopt;
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<TablesIterator>(tables, lower, upper);
  }

  std::vector<Table> tables;  // in key order
};

SstBulkLoad::SstBulkLoad(env::Scheduler& scheduler, Options options)
    : scheduler_(scheduler), options_(std::move(options)) {}

SstBulkLoad::~SstBulkLoad() = default;

absl::Status SstBulkLoad::Add(absl::string_view key, absl::string_view value) {
  if (sorter_ == nullptr) {
    GRAPHDB_CHECK(tables_ == nullptr);
    GRAPHDB_ASSIGN_OR_RETURN(sorter_,
                             ExternalSorter::Create(options_.folder + "/runs", options_.sort));
  }
  ++entries_;
  return sorter_->Add(key, value);
}

absl::StatusOr<const env::KvReader*> SstBulkLoad::Seal() {
  GRAPHDB_CHECK(tables_ == nullptr);
  tables_ = std::make_unique<Tables>();
  if (sorter_ != nullptr) {
    GRAPHDB_RETURN_IF_ERROR(sorter_->Finish());
    GRAPHDB_RETURN_IF_ERROR(WriteTables());
    sorter_.reset();
  }
  return tables_.get();
}

absl::Status SstBulkLoad::WriteTables() {
  const std::vector<std::string> splits =
      sorter_->SplitKeys(std::min<uint64_t>(kRangesMax, 1 + sorter_->bytes() / kRangeBytesMin));
  const rocksdb::Options table_options = TableOptions();
  const std::thread::id caller = std::this_thread::get_id();
  std::vector<absl::Status> statuses(splits.size() + 1);
  std::vector<std::vector<Table>> tables(statuses.size());
  std::atomic<uint64_t> written = 0;
  std::atomic<bool> failed = false;
  RunInParallel(statuses.size(), [&](size_t range) {
    if (failed) return;
    TableWriter writer(table_options, absl::StrCat(options_.folder, "/", range, "-"), options_);
    uint64_t entries = 0;
    const auto write = [&](absl::string_view key, absl::string_view value) {
      if (++entries % kProgressEntries == 0) {
        const uint64_t done = written += kProgressEntries;
        const bool report = options_.on_progress && std::this_thread::get_id() == caller;
        if (report) options_.on_progress(done, entries_);
      }
      return writer.Add(key, value);
    };
    const std::string lower = range == 0 ? std::string() : splits[range - 1];
    const auto upper = range == splits.size() ? std::nullopt : std::optional(splits[range]);
    statuses[range] = sorter_->Merge(lower, upper, write);
    if (statuses[range].ok()) statuses[range] = writer.FinishFile();
    if (!statuses[range].ok()) failed = true;
    tables[range] = writer.TakeTables();
  });
  for (size_t range = 0; range < statuses.size(); ++range) {
    GRAPHDB_RETURN_IF_ERROR(statuses[range]);
    for (Table& table : tables[range]) tables_->tables.push_back(std::move(table));
  }
  return absl::OkStatus();
}

void SstBulkLoad::Ingest(env::KvEngine::Done done) {
  GRAPHDB_CHECK(tables_ != nullptr);
  std::vector<std::string> files;
  for (const Table& table : tables_->tables) files.push_back(table.file);
  tables_.reset();
  absl::Status status = files.empty() ? absl::OkStatus() : options_.ingest(files);
  scheduler_.Post("bulk_load.ingested",
                  [done = std::move(done), status = std::move(status)]() mutable { done(status); });
}

void SstBulkLoad::RunInParallel(size_t count, absl::FunctionRef<void(size_t)> task) {
  const size_t threads = std::min({count, options_.processors, kThreadsMax});
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    for (size_t i = next++; i < count; i = next++) task(i);
  };
  std::vector<std::jthread> helpers;
  for (size_t i = 1; i < threads; ++i) helpers.emplace_back(work);
  work();
}

}  // namespace graphdb::prod
