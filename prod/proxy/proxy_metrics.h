// The Prometheus text of a write proxy (docs/operating/write-proxy.md).
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>

#include "core/migrate/live/write_proxy.h"

namespace graphdb::prod {

struct ProxySample {
  migrate::WriteProxyCounters counters;
  migrate::WriteProxyView view;
  uint64_t resident_bytes = 0;
};

std::string ProxyMetricsText(const ProxySample& sample);

}  // namespace graphdb::prod
