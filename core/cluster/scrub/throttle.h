// Throttle: spaces the steps of a node's digests, so that together they keep to a rate. The rate
// falls while the node applies many log entries, because both need the same processors.
//
// Not synchronised.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/env/time.h"

namespace graphdb::cluster::scrub {

class Throttle {
 public:
  void NoteAppliedEntry() { ++entries_; }

  // Returns the pause before the next step. A rate of 0 means no limit.
  Duration AfterStep(uint64_t bytes, uint64_t bytes_per_second, Instant now) {
    if (now - counted_since_ >= kWindow) {
      const auto elapsed_ms = static_cast<uint64_t>((now - counted_since_).milliseconds());
      slowdown_ = std::min(1 + entries_ * 1000 / elapsed_ms / kEntriesPerSecond, kSlowdownMax);
      entries_ = 0;
      counted_since_ = now;
    }
    paid_until_ = std::max(paid_until_, now);
    if (bytes_per_second != 0) {
      const uint64_t microseconds = slowdown_ * bytes * 1'000'000 / bytes_per_second;
      paid_until_ = paid_until_ + Duration::Microseconds(static_cast<int64_t>(microseconds));
    }
    return paid_until_ - now;
  }

 private:
  static constexpr Duration kWindow = Duration::Milliseconds(100);
  // Each multiple of this rate adds the unhindered time of a step to its pause.
  static constexpr uint64_t kEntriesPerSecond = 200;
  static constexpr uint64_t kSlowdownMax = 6;  // scrub.slowdown_max

  Instant paid_until_;
  Instant counted_since_;
  uint64_t entries_ = 0;
  uint64_t slowdown_ = 1;
};

}  // namespace graphdb::cluster::scrub
