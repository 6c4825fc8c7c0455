// RoutePoller: keeps a write proxy's RouteTable current by asking both sides for their route, and
// fetches the migration's status for the metrics. It logs what changes.
//
// Invariants:
//   1. At most one poll of each side and one status request are in flight.
//
// Deterministic thread only.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/clock.h"
#include "core/env/event_log.h"
#include "core/env/remote.h"
#include "core/env/scheduler.h"
#include "core/migrate/live/proxy_types.h"
#include "core/migrate/live/route_table.h"
#include "proto/client.pb.h"

namespace graphdb::migrate {

// The `actor` of a proxy's polls. A proxy that receives one refuses it with kIsProxyMessage.
inline constexpr char kProxyActor[] = "graphdb-write-proxy";
inline constexpr char kIsProxyMessage[] =
    "this address is a write proxy; give the address of the database itself";

struct ProxyPorts {
  env::Clock& clock;
  env::Scheduler& scheduler;
  env::Remote& remote;
  env::EventLog& log;
};

class RoutePoller {
 public:
  // `on_route` is called after each poll. The references must outlive the poller.
  RoutePoller(const WriteProxyOptions& options, ProxyPorts ports, RouteTable& routes,
              std::function<void()> on_route);

  void Start();
  // Polls each side, unless it is being polled or has just failed to answer.
  void PollNow();

  // Unset if the cluster has no migration of this source, or did not answer the last request.
  const std::optional<v1::MigrationStatus>& status() const { return status_; }
  // An address of a side at which a write proxy answered. Empty if there is none.
  const std::string& proxy_address() const { return proxy_address_; }

 private:
  using Answer = absl::StatusOr<v1::MigrateResponse>;
  struct Polling {
    bool running = false;
    Instant not_before;
    bool failure_logged = false;
  };

  void Tick();
  void Poll(ProxySide side);
  void Polled(ProxyTarget target, const Answer& answer);
  void FetchStatus();
  void Ask(ProxyTarget target, const v1::MigrateRequest& question,
           std::function<void(const Answer&)> done);
  void LogChanges();

  const WriteProxyOptions& options_;
  const ProxyPorts ports_;
  RouteTable& routes_;
  const std::function<void()> on_route_;
  std::array<Polling, 2> polling_;  // by side
  bool fetching_ = false;
  Instant next_fetch_;
  std::optional<v1::MigrationStatus> status_;
  std::string proxy_address_;
  ProxySide logged_primary_ = ProxySide::kSource;
  bool mismatch_logged_ = false;
};

}  // namespace graphdb::migrate
