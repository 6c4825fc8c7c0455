// Runs one write proxy: the client port, the calls to both sides, the metrics and the shutdown.
//
// The calling thread becomes the proxy's deterministic thread. Call BlockStopSignals first.
#pragma once

#include "absl/status/status.h"
#include "prod/config/proxy_config.h"

namespace graphdb::prod {

// Checks the certificates. It does not check the ports, because the proxy may be running.
absl::Status CheckProxy(const config::ProxyConfig& config);

// Serves until SIGTERM or SIGINT, and then drains. The errors are those of Server::Start. gRPC's
// threads are still running afterwards, so the process must end with _exit.
absl::Status RunProxy(const config::ProxyConfig& config);

}  // namespace graphdb::prod
