// Where in the history a wall-clock time occurs, if the clock has jumped (rule B5).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// A smaller jump is no step. A time that it repeats stands for its later occurrence.
inline constexpr int64_t kClockStepMsMin = 1000;
inline constexpr int kClockStepsMax = 64;  // Named limit "history.clock_steps_max".

// The timestamps [first, end), which were issued between two steps.
struct SteadyPeriod {
  Timestamp first;
  Timestamp end = kMaxTimestamp;
};

// The periods in which the clock showed the time, oldest first. If it has only jumped over the
// time, that is an empty period at the jump. There is none if the time precedes what is known.
std::vector<SteadyPeriod> PeriodsOfTime(absl::Span<const v1::ClockStep> steps, int64_t unix_ms);

// The refusal of a time that stands for several timestamps.
absl::Status AmbiguousTime(absl::string_view time, absl::Span<const Timestamp> timestamps);

}  // namespace graphdb::shard
