// SyncWatch: how long the syncs of this node's log take, and whether one has stalled.
//
// The disk measures each sync itself, so a busy event loop does not count as a slow disk. For the
// same reason, a stall is counted in looks.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/env/disk.h"
#include "core/env/time.h"
#include "core/raft/log/node_log.h"

namespace graphdb::cluster {

class SyncWatch {
 public:
  // Called every `period`.
  void Look(const raft::NodeLog& log, const env::Disk& disk, Duration period) {
    const bool advanced = log.stats().blocks != blocks_;
    blocks_ = log.stats().blocks;
    stalled_for_ = advanced || log.idle() ? Duration() : stalled_for_ + period;
    idle_for_ = advanced || !log.idle() ? Duration() : idle_for_ + period;
    if (advanced) samples_[taken_++ % samples_.size()] = disk.LastSyncTime();
    latest_ = advanced ? disk.LastSyncTime() : stalled_for_;
    if (idle_for_ >= kForgottenAfter) samples_ = {};
  }

  // How long the running sync has taken so far.
  Duration stalled_for() const { return stalled_for_; }
  // The time of the sync that has ended since the look before, or else of the running one.
  Duration latest() const { return latest_; }
  // The median of the latest syncs, or the time of the running one if that is longer. It is zero
  // if the log has been idle.
  Duration SyncTime() const {
    auto sorted = samples_;
    std::ranges::sort(sorted);
    return std::max(sorted[sorted.size() / 2], stalled_for_);
  }

 private:
  static constexpr Duration kForgottenAfter = Duration::Seconds(5);

  std::array<Duration, 5> samples_ = {};
  size_t taken_ = 0;
  uint64_t blocks_ = 0;  // of the log, at the last look
  Duration stalled_for_;
  Duration latest_;
  Duration idle_for_;
};

}  // namespace graphdb::cluster
