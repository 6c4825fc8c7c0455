// StepDetector: notices jumps of the wall clock between two time marks, by comparing it with the
// monotonic clock (rule B5). A change of the meta group's leader is a change of clocks, too.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>

#include "core/env/clock.h"
#include "core/shard/clock_steps.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class StepDetector {
 public:
  explicit StepDetector(env::Clock& clock) : clock_(clock) {}

  // Begins a leadership. The last mark of its predecessors has `mark_ms`. It was stored `age` ago,
  // which is unset if this process did not see that.
  void Begin(std::optional<int64_t> mark_ms, std::optional<Duration> age) {
    pending_.reset();
    jumped_ms_ = 0;
    wall_ms_ = clock_.WallUnixMilliseconds();
    read_at_ = clock_.Monotonic();
    if (!mark_ms.has_value()) return;
    const int64_t earliest_ms = *mark_ms + age.value_or(Duration()).milliseconds();
    if (wall_ms_ < earliest_ms - shard::kClockStepMsMin ||
        (age.has_value() && wall_ms_ > earliest_ms + kStoredWithinMs)) {
      Jump(earliest_ms, wall_ms_);
    }
  }

  // Returns the wall clock. A step is located between two calls.
  int64_t Read() {
    const Instant now = clock_.Monotonic();
    const int64_t expected_ms = wall_ms_ + (now - std::exchange(read_at_, now)).milliseconds();
    wall_ms_ = clock_.WallUnixMilliseconds();
    if (std::abs(wall_ms_ - expected_ms) > shard::kClockStepMsMin) Jump(expected_ms, wall_ms_);
    return wall_ms_;
  }

  // The step since the last call, without its timestamp. Jumps that cancel each other are none.
  std::optional<v1::ClockStep> Take() {
    if (std::abs(std::exchange(jumped_ms_, 0)) <= shard::kClockStepMsMin) pending_.reset();
    return std::exchange(pending_, std::nullopt);
  }

 private:
  static constexpr int64_t kStoredWithinMs = 2000;  // after a mark is made

  void Jump(int64_t from_ms, int64_t to_ms) {
    if (!pending_.has_value()) pending_.emplace().set_from_unix_ms(from_ms);
    pending_->set_to_unix_ms(to_ms);
    jumped_ms_ += to_ms - from_ms;
  }

  env::Clock& clock_;
  int64_t wall_ms_ = 0;
  Instant read_at_;
  std::optional<v1::ClockStep> pending_;
  int64_t jumped_ms_ = 0;
};

}  // namespace graphdb::cluster
