#include "prod/rocks/table_load.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {

TableLoad::TableLoad(rocksdb::Options options, std::string prefix)
    : options_(std::move(options)), prefix_(std::move(prefix)) {
  // SstFileWriter would choose the bottom level's zstd, which takes several times as long.
  options_.bottommost_compression = options_.compression;
}

TableLoad::~TableLoad() {
  writer_.reset();
  for (const std::string& file : files_) options_.env->DeleteFile(file).PermitUncheckedError();
}

absl::Status TableLoad::Add(absl::string_view key, absl::string_view value) {
  if (!writer_.has_value()) {
    // The ingestion reads the file again to verify it, so it should stay in the page cache.
    writer_.emplace(rocksdb::EnvOptions(options_), options_, /*column_family=*/nullptr,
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
