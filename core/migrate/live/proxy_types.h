// The settings and counters of the write proxy. Plain values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/env/time.h"

namespace graphdb::migrate {

enum class ProxySide : uint8_t { kSource, kCluster };

struct WriteProxyOptions {
  // Client addresses of the source and of the new cluster. Neither list may be empty. The names
  // are those of the flags, and stay the same after a cutover.
  std::vector<std::string> primary;
  std::vector<std::string> shadow;

  Duration poll_interval = Duration::Milliseconds(250);
  Duration poll_timeout = Duration::Seconds(1);
  Duration status_interval = Duration::Seconds(1);
  // While requests are held. After `fast_poll_for`, `slow_poll_interval` applies.
  Duration fast_poll_interval = Duration::Milliseconds(2);
  Duration fast_poll_for = Duration::Milliseconds(250);
  Duration slow_poll_interval = Duration::Milliseconds(20);
  // A held request is sent again after this time, whatever the sides report.
  Duration resend_interval = Duration::Milliseconds(100);

  size_t held_requests_max = 4000;
  size_t held_bytes_max = size_t{256} << 20;
  size_t plans_max = 1000;  // statements whose classification is remembered
};

inline constexpr std::array<int64_t, 14> kProxyLatencyBoundsUs = {
    250,    500,     1'000,   2'500,   5'000,     10'000,    25'000,
    50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 10'000'000};

// Counts sends of statements and batches. A request that is sent twice counts twice.
struct ProxySideCounters {
  uint64_t requests = 0;  // that have ended
  uint64_t errors = 0;    // the side could not be reached, or could not serve in time
  uint64_t refusals = 0;  // with a redirect
  // The last bucket is for sends slower than every bound.
  std::array<uint64_t, kProxyLatencyBoundsUs.size() + 1> latency_buckets = {};
  int64_t latency_sum_us = 0;
};

struct WriteProxyCounters {
  ProxySideCounters source;
  ProxySideCounters cluster;
  uint64_t shifted_reads = 0;  // answered by the shadow
  uint64_t shadow_errors = 0;  // shifted reads that the shadow could not serve
  uint64_t resends = 0;        // of writes whose outcome was unknown
  uint64_t held = 0;           // requests that were held at least once
  uint64_t held_timeouts = 0;
  uint64_t held_overflows = 0;
  size_t held_now = 0;
  size_t held_bytes_now = 0;
  Duration longest_hold;
};

}  // namespace graphdb::migrate
