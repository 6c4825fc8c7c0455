#include "prod/env/block_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "prod/env/cache_file_io.h"

namespace graphdb::prod {
namespace {

// Of all files that the process has mapped.
uint64_t ResidentFileBytes() {
  uint64_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages >> pages >> pages;
  return pages * static_cast<uint64_t>(getpagesize());
}

}  // namespace

// It gathers neighboring blocks, and writes them as whole pages.
class BlockFile::Batch final : public env::BlockBatch {
 public:
  Batch(std::shared_ptr<BlockFile> file, MayGrow may_grow)
      : file_(std::move(file)),
        may_grow_(std::move(may_grow)),
        failed_before_(file_->failed_syncs_) {}

  absl::StatusOr<std::shared_ptr<const char>> Add(absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(written_);
    std::optional<uint64_t> after;
    if (!run_.empty()) after = run_offset_ + run_.size();
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t offset, file_->Take(bytes.size(), after, may_grow_));
    if (!after.has_value() || offset < *after || offset > file_->pages_.RoundUp(*after)) {
      WriteRun();
      run_offset_ = offset;
    }
    run_.resize(offset - run_offset_);
    run_.append(bytes.data(), bytes.size());
    const auto release = [file = file_, offset, size = bytes.size()](const char* /*block*/) {
      file->Release(offset, size);
    };
    return blocks_.emplace_back(file_->base_ + offset, release);
  }

  absl::Status AwaitWriteBack() override {
    if (blocks_.empty()) return absl::OkStatus();
    WriteRun();
    GRAPHDB_RETURN_IF_ERROR(written_);
    GRAPHDB_RETURN_IF_ERROR(file_->Sync(failed_before_));
    const std::scoped_lock lock(file_->pages_mutex_);
    for (const auto& [offset, checksum] : checksums_) file_->pages_.SetChecksum(offset, checksum);
    return absl::OkStatus();
  }

 private:
  void WriteRun() {
    const uint64_t page_bytes = file_->page_bytes_;
    run_.resize(file_->pages_.RoundUp(run_.size()));
    for (size_t at = 0; at < run_.size(); at += page_bytes) {
      checksums_.emplace_back(run_offset_ + at, Crc32c({run_.data() + at, page_bytes}));
    }
    if (written_.ok() && !WriteCacheFile(file_->file_, run_offset_, run_)) {
      written_ = CacheFileError("written", file_->path_);
    }
    run_.clear();
  }

  const std::shared_ptr<BlockFile> file_;
  const MayGrow may_grow_;
  const uint64_t failed_before_;
  std::vector<std::shared_ptr<const char>> blocks_;  // so that their pages stay with this batch
  uint64_t run_offset_ = 0;
  std::string run_;
  std::vector<std::pair<uint64_t, uint32_t>> checksums_;  // by the offset of a page
  absl::Status written_;
};

BlockFile::BlockFile(std::string path, uint64_t bytes_max)
    : path_(std::move(path)),
      bytes_max_(bytes_max),
      page_bytes_(static_cast<uint64_t>(getpagesize())),
      pages_(page_bytes_) {}

BlockFile::~BlockFile() {
  if (base_ != nullptr) munmap(base_, bytes_max_);
  if (direct_file_ >= 0) close(direct_file_);
  if (file_ >= 0) close(file_);
}

std::unique_ptr<env::BlockBatch> BlockFile::NewBatch(MayGrow may_grow) {
  return std::make_unique<Batch>(shared_from_this(), std::move(may_grow));
}

