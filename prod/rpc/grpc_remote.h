// GrpcRemote: env::Remote over gRPC. A node uses it to call the source of a live migration, and the
// write proxy to call both sides.
//
// Invariants:
//   1. A request is handed to gRPC only on a connected channel. Before that, `sent` is false.
//   2. At most one response of a call is being read, and none while its backlog is too large.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/env/clock.h"
#include "core/env/remote.h"
#include "prod/rpc/credentials.h"
#include "prod/rpc/queue_loop.h"

namespace graphdb::prod {

class GrpcRemote : public env::Remote {
 public:
  struct Options {
    env::Clock* clock = nullptr;
    QueueLoop* loop = nullptr;
    // How to secure the connection to an address. Null, or an unset result: plain text. It is asked
    // again whenever there is no connection, so the result may change.
    std::function<std::optional<ChannelTls>(const std::string& address)> tls_for;
    // The `authorization` header for an address. It applies to requests without credentials of
    // their own. Null, or an empty result: none.
    std::function<std::string(const std::string& address)> authorization_for = nullptr;
  };

  explicit GrpcRemote(Options options);
  // Calls Stop.
  ~GrpcRemote() override;

  void Call(env::RemoteCall call) override;
  // Cancels all calls without running their callbacks, and ignores later calls. The loop must have
  // dropped its events.
  void Stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
