// BlockFile: the file in which the read cache maps its blocks. It has no name, so that no other
// program changes it while it is in use, and a crash leaves nothing of it behind.
//
// Invariants:
//   1. Each block is one of the owners of the file.
//   2. A batch succeeds only if no write-back of the file has failed since it began. The system
//      reports a failure to just one of the concurrent syncs, and does not say which page it hit.
//
// Thread-safe. Only the release of a block and `size` never wait for the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/cache_files.h"
#include "prod/env/block_pages.h"

namespace graphdb::prod {

class BlockFile : public std::enable_shared_from_this<BlockFile> {
 public:
  // It is asked before the file gets a greater size.
  using MayGrow = std::function<absl::Status(uint64_t size)>;

  // The file is created for the first block.
  BlockFile(std::string path, uint64_t bytes_max);
  ~BlockFile();
  BlockFile(const BlockFile&) = delete;
  BlockFile& operator=(const BlockFile&) = delete;

  std::unique_ptr<env::BlockBatch> NewBatch(MayGrow may_grow);
  // The pages stay in the system's cache while it has room, and return when they are read again.
  void Trim(uint64_t resident_bytes_max);
  // Reads past the system's cache where the file system allows that. It returns kDataLoss once for
  // pages that cannot be read or have changed.
  absl::Status Verify(uint64_t offset, uint64_t bytes);
  uint64_t size() const { return size_; }

 private:
  class Batch;

  absl::Status Create();
  absl::StatusOr<uint64_t> Take(uint64_t size, std::optional<uint64_t> after,
                                const MayGrow& may_grow);
  void Release(uint64_t offset, uint64_t size);
  // Fails if failed_syncs_ is then above `failed_before`.
  absl::Status Sync(uint64_t failed_before);
  // Returns what is wrong, or an empty string.
  std::string CompareWithDisk(uint64_t offset, const std::vector<uint32_t>& checksums) const;

  const std::string path_;
  const uint64_t bytes_max_;
  const uint64_t page_bytes_;
  std::mutex size_mutex_;  // is taken before pages_mutex_
  int file_ = -1;
  int direct_file_ = -1;  // the same file, if it can be read past the system's cache
  char* base_ = nullptr;
  uint64_t other_resident_ = 0;  // the program and its libraries
  std::atomic<uint64_t> size_ = 0;
  std::mutex pages_mutex_;
  BlockPages pages_;
  std::mutex sync_mutex_;
  std::atomic<uint64_t> failed_syncs_ = 0;
  int sync_error_ = 0;  // of the last one
};

}  // namespace graphdb::prod
