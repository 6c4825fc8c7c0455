// SimCacheFiles: the files of the read cache, with the faults that env::CacheFiles allows.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/base/buggify.h"
#include "core/base/status_macros.h"
#include "core/env/memory_cache_files.h"
#include "core/env/random.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_workers.h"

namespace graphdb::sim {

class SimCacheFiles final : public env::MemoryCacheFiles {
 public:
  // The references outlive it.
  SimCacheFiles(std::string& saved, const DiskFaults& faults, SimWorkers& workers, Random rng)
      : MemoryCacheFiles(saved),
        file_(saved),
        earlier_(saved),
        faults_(faults),
        workers_(workers),
        rng_(rng) {}

  // The damage is on the disk only, so the blocks in memory stay right.
  void VerifyBlocks(uint64_t /*offset*/, uint64_t /*bytes*/) override {
    AwaitDisk();
    if (MeetsDamage()) NoteDamage("a block on disk has changed");
  }
  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(CheckSpace());
    GRAPHDB_RETURN_IF_ERROR(Access());
    if (offset == 0 && !file_.empty()) earlier_ = file_;
    return MemoryCacheFiles::Save(offset, bytes);
  }
  absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) override {
    GRAPHDB_RETURN_IF_ERROR(Access());
    if (offset == 0 && !file_.empty() && MeetsDamage()) Damage();
    return MemoryCacheFiles::ReadSaved(offset, bytes);
  }
  void RemoveSaved() override {
    earlier_.clear();
    MemoryCacheFiles::RemoveSaved();
  }

 private:
  static constexpr Duration kSlowAbove = Duration::Milliseconds(20);

  absl::Status CheckSpace() override {
    return IsFull() ? absl::ResourceExhaustedError("the disk is full") : absl::OkStatus();
  }
  // A thinly provisioned volume accepts the write, and runs out of space only now.
  absl::Status WriteBack() override {
    AwaitDisk();
    if (!RunsOutOfSpace(4)) return absl::OkStatus();
    return absl::DataLossError("the blocks cannot be written to the disk");
  }

  // The files share the disk of the log, so they are slow or stall with it.
  void AwaitDisk() {
    const bool slow = faults_.sync_latency_max > kSlowAbove;
    workers_.Block(faults_.stalled_until,
                   slow ? rng_.UniformDuration(faults_.sync_latency_max) : Duration());
  }
  absl::Status Access() {
    AwaitDisk();
    if (!rng_.Chance(1, 8) || !MeetsDamage()) return absl::OkStatus();
    return absl::UnavailableError("input/output error");
  }

  // An image takes many calls, so few of them may fail.
  bool IsFull() { return faults_.capacity_bytes == 0 || RunsOutOfSpace(16); }
  bool RunsOutOfSpace(uint64_t one_in) {
    return rng_.Chance(1, one_in) && GRAPHDB_BUGGIFY("image.disk_full");
  }
  static bool MeetsDamage() { return GRAPHDB_BUGGIFY("image.file_damaged"); }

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
  SimWorkers& workers_;
  Random rng_;
};

}  // namespace graphdb::sim
