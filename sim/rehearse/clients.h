// Clients: the application of a rehearsal. It sends the user's transactions in small bursts, so
// that they conflict, and repeats them as its kind of client would. One more client polls the
// invariants.
//
// Invariants:
//   1. Call i is request i of the site's history.
//   2. A method that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/rehearse/connector.h"
#include "sim/rehearse/site.h"
#include "sim/rehearse/workload.h"

namespace graphdb::sim::rehearse {

// A random time after `elapsed` at which the requests of a burst are probably under way.
Duration DuringNextBurst(Duration elapsed, Random& random);

// One attempt at a transaction.
struct Call {
  // For example "request 7 (transfer {amount: 3})".
  std::string Describe() const;

  Job job;
  uint32_t number = 0;         // 0 unless it is part of the load
  size_t entry = 0;            // in the timeline, if it is part of the load
  Side side = Side::kCluster;  // where the application pointed when it began
  Values values = {};          // those of the job, and what its statements have returned
  std::vector<v1::QueryRequest> queries = {};
  std::vector<v1::QueryRows> rows = {};
  AttemptResult result = {};
};

class Clients {
 public:
  // Both outlive it.
  Clients(Site& site, const System& system);

  // These affect only later requests.
  void ConnectTo(Side side);
  void ConnectToProxy() { hosts_ = {{Host::Kind::kProxy, 0}}; }

  // Runs the setup statements, the queries of the generators and the invariants. A failure has the
  // oracle `input`.
  bool SetUp();
  void StartLoad();
  // Waits for the last answers.
  bool StopLoad();
  // Requires that the load is not running.
  bool CheckInvariants();

  const std::deque<Call>& calls() const { return calls_; }

 private:
  enum class Phase : uint8_t { kSetUp, kLoad, kStopped };
  struct Client {
    std::unique_ptr<Connector> connector;
    std::vector<size_t> calls = {};  // the attempts at its present job; empty while it is idle
  };

  bool FillGenerators(Statement& statement);
  // These return null if the run has ended, which a failure of the query causes.
  const v1::QueryRows* Require(const Job& job);
  const v1::QueryRows* Require(const std::string& text, const std::string& place);
  void ScheduleBurst(uint32_t first_number);
  void SendRequest(uint32_t number);
  void PollInvariants();
  bool CheckNoRows(const Statement& invariant, const v1::QueryRows& rows);

  void BeginRequest(uint32_t client, uint32_t number, Job job);
  void Begin(uint32_t client, Call planned);
  void NoteRetry(const Call& call, const std::string& error);
  void Finish(uint32_t client, AttemptResult result);
  void NoteAnswer(const std::vector<size_t>& attempts);

  Site& site_;
  Deployment& deployment_;
  const System& system_;
  Workload workload_;
  std::deque<Statement> own_statements_;
  Phase phase_ = Phase::kSetUp;
  Side side_ = Side::kCluster;
  std::vector<Host> hosts_;
  std::vector<Client> clients_;
  size_t invariants_polled_ = 0;
  std::deque<Call> calls_;
};

}  // namespace graphdb::sim::rehearse
