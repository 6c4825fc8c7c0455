// The arithmetic of throttles and of estimated times. Plain values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/env/time.h"

namespace graphdb::cluster::live {

// The keys of one step of a scan. `per_second` is 0 if the scan is not throttled.
inline uint32_t KeysPerStep(uint32_t unthrottled, uint64_t per_second, uint64_t steps_per_second) {
  if (per_second == 0) return unthrottled;
  return static_cast<uint32_t>(std::clamp<uint64_t>(per_second / steps_per_second, 1, unthrottled));
}

inline Duration TimeFor(uint64_t keys, uint64_t per_second) {
  if (per_second == 0) return Duration();
  return Duration::Microseconds(static_cast<int64_t>(keys * 1'000'000 / per_second));
}

// A rate since the first sample.
class Pace {
 public:
  void Sample(Instant now, uint64_t done) {
    if (!first_.has_value()) first_ = First{now, done};
  }
  // 0 if it is not known yet.
  uint64_t RemainingMs(Instant now, uint64_t done, uint64_t remaining) const {
    if (!first_.has_value() || done <= first_->done) return 0;
    const auto elapsed_ms = static_cast<double>((now - first_->at).milliseconds());
    return static_cast<uint64_t>(elapsed_ms * static_cast<double>(remaining) /
                                 static_cast<double>(done - first_->done));
  }

 private:
  struct First {
    Instant at;
    uint64_t done = 0;
  };
  std::optional<First> first_;
};

}  // namespace graphdb::cluster::live
