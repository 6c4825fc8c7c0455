// Throttle: spaces the steps of a node's digests, so that together they keep to a rate.
//
// Not synchronised.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/env/time.h"

namespace graphdb::cluster::scrub {

class Throttle {
 public:
  // Returns the pause before the next step. A rate of 0 means no limit.
  Duration AfterStep(uint64_t bytes, uint64_t bytes_per_second, Instant now) {
    paid_until_ = std::max(paid_until_, now);
    if (bytes_per_second != 0) {
      const uint64_t microseconds = bytes * 1'000'000 / bytes_per_second;
      paid_until_ = paid_until_ + Duration::Microseconds(static_cast<int64_t>(microseconds));
    }
    return paid_until_ - now;
  }

 private:
  Instant paid_until_;
};

}  // namespace graphdb::cluster::scrub
