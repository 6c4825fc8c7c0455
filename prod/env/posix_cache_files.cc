#include "prod/env/posix_cache_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <mutex>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/env/free_ranges.h"

namespace graphdb::prod {
namespace {

constexpr uint64_t kBlockAlignment = 64;
// Writing to the disk begins early, because much dirty data would delay the syncs of the log.
constexpr uint64_t kWriteBackBytes = 8u << 20;
constexpr mode_t kOwnerOnly = 0600;

absl::Status CacheFileError(const char* action, const std::string& path) {
  const int error = errno;
  const std::string text = absl::StrCat(path, " cannot be ", action, ": ", std::strerror(error));
  const bool full = error == ENOSPC || error == EDQUOT;
  return full ? absl::ResourceExhaustedError(text) : absl::UnavailableError(text);
}

bool WriteWhole(int file, uint64_t offset, absl::string_view bytes) {
  const uint64_t first = offset / kWriteBackBytes * kWriteBackBytes;
  while (!bytes.empty()) {
    const ssize_t written = pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    offset += static_cast<uint64_t>(written);
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  const uint64_t whole = (offset - first) / kWriteBackBytes * kWriteBackBytes;
  if (whole > 0) {
    sync_file_range(file, static_cast<off_t>(first), static_cast<off_t>(whole),
                    SYNC_FILE_RANGE_WRITE);
  }
  return true;
}

// Of all files that the process has mapped.
uint64_t ResidentFileBytes() {
  uint64_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages >> pages >> pages;
  return pages * static_cast<uint64_t>(getpagesize());
}

// The file of the mapped blocks. Each block is one of its owners.
class BlockFile {
 public:
  BlockFile(std::string path, uint64_t bytes_max) : path_(std::move(path)), bytes_max_(bytes_max) {}
  ~BlockFile() {
    if (base_ != nullptr) munmap(base_, bytes_max_);
    if (file_ >= 0) close(file_);
  }

  // `may_grow` is asked before the file gets a greater size.
  template <typename MayGrow>
  absl::StatusOr<const char*> Add(absl::string_view bytes, MayGrow may_grow) {
    const std::scoped_lock writing(file_mutex_);
    if (base_ == nullptr) GRAPHDB_RETURN_IF_ERROR(Create());
    const uint64_t offset = Take(bytes.size());
    const uint64_t end = offset + bytes.size();
    absl::Status status = end > size_ ? may_grow(end) : absl::OkStatus();
    if (status.ok()) {
      size_ = std::max<uint64_t>(size_, end);
      if (WriteWhole(file_, offset, bytes)) return base_ + offset;
      status = CacheFileError("written", path_);
    }
    Free(base_ + offset, bytes.size());
    return status;
  }

  // It does not wait for the disk.
  void Free(const char* block, uint64_t size) {
    const std::scoped_lock lock(ranges_mutex_);
    ranges_.Give(static_cast<uint64_t>(block - base_), Aligned(size));
  }

  // The pages stay in the system's cache while it has room, and return when they are read again.
  void Trim(uint64_t resident_bytes_max) {
    const std::scoped_lock writing(file_mutex_);
    if (base_ == nullptr) return;
    if (ResidentFileBytes() > other_resident_ + resident_bytes_max)
      madvise(base_, size_, MADV_DONTNEED);
    const uint64_t end = End();
    if (end < size_ && ftruncate(file_, static_cast<off_t>(end)) == 0) size_ = end;
  }

  uint64_t size() const { return size_; }

 private:
  static uint64_t Aligned(uint64_t size) {
    return (size + kBlockAlignment - 1) / kBlockAlignment * kBlockAlignment;
  }
  uint64_t Take(uint64_t size) {
    const std::scoped_lock lock(ranges_mutex_);
    return ranges_.Take(Aligned(size));
  }
  uint64_t End() {
    const std::scoped_lock lock(ranges_mutex_);
    return ranges_.end();
  }

  absl::Status Create() {
    if (file_ < 0) file_ = open(path_.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, kOwnerOnly);
    if (file_ < 0) return CacheFileError("created", path_);
    unlink(path_.c_str());
    void* const base = mmap(nullptr, bytes_max_, PROT_READ, MAP_SHARED, file_, 0);
    if (base == MAP_FAILED) return CacheFileError("mapped", path_);
    madvise(base, bytes_max_, MADV_DONTDUMP);
    base_ = static_cast<char*>(base);
    other_resident_ = ResidentFileBytes();
    return absl::OkStatus();
  }

  const std::string path_;
  const uint64_t bytes_max_;
  std::mutex file_mutex_;  // is taken before ranges_mutex_
  int file_ = -1;
  char* base_ = nullptr;
  uint64_t other_resident_ = 0;  // the program and its libraries
  std::atomic<uint64_t> size_ = 0;
  std::mutex ranges_mutex_;
  FreeRanges ranges_;
};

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

  absl::StatusOr<std::shared_ptr<const char>> Map(absl::string_view bytes) override {
    const auto may_grow = [this](uint64_t size) { return CheckSpace(size + saved_bytes_); };
    GRAPHDB_ASSIGN_OR_RETURN(const char* const block, blocks_->Add(bytes, may_grow));
    return std::shared_ptr<const char>(block, [file = blocks_, size = bytes.size()](
                                                  const char* freed) { file->Free(freed, size); });
  }
  void Trim(uint64_t resident_bytes_max) override { blocks_->Trim(resident_bytes_max); }
  uint64_t mapped_bytes() const override { return blocks_->size(); }

  // The file is opened for each call, so that its removal is noticed and frees the space.
  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(CheckSpace(mapped_bytes() + offset + bytes.size()));
    if (offset == 0) RemoveSaved();
    const int file = open(saved_path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, kOwnerOnly);
    if (file < 0) return CacheFileError("created", saved_path_);
    const absl::Cleanup closer = [file] { close(file); };
    const off_t size = lseek(file, 0, SEEK_END);
    const auto kept = static_cast<off_t>(offset);
    if (size < kept) return absl::UnavailableError(saved_path_ + " has been removed or cut short");
    saved_bytes_ = offset + bytes.size();
    if ((size == kept || ftruncate(file, kept) == 0) && WriteWhole(file, offset, bytes)) {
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
};

}  // namespace

std::unique_ptr<env::CacheFiles> OpenCacheFiles(const std::string& folder, uint64_t bytes_max,
                                                uint64_t kept_free_bytes) {
  auto files = std::make_unique<PosixCacheFiles>(folder, bytes_max, kept_free_bytes);
  if (files->saved_bytes() > bytes_max) files->RemoveSaved();
  return bytes_max > 0 ? std::move(files) : nullptr;
}

}  // namespace graphdb::prod
