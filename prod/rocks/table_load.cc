#include "prod/rocks/table_load.h"

#include <rocksdb/table.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {

rocksdb::Options OptionsOfLoad(rocksdb::Options engine, absl::string_view first_key) {
  // SstFileWriter would choose the bottom level's zstd, which takes several times as long.
  engine.bottommost_compression = engine.compression;
  // Versions and index entries end with a timestamp, so only their prefixes are looked up. The
  // third byte of a key is its tag (docs/formats/keys.md).
  if (first_key.size() > 2 && absl::StrContains("EILNRU", first_key[2])) {
    auto table = *engine.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
    table.whole_key_filtering = false;
    engine.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  }
  return engine;
}

TableLoad::TableLoad(rocksdb::Options options, std::string prefix)
    : options_(std::move(options)), prefix_(std::move(prefix)) {}

TableLoad::~TableLoad() {
  writer_.reset();
  for (const std::string& file : files_) options_.env->DeleteFile(file).PermitUncheckedError();
}

absl::Status TableLoad::Add(absl::string_view key, absl::string_view value) {
  if (!writer_.has_value()) {
    // The ingestion reads the file again to verify it, so it should stay in the page cache.
    writer_.emplace(rocksdb::EnvOptions(options_), OptionsOfLoad(options_, key),
                    /*column_family=*/nullptr,
                    /*invalidate_page_cache=*/false);
    files_.push_back(absl::StrCat(prefix_, files_.size()));
    GRAPHDB_RETURN_IF_ERROR(ToStatus(writer_->Open(files_.back())));
  }
  const rocksdb::Status status = writer_->Put(ToSlice(key), ToSlice(value));
  if (!status.ok()) return ToStatus(status);
  return writer_->FileSize() < options_.target_file_size_base ? absl::OkStatus() : EndRun();
}

absl::Status TableLoad::EndRun() {
  if (!writer_.has_value()) return absl::OkStatus();
  absl::Status finished = ToStatus(writer_->Finish());
  writer_.reset();
  return finished;
}

}  // namespace graphdb::prod
