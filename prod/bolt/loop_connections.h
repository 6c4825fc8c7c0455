// LoopConnections: the Bolt connections of one event loop, with their sessions.
//
// Private to prod/bolt. Add and count may be called on any thread, and the others as those of
// Server.
#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <thread>

#include "prod/bolt/connection.h"
#include "prod/bolt/server.h"
#include "prod/env/job_thread.h"

namespace graphdb::bolt {

class LoopConnections {
 public:
  explicit LoopConnections(Server::Options options);
  ~LoopConnections();
  LoopConnections(const LoopConnections&) = delete;
  LoopConnections& operator=(const LoopConnections&) = delete;

  const Server::Options& options() const { return options_; }
  // Its handlers run on the network thread.
  asio::io_context& context() { return io_; }
  void Start();
  void Stop();

  // `socket` may belong to another context. `tls` may be null.
  void Add(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls);
  size_t count() const { return count_; }

 private:
  class Client;

  Connection::Events EventsOf(uint64_t number);

  const Server::Options options_;
  Connection::Options connection_options_;
  std::optional<asio::io_context> own_io_;
  asio::io_context& io_ =
      options_.sockets != nullptr ? options_.sockets->context() : own_io_.emplace(1);
  std::atomic<size_t> count_ = 0;
  uint64_t added_ = 0;  // on the network thread
  std::thread thread_;
  std::optional<prod::JobThread> decoder_;  // of large messages, if the loop is the network thread

  std::map<uint64_t, std::unique_ptr<Client>> clients_;  // by number; on the loop
};

}  // namespace graphdb::bolt
