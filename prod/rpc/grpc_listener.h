// GrpcListener: accepts the connections of a port and passes them to gRPC servers in turn.
//
// gRPC 1.51 can listen by itself, but it has no limit on connections, and it closes its port for
// good when accept() fails once. A burst of connections could therefore take the file descriptors
// that the log and the engine need, and leave the node unreachable. This listener closes each
// connection beyond its limit before it accepts the next one, and retries after a failure.
//
// Use it from one thread. It accepts on threads of its own, which do not poll gRPC's sockets.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/rpc/read_meter.h"

namespace grpc {
class ServerBuilder;
class ServerCredentials;
}  // namespace grpc

namespace graphdb::prod {

class GrpcListener {
 public:
  struct Options {
    // HOST:PORT. A name stands for all of its addresses; 0.0.0.0 and [::] both stand for every
    // IPv4 and IPv6 address of the machine.
    std::string address;
    // The limit is `connections_max`, or the process's limit of open files divided by
    // `files_share` if that is less.
    size_t connections_max = 0;
    size_t files_share = 1;
    // A connection is closed when sent data stays unacknowledged for this long.
    int unacknowledged_ms_max = 0;
    // If set, it sees each connection first, normally after its first bytes have arrived. It
    // returns whether it has taken the descriptor over. It runs on the listener's threads.
    std::function<bool(int descriptor)> divert = nullptr;
  };

  struct Server {
    grpc::ServerBuilder* builder = nullptr;  // that will build it
    // Not shared with another server, because they remember which certificate this one has.
    std::shared_ptr<grpc::ServerCredentials> credentials;
    // If set, each of its connections gets a ReadMeter with this callback.
    ReadMeter::OnSpent on_spent = nullptr;
  };

  // An error contains only the cause.
  static absl::StatusOr<std::unique_ptr<GrpcListener>> Open(Options options,
                                                            const std::vector<Server>& servers);
  ~GrpcListener();

  // Call this after the servers have started. Until then, connections wait.
  void Start();
  // Closes the port, but no connection. Call this before the servers shut down.
  void Stop();

  int port() const;

 private:
  class Impl;
  explicit GrpcListener(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
