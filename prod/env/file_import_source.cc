#include "prod/env/file_import_source.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {

absl::StatusOr<std::unique_ptr<FileImportSource>> FileImportSource::Open(const std::string& file,
                                                                         OnRead on_read) {
  GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<InputFile> input, InputFile::Open(file));
  return std::unique_ptr<FileImportSource>(
      new FileImportSource(std::move(input), std::move(on_read)));
}

FileImportSource::FileImportSource(std::unique_ptr<InputFile> file, OnRead on_read)
    : file_(std::move(file)), on_read_(std::move(on_read)) {}

absl::StatusOr<std::string> FileImportSource::Read(uint64_t offset, uint64_t bytes) {
  if (offset != offset_) {
    GRAPHDB_CHECK_EQ(offset, 0u);
    GRAPHDB_RETURN_IF_ERROR(file_->Rewind());
    offset_ = 0;
    piece_.clear();
    pending_ = {};
  }
  while (piece_.size() < bytes) {
    if (pending_.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(pending_, file_->Next());
      if (pending_.empty()) break;
    }
    const size_t size = std::min<uint64_t>(pending_.size(), bytes - piece_.size());
    piece_.append(pending_.data(), size);
    pending_.remove_prefix(size);
  }
  if (on_read_) {
    const auto size = static_cast<double>(file_->size().value_or(0));
    const auto done = static_cast<double>(file_->position());
    on_read_(file_->position(), size > 0 ? std::optional(done / size) : std::nullopt);
  }
  offset_ += piece_.size();
  return std::exchange(piece_, {});
}

}  // namespace graphdb::prod
