// ServedRun: a simulated deployment whose clients are outside the simulator. It takes their bytes
// as inputs at virtual times, and aims faults at their commits (docs/simulator/serve.md).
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

#include "core/cypher/api/plan_cache.h"
#include "sim/bolt/connection.h"
#include "sim/serve/deployment.h"
#include "sim/serve/fault_deck.h"
#include "sim/serve/input.h"

namespace graphdb::sim {

class ServedRun {
 public:
  struct Output {
    std::function<void(uint64_t connection, std::string bytes)> write;
    std::function<void(uint64_t connection)> close;  // after what has been written
    std::function<void(const std::string& line)> log;
    bool logs_statements = false;
  };

  ServedRun(const ServeSettings& settings, Output output);
  ~ServedRun();

  // Forms the deployment. The times below count from the end of this call.
  void Start();
  void AdvanceTo(Duration time);
  // Takes the input at now(). One for a connection that the server has closed is ignored.
  void Take(const ServeInput& input);
  // Closes all connections and runs the final oracles.
  RunResult Finish();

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
    std::string last_write;  // the statement of the present transaction; empty if it only reads
    bool closed = false;
  };

  void Deliver(const ServeInput& input);
  void Open(uint64_t id);
  void Write(uint64_t id, std::string bytes);
  void Close(uint64_t id);
  void Send(uint64_t id, v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog);
  void NoteRequest(uint64_t id, const v1::ClientRequest& request);
  bolt::Reply LoseAnswer(uint64_t id, bolt::Reply reply);
  bolt::Reply Observe(uint64_t id, bool commits, bolt::Reply reply);
  void NoteFault(uint64_t id, CommitFault fault, absl::string_view what);
  void Log(const std::string& text) const;
  void LogStep(uint64_t id, absl::string_view text) const;

  const ServeSettings settings_;
  const Output output_;
  FaultDeck deck_;
  cypher::PlanCache plans_;
  uint64_t connections_ = 0;
  uint64_t statements_ = 0;
  uint64_t commits_ = 0;
  std::map<std::string, uint64_t> faults_;
  ServedDeployment served_;
  EventLoop& loop_;
  Duration origin_;
  Duration now_;
  std::map<uint64_t, Client> clients_;
};

}  // namespace graphdb::sim
