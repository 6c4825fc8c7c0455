#include "prod/cli/text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "prod/terminal/plural.h"

namespace graphdb::cli {

std::string HealthText(v1::NodeHealth health) {
  switch (health) {
    case v1::HEALTHY:
      return "Healthy";
    case v1::DEGRADED:
      return "Degraded";
    case v1::UNREACHABLE:
      return "Unreachable";
    case v1::NODE_DRAINING:
      return "Draining";
    case v1::NODE_FORMING:
      return "Forming";
    default:
      return "Unknown";
  }
}

std::string OrDash(const std::string& text) { return text.empty() ? "-" : text; }

std::string BytesText(uint64_t bytes) {
  if (bytes < 1024) return absl::StrCat(bytes, " B");
  const char* const units[] = {"KiB", "MiB", "GiB", "TiB"};
  double value = static_cast<double>(bytes) / 1024;
  size_t unit = 0;
  while (value >= 1024 && unit < 3) {
    value /= 1024;
    ++unit;
  }
  return absl::StrFormat("%.1f %s", value, units[unit]);
}

std::string TimeText(int64_t unix_seconds) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(unix_seconds),
                          absl::UTCTimeZone());
}

std::string CountText(int64_t count, const std::string& noun) {
  return terminal::Counted(count, noun);
}

}  // namespace graphdb::cli
