// Traffic: stands between the Bolt sessions of a served run and its proxy. It keeps a log of the
// transactions, carries out the procedures that steer the simulator, and injects the faults.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/bolt/session.h"
#include "core/cypher/api/plan_cache.h"
#include "sim/serve/client_transaction.h"
#include "sim/serve/deployment.h"
#include "sim/serve/steering.h"

namespace graphdb::sim {

// What `graphdb-sim test` adds to a served run.
struct TestHooks {
  // Is asked at each commit while the faults are not paused. If it is set, the log also has the
  // transactions that only read.
  std::function<std::optional<CommitFault>(const ClientTransaction&)> aim = nullptr;
  bool ignores_requests = false;
  absl::string_view snapshot = {};  // the graph at the start; it outlives the run
};

class Traffic {
 public:
  struct Host {
    std::function<void(uint64_t connection)> close;
    std::function<void(const std::string& line)> log;
    bool logs_statements = false;
  };
  struct Request {
    v1::ClientRequest message;
    bolt::Reply reply;
    bolt::Backlog backlog;
    std::string agent = {};  // as in BoltConnection
  };

  // `served` outlives it.
  Traffic(const ServeSettings& settings, TestHooks hooks, ServedDeployment& served, Host host);

  void Send(uint64_t connection, Request request);
  void Forget(uint64_t connection) { open_.erase(connection); }

  const TransactionLog& log() const { return log_; }
  uint64_t statements() const { return statements_; }
  uint64_t commits() const { return commits_; }
  const std::map<std::string, uint64_t>& faults() const { return faults_; }

 private:
  using Open = std::shared_ptr<ClientTransaction>;

  void NoteStatement(const Open& transaction, const v1::QueryRequest& query);
  void Steer(const Steering& steering);
  void Commit(const Open& transaction, Request request);
  void Conflict(ClientTransaction& transaction, Request request);
  // Holds the commit back until the fault has taken effect.
  void StrikeFirst(const Open& transaction, CommitFault fault, Request request);
  void When(std::function<bool()> condition, EventLoop::Callback action);
  void Forward(Request request);
  bolt::Reply Observe(const Open& transaction, bool ends, bolt::Reply reply);
  // For the statement that was noted last.
  static bolt::Reply KeepAnswer(const Open& transaction, bolt::Reply reply);
  void NoteFault(ClientTransaction& transaction, CommitFault fault, absl::string_view what);
  void LogStep(uint64_t connection, absl::string_view text) const;

  const int64_t clock_unix_ms_;
  const TestHooks hooks_;
  ServedDeployment& served_;
  const Host host_;
  FaultDeck deck_;
  cypher::PlanCache plans_{1000};
  bool paused_ = false;
  std::deque<CommitFault> requested_;
  std::map<uint64_t, Open> open_;  // the last transaction of each connection
  TransactionLog log_;
  uint64_t statements_ = 0;
  uint64_t commits_ = 0;
  std::map<std::string, uint64_t> faults_;
};

}  // namespace graphdb::sim
