// HoldClock: measures, on the leader of a shard, how far the shard's hold clock should advance.
//
// The hold clock is replicated state and moves only by log entries. It counts the monotonic time
// of the shard's leaders, so it stands still while the shard has none, and no step of a wall clock
// can end a hold early.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/env/time.h"
#include "core/shard/shard_state_machine.h"

namespace graphdb::cluster {

class HoldClock {
 public:
  // A change of leader loses at most this much time.
  static constexpr uint64_t kAdvanceEveryMs = 60'000;

  // Call periodically; `state` is null while the replica does not lead. Returns the reading to
  // propose, if one is due.
  std::optional<uint64_t> Tick(const shard::ShardStateView* state, Instant now) {
    if (state == nullptr || state->next_hold_expiry_ms == 0) {
      seen_.reset();
      return std::nullopt;
    }
    if (!seen_.has_value() || seen_->reading_ms != state->hold_clock_ms) {
      seen_ = Seen{state->hold_clock_ms, now};
    }
    const uint64_t reading = state->hold_clock_ms + LagMs(now);
    const uint64_t due =
        std::min(state->hold_clock_ms + kAdvanceEveryMs, state->next_hold_expiry_ms);
    return reading >= due ? std::make_optional(reading) : std::nullopt;
  }

  // The time that has passed and is not yet on the shard's clock.
  uint64_t LagMs(Instant now) const {
    return seen_.has_value() ? static_cast<uint64_t>((now - seen_->at).milliseconds()) : 0;
  }

 private:
  struct Seen {
    uint64_t reading_ms = 0;
    Instant at;
  };
  std::optional<Seen> seen_;
};

}  // namespace graphdb::cluster
