// The Bolt port. Each connection belongs to one event loop. Its session runs there, and its
// requests take the same way as those of gRPC. Its *network thread* is the loop's own, or else one
// of this server.
//
// It is started, stopped and destroyed while no loop runs, or on its only loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/bolt/memory.h"
#include "core/bolt/routing.h"
#include "core/env/clock.h"
#include "core/env/scheduler.h"
#include "prod/bolt/site.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/loop_sockets.h"

namespace graphdb::bolt {

class Server {
 public:
  struct Options {
    std::string host;
    uint16_t port = 0;
    std::optional<prod::ServerTls> tls;
    env::Clock* clock = nullptr;
    env::Scheduler* loop = nullptr;  // its Post must be thread-safe
    prod::ClientService::OriginHandler handler;
    // Called when a statement or a commit has ended. May be empty.
    prod::ClientService::Observer observer;
    prod::ClientService::OperationObserver operation_observer;
    Site site = {};
    std::shared_ptr<MemoryPool> memory = {};  // may be null
    prod::LoopSockets* sockets = nullptr;     // of the loop; null starts a thread
    // Set by the write proxy, whose routing tables name only itself.
    std::optional<OwnRoute> own_route = {};
    // The longest silence towards a client that waits for an answer.
    Duration keep_alive_interval = Duration::Seconds(2);
    // The time that a client has to log in, after it has connected or logged off.
    Duration login_timeout = Duration::Seconds(30);
    // If it is set and returns false, waiting clients get no sign of life. It is called on the
    // loop.
    std::function<bool()> is_responsive = nullptr;
  };

  // kUnavailable if the address cannot be listened on.
  static absl::StatusOr<std::unique_ptr<Server>> Start(Options options);
  // For several loops. A new connection goes to the one that has the fewest. The port is as in the
  // first options.
  static absl::StatusOr<std::unique_ptr<Server>> StartOnAll(std::vector<Options> loops);
  // The loop must have dropped its events after Stop.
  ~Server();

  // Ends the network thread, or shuts `sockets` down, so that nothing more is posted to the loop.
  void Stop();

 private:
  class Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::bolt
