// WriteProxy: passes client requests to the primary of a live migration, holds them while the
// primary changes, and sends a share of the reads to the follower. It has no durable state.
// graphdb-write-proxy and the simulator run this class (docs/internals/live-migration.md).
//
// Invariants:
//   1. Each request gets exactly one last response, which never names another address.
//   2. A write whose outcome is unknown is sent again only with `retry`, and only if it has a
//      session. It is never reported as having had no effect unless a node has settled it.
//   3. A request is not sent again after a part of its answer was passed on. A stream of the
//      change feed continues between two transactions, from its last cursor.
//   4. The held requests stay within held_requests_max and held_bytes_max.
//
// Deterministic thread only. The ports must not run callbacks after the proxy is destroyed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/env/clock.h"
#include "core/env/event_log.h"
#include "core/env/random.h"
#include "core/env/remote.h"
#include "core/env/scheduler.h"
#include "core/migrate/live/proxy_types.h"
#include "proto/client.pb.h"

namespace graphdb::migrate {

// What a proxy currently believes.
struct WriteProxyView {
  ProxySide primary = ProxySide::kSource;
  bool source_reachable = false;
  bool cluster_reachable = false;
  uint32_t read_percent = 0;
  std::optional<v1::MigrationStatus> status;  // unset if the cluster has not reported one lately
  std::string proxy_address;  // an address of a side that turned out to be a write proxy
};

class WriteProxy {
 public:
  // As in cluster::Node.
  using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
  using Backlog = std::function<std::optional<size_t>()>;

  WriteProxy(WriteProxyOptions options, env::Clock& clock, env::Scheduler& scheduler,
             env::Remote& remote, env::RandomSource& random, env::EventLog& log);
  ~WriteProxy();
  WriteProxy(const WriteProxy&) = delete;
  WriteProxy& operator=(const WriteProxy&) = delete;

  // Begins to poll the sides. Call it once, before the first request.
  void Start();
  // `reply` may be called before this returns.
  void HandleClient(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr);

  const WriteProxyCounters& counters() const;
  WriteProxyView View() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::migrate
