#include "prod/server/bus_error.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <ctime>
#include <string>

#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "prod/env/stderr_event_log.h"

namespace graphdb::prod {
namespace {

constexpr size_t kBusErrorLineBytesMax = 1024;
constexpr long kNanosecondsPerMillisecond = 1'000'000;
constexpr int kBlockedOutputWaitMs = 1000;

std::string& BusErrorText() {
  static auto* const text = new std::string();
  return *text;
}

// A signal handler may neither allocate memory nor take the lock of the log.
void OnBusError(int signal) {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  const absl::CivilSecond utc = absl::CivilSecond() + now.tv_sec;
  std::array<char, kBusErrorLineBytesMax> line{};
  const int size =
      absl::SNPrintF(line.data(), line.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ error %s\n",
                     utc.year(), utc.month(), utc.day(), utc.hour(), utc.minute(), utc.second(),
                     now.tv_nsec / kNanosecondsPerMillisecond, BusErrorText());
  pollfd output{STDERR_FILENO, POLLOUT, 0};
  if (poll(&output, 1, kBlockedOutputWaitMs) > 0) {
    (void)!write(STDERR_FILENO, line.data(), std::min(static_cast<size_t>(size), line.size() - 1));
  }
  (void)std::raise(signal);
}

}  // namespace

void LogBusErrors(absl::string_view node) {
  BusErrorText() = LogLine(node, "server",
                           "stopping because a mapped file cannot be read (SIGBUS), probably that "
                           "of the read cache; check the disk of storage.data_dir, and restart");
  struct sigaction action{};
  action.sa_handler = OnBusError;
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(SIGBUS, &action, nullptr);
}

}  // namespace graphdb::prod
