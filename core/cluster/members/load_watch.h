// LoadWatch: whether this node is *busy*, that is, whether its timers keep running late. Heartbeats
// and their answers then wait behind other work, and their delay is no sign of a failure (rule H5).
//
// Invariants:
//   1. One late tick does not make a node busy, however late it is.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/env/time.h"

namespace graphdb::cluster {

class LoadWatch {
 public:
  // Called from a timer that is set to at most `interval`.
  void Tick(Instant now, Duration interval) {
    const Instant before = std::exchange(ticked_at_, now).value_or(now);
    late_ = (late_ << 1 | (now - before > interval + kLateAfter ? 1U : 0U)) % (1U << kTicksJudged);
    ticks_left_ =
        std::popcount(late_) >= kLateTicksMin ? kTicksRemembered : std::max(ticks_left_ - 1, 0);
  }

  bool busy() const { return ticks_left_ > 0; }

 private:
  static constexpr Duration kLateAfter = Duration::Milliseconds(15);
  static constexpr int kLateTicksMin = 3;
  static constexpr int kTicksJudged = 20;
  static constexpr int kTicksRemembered = 100;

  std::optional<Instant> ticked_at_;
  uint32_t late_ = 0;  // one bit for each of the latest ticks
  int ticks_left_ = 0;
};

}  // namespace graphdb::cluster
