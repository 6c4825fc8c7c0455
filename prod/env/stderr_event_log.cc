#include "prod/env/stderr_event_log.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/escape.h"
#include "prod/env/log_ring.h"
#include "prod/env/stderr_queue.h"

namespace graphdb::prod {
namespace {

const char* NameOfLevel(env::LogLevel level) {
  switch (level) {
    case env::LogLevel::kDebug:
      return "debug";
    case env::LogLevel::kInfo:
      return "info";
    case env::LogLevel::kWarning:
      return "warning";
    case env::LogLevel::kError:
      break;
  }
  return "error";
}

}  // namespace

std::string LogLine(absl::string_view node, absl::string_view component, absl::string_view text) {
  return absl::StrCat(node, " ", component, ": ", EscapeControl(text));
}

std::string StampedLogLine(absl::Time time, env::LogLevel level, absl::string_view line) {
  return absl::StrCat(absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ ", time, absl::UTCTimeZone()),
                      NameOfLevel(level), " ", line, "\n");
}

StderrEventLog::StderrEventLog(std::string node, env::LogLevel least)
    : node_(std::move(node)), least_(least) {}

void StderrEventLog::Log(env::LogLevel level, absl::string_view component, absl::string_view text) {
  if (level < least_) return;
  const absl::Time now = absl::Now();
  LogRing::OfProcess().Add(absl::ToUnixMicros(now), level, component, text);
  WriteToStderr(StampedLogLine(now, level, LogLine(node_, component, text)));
}

}  // namespace graphdb::prod
