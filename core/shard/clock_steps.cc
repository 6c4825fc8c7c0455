#include "core/shard/clock_steps.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::shard {

std::vector<SteadyPeriod> PeriodsOfTime(absl::Span<const v1::ClockStep> steps, int64_t unix_ms) {
  std::vector<SteadyPeriod> periods;
  Timestamp first;
  for (const v1::ClockStep& step : steps) {
    const Timestamp end(step.timestamp());
    if (step.since_unix_ms() < unix_ms && unix_ms <= step.from_unix_ms()) {
      periods.push_back({first, end});
    }
    first = end;
  }
  if (steps.empty() || steps.back().to_unix_ms() < unix_ms) periods.push_back({first});
  if (!periods.empty()) return periods;
  for (const v1::ClockStep& step : steps) {
    if (unix_ms <= step.from_unix_ms()) break;
    const Timestamp at(step.timestamp());
    if (unix_ms <= step.to_unix_ms()) return {{at, at}};
  }
  return {};
}

absl::Status AmbiguousTime(absl::string_view time, absl::Span<const Timestamp> timestamps) {
  const auto number = [](std::string* out, Timestamp one) { absl::StrAppend(out, one.value()); };
  return absl::FailedPreconditionError(absl::StrCat(
      time, " is ambiguous, because the clock was set back and showed it more than ",
      "once; name one of these timestamps instead: ", absl::StrJoin(timestamps, ", ", number)));
}

}  // namespace graphdb::shard
