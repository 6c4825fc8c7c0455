// Time marks: which timestamps the oracle had issued at which wall-clock time (rule B5).
//
// The wall clock decides nothing but the timestamp that a user means by a time.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "core/base/ids.h"
#include "core/shard/clock_steps.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// `timestamp` is the last one that was issued in that millisecond.
struct TimeMark {
  int64_t unix_ms = 0;
  Timestamp timestamp;

  friend bool operator==(const TimeMark&, const TimeMark&) = default;
};

inline v1::TimeMarks PackMarks(absl::Span<const TimeMark> marks) {
  v1::TimeMarks packed;
  TimeMark before;
  for (const TimeMark& mark : marks) {
    packed.add_unix_ms(mark.unix_ms - before.unix_ms);
    packed.add_timestamps(mark.timestamp.value() - before.timestamp.value());
    before = mark;
  }
  return packed;
}

inline std::vector<TimeMark> UnpackMarks(const v1::TimeMarks& packed) {
  std::vector<TimeMark> marks;
  uint64_t unix_ms = 0;  // unsigned, so that damaged numbers cannot overflow
  uint64_t timestamp = 0;
  for (int i = 0; i < packed.unix_ms_size() && i < packed.timestamps_size(); ++i) {
    unix_ms += static_cast<uint64_t>(packed.unix_ms(i));
    timestamp += packed.timestamps(i);
    marks.push_back({static_cast<int64_t>(unix_ms), Timestamp(timestamp)});
  }
  return marks;
}

// A time excludes its own millisecond, so that it never includes a transaction that began after a
// client had read its clock.
inline bool IsBefore(const TimeMark& mark, int64_t unix_ms, const SteadyPeriod& period) {
  return mark.timestamp < period.first || (mark.timestamp < period.end && mark.unix_ms < unix_ms);
}

inline std::optional<TimeMark> LastMarkBefore(absl::Span<const TimeMark> marks, int64_t unix_ms,
                                              const SteadyPeriod& period) {
  for (auto mark = marks.rbegin(); mark != marks.rend(); ++mark) {
    if (IsBefore(*mark, unix_ms, period)) return *mark;
  }
  return std::nullopt;
}

}  // namespace graphdb::shard
