#include "prod/rocks/file_sorter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/status_macros.h"
#include "prod/rocks/external_sorter.h"

namespace graphdb::prod {
namespace {

// Most sorts are small, and the allocator reuses buffers of this size without page faults.
constexpr size_t kFirstRunBytes = size_t{2} << 20;

class FileSorter final : public env::Sorter {
 public:
  FileSorter(std::string file, size_t memory_bytes) : file_(std::move(file)) {
    // There are two buffers, and the order of short entries takes as much room as they do.
    limits_.run_bytes_max = std::max<size_t>(memory_bytes / 4, 1);
    limits_.first_run_bytes = std::min(kFirstRunBytes, limits_.run_bytes_max);
  }

  absl::Status Add(absl::string_view key, absl::string_view value) override {
    if (sorter_ == nullptr) {
      GRAPHDB_ASSIGN_OR_RETURN(sorter_, ExternalSorter::Create(file_, limits_));
    }
    return sorter_->Add(key, value);
  }
  absl::Status Finish() override {
    if (sorter_ == nullptr) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(sorter_->Finish());
    return CloseAtEnd(cursor_.emplace(*sorter_).Begin(""));
  }
  bool Valid() const override { return cursor_.has_value(); }
  absl::string_view key() const override { return cursor_->key(); }
  absl::string_view value() const override { return cursor_->value(); }
  absl::Status Next() override { return CloseAtEnd(cursor_->Next()); }

 private:
  // Freeing a large file takes long, so it is not left to the thread that destroys the sorter.
  absl::Status CloseAtEnd(absl::Status moved) {
    if (moved.ok() && cursor_->Valid()) return moved;
    cursor_.reset();
    sorter_.reset();
    return moved;
  }

  const std::string file_;
  ExternalSorter::Limits limits_;
  std::unique_ptr<ExternalSorter> sorter_;
  std::optional<ExternalSorter::Cursor> cursor_;
};

}  // namespace

std::unique_ptr<env::Sorter> NewFileSorter(std::string file, size_t memory_bytes) {
  return std::make_unique<FileSorter>(std::move(file), memory_bytes);
}

}  // namespace graphdb::prod
