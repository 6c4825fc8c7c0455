// Periods of time in flags and in output, such as "500ms", "12h" or "7d".
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "prod/config/units.h"

namespace graphdb::cli {

// In milliseconds, and never 0.
inline absl::StatusOr<uint64_t> ParsePeriod(absl::string_view flag, const std::string& text) {
  const std::optional<uint64_t> ms = config::ParseMilliseconds(text);
  if (ms.has_value() && *ms > 0) return *ms;
  return absl::InvalidArgumentError(
      absl::StrCat(flag, ": got '", text, "', expected a period such as 30s, 15m, 12h or 7d"));
}

inline std::string PeriodText(uint64_t ms) {
  return ms % 1000 == 0 ? config::FormatSeconds(ms / 1000) : absl::StrCat(ms, "ms");
}

}  // namespace graphdb::cli
