// SimCacheFiles: the files of the read cache, with the faults that env::CacheFiles allows.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/base/buggify.h"
#include "core/env/memory_cache_files.h"
#include "core/env/random.h"
#include "sim/env/sim_disk.h"

namespace graphdb::sim {

class SimCacheFiles final : public env::MemoryCacheFiles {
 public:
  // The first two arguments outlive it.
  SimCacheFiles(std::string& saved, const DiskFaults& faults, Random rng)
      : MemoryCacheFiles(saved), file_(saved), earlier_(saved), faults_(faults), rng_(rng) {}

  absl::StatusOr<std::shared_ptr<const char>> Map(absl::string_view bytes) override {
    if (IsFull()) return absl::ResourceExhaustedError("the disk is full");
    return MemoryCacheFiles::Map(bytes);
  }
  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    if (IsFull()) return absl::ResourceExhaustedError("the disk is full");
    if (offset == 0 && !file_.empty()) earlier_ = file_;
    return MemoryCacheFiles::Save(offset, bytes);
  }
  absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) override {
    if (offset == 0 && !file_.empty() && GRAPHDB_BUGGIFY("image.file_damaged")) Damage();
    return MemoryCacheFiles::ReadSaved(offset, bytes);
  }
  void RemoveSaved() override {
    earlier_.clear();
    MemoryCacheFiles::RemoveSaved();
  }

 private:
  // An image takes many calls, so few of them may fail.
  bool IsFull() {
    return faults_.capacity_bytes == 0 ||
           (rng_.Chance(1, 16) && GRAPHDB_BUGGIFY("image.disk_full"));
  }

  void Damage() {
    const size_t at = rng_.Below(file_.size());
    const uint64_t how = rng_.Below(4);
    if (how == 0) {
      file_[at] = static_cast<char>(file_[at] ^ (1 << rng_.Below(8)));
    } else if (how == 1) {
      file_ = earlier_;
    } else {
      file_.resize(at);
      if (how == 2 && at < earlier_.size()) file_.append(earlier_, at);
    }
  }

  std::string& file_;
  std::string earlier_;  // what a crash may bring back
  const DiskFaults& faults_;
  Random rng_;
};

}  // namespace graphdb::sim
