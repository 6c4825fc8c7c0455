// DirectSocket: a TCP connection that carries the messages of one peer stream in place of gRPC
// (docs/adr/0127-gateway-loops.md). The stream stays open, and vouches for the connection with a
// ticket.
//
// The sender writes "GDBPEER1" and the ticket's id. If the ticket has a key, a TLS 1.3 handshake
// follows, with that as its pre-shared key. The receiver confirms with one byte. Each message then
// follows its length, which is a little-endian number of 32 bits.
//
// At most one operation is pending. A callback never runs inside a method, or after the object has
// been destroyed. Private to prod/rpc. The loop's thread only, except for Claim.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "prod/rpc/loop_sockets.h"
#include "proto/service.pb.h"

namespace graphdb::prod {

class DirectSocket {
 public:
  using Done = absl::AnyInvocable<void(const absl::Status&)>;

  struct Route {
    std::string peer;         // an IP address and a port, as gRPC names them
    std::string source_host;  // empty: the system chooses
    int unacknowledged_ms_max = 0;
  };

  static v1::PeerTicket NewTicket(bool with_tls);
  // If an accepted socket has the opening of this protocol, it consumes that and returns the
  // ticket's id. It does not wait.
  static std::optional<std::string> Claim(int descriptor);

  DirectSocket(LoopSockets& sockets, v1::PeerTicket ticket);
  ~DirectSocket();
  DirectSocket(const DirectSocket&) = delete;
  DirectSocket& operator=(const DirectSocket&) = delete;

  // The sender's side.
  void Dial(const Route& route, Done done);
  // Returns true, and drops `done`, if the batch could be written at once.
  bool Write(const v1::PeerBatch& batch, Done done);

  // The receiver's side. Accept takes the claimed descriptor over.
  void Accept(int descriptor, Done done);
  // Adds the whole messages that have arrived, which may be none. `batch` outlives the call.
  void Read(v1::PeerBatch* batch, Done done);

 private:
  class Connection;
  const std::shared_ptr<Connection> connection_;
};

}  // namespace graphdb::prod
