// Temporal: a date, a time of day, a combination of both, or a duration.
//
// Invariants of a valid value (CheckTemporal):
//   1. Fields that its kind does not use are zero or empty, so equal values have equal fields.
//   2. A value with a named zone also holds the offset that the zone had when the value was made.
//      Comparing, storing and printing it therefore need no time zone database.
//
// Value type and pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"

namespace graphdb::graph {

inline constexpr int64_t kNanosPerSecond = 1'000'000'000;
inline constexpr int64_t kSecondsPerDay = 86'400;
inline constexpr int64_t kSecondsPerAverageMonth = 2'629'746;
inline constexpr int64_t kYearMax = 999'999'999;
inline constexpr int32_t kOffsetSecondsMax = 18 * 3600;

// The numbers are stored (docs/formats/element.md) and equal those of v1::TemporalValue::Kind.
enum class TemporalKind : uint8_t {
  kDate = 1,
  kLocalTime = 2,
  kTime = 3,
  kLocalDateTime = 4,
  kDateTime = 5,
  kDuration = 6,
};

inline constexpr TemporalKind kTemporalKinds[] = {
    TemporalKind::kDate,          TemporalKind::kLocalTime, TemporalKind::kTime,
    TemporalKind::kLocalDateTime, TemporalKind::kDateTime,  TemporalKind::kDuration};

constexpr bool HasDate(TemporalKind kind) {
  return kind == TemporalKind::kDate || kind == TemporalKind::kLocalDateTime ||
         kind == TemporalKind::kDateTime;
}
constexpr bool HasTime(TemporalKind kind) {
  return kind != TemporalKind::kDate && kind != TemporalKind::kDuration;
}
constexpr bool HasZone(TemporalKind kind) {
  return kind == TemporalKind::kTime || kind == TemporalKind::kDateTime;
}

struct Temporal {
  TemporalKind kind = TemporalKind::kDate;
  int64_t months = 0;     // of a duration
  int64_t days = 0;       // of a duration, or the local date in days since 1970-01-01
  int64_t seconds = 0;    // of a duration, or the local time in seconds since midnight
  int32_t nanos = 0;      // 0 to 999,999,999; added to `seconds` also where that is negative
  int32_t offset = 0;     // seconds east of UTC
  std::string zone = {};  // an IANA name, only of a kDateTime

  bool is_duration() const { return kind == TemporalKind::kDuration; }
  absl::CivilDay date() const { return absl::CivilDay(1970, 1, 1) + days; }
  // Since 1970-01-01T00:00 on the local clock, and in UTC. Not for durations.
  int64_t local_seconds() const { return days * kSecondsPerDay + seconds; }
  int64_t epoch_seconds() const { return local_seconds() - offset; }

  friend bool operator==(const Temporal&, const Temporal&) = default;
};

// The Cypher function that makes such a value: "date", "localtime" and so on.
absl::string_view TemporalKindName(TemporalKind kind);

// kInvalidArgument if a field is out of range or not used by the kind.
absl::Status CheckTemporal(const Temporal& value);

// The position of the kind in ORDER BY, from 0 to 5.
int SortRank(TemporalKind kind);
// Negative, zero or positive, as ORDER BY sorts. Zero only for equal values.
int CompareTemporal(const Temporal& a, const Temporal& b);
// Bytes that sort values of one kind in the same order. No key is a prefix of another.
void AppendSortKey(const Temporal& value, std::string* out);

}  // namespace graphdb::graph
