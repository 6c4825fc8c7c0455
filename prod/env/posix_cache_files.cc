#include "prod/env/posix_cache_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/env/block_file.h"
#include "prod/env/cache_file_io.h"

namespace graphdb::prod {
namespace {

// Writing to the disk begins early, because much dirty data would delay the syncs of the log.
constexpr uint64_t kWriteBackBytes = 8u << 20;

// The result of the write-back does not matter, because the saved file is read through checksums.
bool WriteSaved(int file, uint64_t offset, absl::string_view bytes) {
  if (!WriteCacheFile(file, offset, bytes)) return false;
  const uint64_t first = offset / kWriteBackBytes * kWriteBackBytes;
  const uint64_t whole = (offset + bytes.size() - first) / kWriteBackBytes * kWriteBackBytes;
  if (whole > 0) {
    sync_file_range(file, static_cast<off_t>(first), static_cast<off_t>(whole),
                    SYNC_FILE_RANGE_WRITE);
  }
  return true;
}

class PosixCacheFiles final : public env::CacheFiles {
 public:
  PosixCacheFiles(const std::string& folder, uint64_t bytes_max, uint64_t kept_free_bytes)
      : folder_(folder),
        saved_path_(absl::StrCat(folder, "/", kSavedCacheName)),
        bytes_max_(bytes_max),
        kept_free_bytes_(kept_free_bytes),
        blocks_(std::make_shared<BlockFile>(saved_path_ + ".tmp", bytes_max)) {
    struct stat saved{};
    if (stat(saved_path_.c_str(), &saved) == 0) saved_bytes_ = static_cast<uint64_t>(saved.st_size);
  }

  std::unique_ptr<env::BlockBatch> NewBatch() override {
    return blocks_->NewBatch([this](uint64_t size) { return CheckSpace(size + saved_bytes_); });
  }
  void Trim(uint64_t resident_bytes_max) override { blocks_->Trim(resident_bytes_max); }
  uint64_t mapped_bytes() const override { return blocks_->size(); }
  void VerifyBlocks(uint64_t offset, uint64_t bytes) override {
    const absl::Status verified = blocks_->Verify(offset, bytes);
    if (!verified.ok()) NoteDamage(verified.message());
  }

  void NoteDamage(absl::string_view description) override {
    const std::scoped_lock lock(damage_mutex_);
    last_damage_ = std::string(description);
    ++damages_;
  }
  uint64_t damages() const override { return damages_; }
  std::string last_damage() const override {
    const std::scoped_lock lock(damage_mutex_);
    return last_damage_;
  }

  // The file is opened for each call, so that its removal is noticed and frees the space.
  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(CheckSpace(mapped_bytes() + offset + bytes.size()));
    if (offset == 0) RemoveSaved();
    const int file = open(saved_path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, kCacheFileMode);
    if (file < 0) return CacheFileError("created", saved_path_);
    const absl::Cleanup closer = [file] { close(file); };
    const off_t size = lseek(file, 0, SEEK_END);
    const auto kept = static_cast<off_t>(offset);
    if (size < kept) return absl::UnavailableError(saved_path_ + " has been removed or cut short");
    saved_bytes_ = offset + bytes.size();
    if ((size == kept || ftruncate(file, kept) == 0) && WriteSaved(file, offset, bytes)) {
      return absl::OkStatus();
    }
    return CacheFileError("written", saved_path_);
  }
  absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) override {
    const int file = open(saved_path_.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return CacheFileError("opened", saved_path_);
    const absl::Cleanup closer = [file] { close(file); };
    std::string content(bytes, '\0');
    const ssize_t size = pread(file, content.data(), bytes, static_cast<off_t>(offset));
    if (size < 0) return CacheFileError("read", saved_path_);
    content.resize(static_cast<size_t>(size));
    return content;
  }
  void RemoveSaved() override {
    unlink(saved_path_.c_str());
    saved_bytes_ = 0;
  }
  uint64_t saved_bytes() const override { return saved_bytes_; }

 private:
  absl::Status CheckSpace(uint64_t total) const {
    if (total > bytes_max_) return absl::ResourceExhaustedError("query.read_cache_disk is used up");
    struct statvfs disk{};
    if (statvfs(folder_.c_str(), &disk) != 0) return CacheFileError("examined", folder_);
    if (total + kept_free_bytes_ <= uint64_t{disk.f_bavail} * disk.f_frsize)
      return absl::OkStatus();
    return absl::ResourceExhaustedError(
        "its files would take more than half of the spare disk space");
  }

  const std::string folder_;
  const std::string saved_path_;
  const uint64_t bytes_max_;
  const uint64_t kept_free_bytes_;
  const std::shared_ptr<BlockFile> blocks_;
  std::atomic<uint64_t> saved_bytes_ = 0;
  mutable std::mutex damage_mutex_;
  std::string last_damage_;
  std::atomic<uint64_t> damages_ = 0;
};

}  // namespace

std::unique_ptr<env::CacheFiles> OpenCacheFiles(const std::string& folder, uint64_t bytes_max,
                                                uint64_t kept_free_bytes) {
  auto files = std::make_unique<PosixCacheFiles>(folder, bytes_max, kept_free_bytes);
  if (files->saved_bytes() > bytes_max) files->RemoveSaved();
  return bytes_max > 0 ? std::move(files) : nullptr;
}

}  // namespace graphdb::prod