absl::Status BlockFile::Create() {
  if (file_ < 0) {
    file_ = open(path_.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, kCacheFileMode);
    if (file_ < 0) return CacheFileError("created", path_);
    direct_file_ = open(path_.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
    unlink(path_.c_str());
  }
  void* const base = mmap(nullptr, bytes_max_, PROT_READ, MAP_SHARED, file_, 0);
  if (base == MAP_FAILED) return CacheFileError("mapped", path_);
  madvise(base, bytes_max_, MADV_DONTDUMP);
  base_ = static_cast<char*>(base);
  other_resident_ = ResidentFileBytes();
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> BlockFile::Take(uint64_t size, std::optional<uint64_t> after,
                                         const MayGrow& may_grow) {
  const std::scoped_lock resizing(size_mutex_);
  if (base_ == nullptr) GRAPHDB_RETURN_IF_ERROR(Create());
  std::unique_lock lock(pages_mutex_);
  const uint64_t offset = pages_.Take(size, after);
  lock.unlock();
  const uint64_t end = pages_.RoundUp(offset + size);
  if (end <= size_) return offset;
  if (absl::Status allowed = may_grow(end); !allowed.ok()) {
    Release(offset, size);
    return allowed;
  }
  size_ = end;
  return offset;
}

void BlockFile::Release(uint64_t offset, uint64_t size) {
  const std::scoped_lock lock(pages_mutex_);
  pages_.Release(offset, size);
}

absl::Status BlockFile::Sync(uint64_t failed_before) {
  const std::scoped_lock lock(sync_mutex_);
  if (fdatasync(file_) != 0) {
    sync_error_ = errno;
    ++failed_syncs_;
  }
  if (failed_syncs_ == failed_before) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(path_, " cannot be written to the disk: ", std::strerror(sync_error_)));
}

void BlockFile::Trim(uint64_t resident_bytes_max) {
  const std::scoped_lock resizing(size_mutex_);
  if (base_ == nullptr) return;
  if (ResidentFileBytes() > other_resident_ + resident_bytes_max) {
    madvise(base_, size_, MADV_DONTNEED);
  }
  std::unique_lock lock(pages_mutex_);
  const uint64_t end = pages_.end();
  lock.unlock();
  if (end < size_ && ftruncate(file_, static_cast<off_t>(end)) == 0) size_ = end;
}

absl::Status BlockFile::Verify(uint64_t offset, uint64_t bytes) {
  absl::Status damage;
  const uint64_t end = offset + bytes;
  // Each round takes one run of pages that have checksums, and passes the page behind it.
  for (uint64_t at = pages_.RoundUp(offset); at < end; at += page_bytes_) {
    const uint64_t first = at;
    std::vector<uint32_t> checksums;
    std::unique_lock lock(pages_mutex_);
    for (; at < end; at += page_bytes_) {
      const std::optional<uint32_t> checksum = pages_.ChecksumAt(at);
      if (!checksum.has_value()) break;
      checksums.push_back(*checksum);
    }
    if (checksums.empty()) continue;
    pages_.Hold(first, at - first);
    lock.unlock();
    const std::string fault = CompareWithDisk(first, checksums);
    lock.lock();
    for (uint64_t page = first; page < at && !fault.empty(); page += page_bytes_) {
      pages_.SetChecksum(page, std::nullopt);
    }
    pages_.Release(first, at - first);
    if (!fault.empty()) damage = absl::DataLossError(absl::StrCat(path_, " ", fault));
  }
  return damage;
}

std::string BlockFile::CompareWithDisk(uint64_t offset,
                                       const std::vector<uint32_t>& checksums) const {
  const size_t bytes = checksums.size() * page_bytes_;
  std::vector<char> memory(bytes + page_bytes_);
  void* aligned = memory.data();
  size_t room = memory.size();
  char* const pages = static_cast<char*>(std::align(page_bytes_, bytes, aligned, room));
  ssize_t size = pread(direct_file_, pages, bytes, static_cast<off_t>(offset));
  if (size < 0 && (errno == EBADF || errno == EINVAL)) {
    size = pread(file_, pages, bytes, static_cast<off_t>(offset));
  }
  if (size < 0) return absl::StrCat("cannot be read: ", std::strerror(errno));
  if (static_cast<size_t>(size) < bytes) return "has been cut short";
  for (size_t i = 0; i < checksums.size(); ++i) {
    if (Crc32c({pages + i * page_bytes_, page_bytes_}) == checksums[i]) continue;
    return absl::StrCat("does not match its checksum at offset ", offset + i * page_bytes_);
  }
  return "";
}

}  // namespace graphdb::prod
