// BoltSocket: a simulated TCP connection from a client to the Bolt port of a gateway. It divides
// and delays the client's bytes, and sometimes makes the server wait for a slow reader.
//
// Invariants:
//   1. Bytes arrive in order. Those sent before Close may still reach the server.
//   2. `on_bytes` is called in events of the client, and not after Close.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "sim/bolt/connection.h"
#include "sim/deployment/gateways.h"

namespace graphdb::sim {

class BoltSocket : public std::enable_shared_from_this<BoltSocket> {
 public:
  struct Options {
    uint32_t client = 0;
    NodeId node;  // must be running
    uint64_t session = 0;
    std::function<void(absl::string_view)> on_bytes;
    bool logs_in = true;  // if not, the socket adds the run's user to each request
  };

  BoltSocket(const Gateways& gateways, Options options);

  void Send(absl::string_view bytes);
  void Close();
  // Whether the server has closed the connection or has ended.
  bool broken() const { return server_closed_ || !loop_.Alive(server_life_); }
  NodeId node() const { return options_.node; }

 private:
  void Answer(std::string bytes);
  void OnServer(Duration delay, std::function<void(BoltSocket&)> action);
  Duration Delay();

  EventLoop& loop_;
  const Options options_;
  const Life client_life_;
  const Life server_life_;
  Random random_;
  // Events run in any order, so each takes the oldest piece.
  std::deque<std::string> to_server_;
  std::deque<std::string> to_client_;
  bool client_closed_ = false;
  bool server_closed_ = false;
  std::shared_ptr<BoltConnection> server_;  // null once the server has seen the disconnect
};

}  // namespace graphdb::sim
