// ServedRun: a simulated deployment whose clients are outside the simulator. It takes their bytes
// as inputs at virtual times, and aims faults at their commits (docs/simulator/serve.md).
//
// The inputs are bytes and not requests, so that a replay includes the framing and the session.
// Commits trigger the faults, because random times would seldom hit a commit of a short test.
//
// Invariants:
//   1. The run is a function of the settings and of the inputs with their times. How the time
//      between two inputs is divided among calls of AdvanceTo makes no difference.
//   2. Every byte that a client sends or receives is part of the trace hash.
//
// Deterministic thread only; one run at a time in a process.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sim/bolt/connection.h"
#include "sim/serve/deployment.h"
#include "sim/serve/input.h"
#include "sim/serve/traffic.h"

namespace graphdb::sim {

class ServedRun {
 public:
  struct Output {
    std::function<void(uint64_t connection, std::string bytes)> write;
    std::function<void(uint64_t connection)> close;  // after what has been written
    std::function<void(const std::string& line)> log;
    bool logs_statements = false;
  };

  ServedRun(const ServeSettings& settings, Output output, TestHooks hooks = {});
  ~ServedRun();

  // Forms the deployment. The times below count from the end of this call.
  void Start();
  void AdvanceTo(Duration time);
  // Takes the input at now(). One for a connection that the server has closed is ignored.
  void Take(const ServeInput& input);
  // Closes all connections and runs the final oracles.
  RunResult Finish();

  // After Finish, the source has the whole graph and answers queries.
  Deployment& deployment() { return served_.deployment(); }
  const Traffic& traffic() const { return traffic_; }
  Duration now() const { return now_; }
  uint64_t trace_hash() const { return loop_.trace_hash().value(); }
  // Whether an oracle has failed.
  bool ended() { return served_.deployment().ended(); }
  // Whether a client waits for the database, and the database waits for no client.
  bool MayRunAhead() const;
  bool IsWaiting(uint64_t connection) const;
  bool IsFull(uint64_t connection) const;
  // Lines that count the requests and faults.
  std::string Summary() const;

 private:
  struct Client {
    std::shared_ptr<BoltConnection> connection;
    bool closed = false;
  };

  void Deliver(const ServeInput& input);
  void Open(uint64_t id);
  void Write(uint64_t id, std::string bytes);
  void Close(uint64_t id);
  void Send(uint64_t id, v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog);
  void Log(const std::string& text) const;

  const ServeSettings settings_;
  const Output output_;
  const absl::string_view snapshot_;
  uint64_t connections_ = 0;
  ServedDeployment served_;
  Traffic traffic_;
  EventLoop& loop_;
  Duration origin_;
  Duration now_;
  std::map<uint64_t, Client> clients_;
};

}  // namespace graphdb::sim
