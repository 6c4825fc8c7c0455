// Clients: the application of a rehearsal. It sends the user's statements in small bursts, so that
// they conflict, and repeats them with the retry policy of the client library. One more client
// polls the invariants.
//
// Invariants:
//   1. Call i is request i of the site's history.
//   2. A method that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sim/client/session.h"
#include "sim/rehearse/site.h"

namespace graphdb::sim::rehearse {

// A random time after `elapsed` at which the requests of a burst are probably under way.
Duration DuringNextBurst(Duration elapsed, Random& random);

struct Call {
  // For example "request 7 (transfer {amount: 3})".
  std::string Describe() const;

  const Statement* statement = nullptr;  // null for the query of a generator
  uint32_t number = 0;                   // 0 unless it is part of the load
  size_t entry = 0;                      // in the timeline, if it is part of the load
  Side side = Side::kCluster;            // where the application pointed when it began
  v1::ClientRequest request;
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

  bool FillGenerators(Statement& statement);
  // Returns null if the run has ended, which a failure of the query causes.
  const v1::QueryRows* Require(Call call, const std::string& place);
  void ScheduleBurst(uint32_t first_number);
  void SendRequest(uint32_t number, Random random);
  void PollInvariants();
  bool CheckNoRows(const Statement& invariant, const v1::QueryRows& rows);

  void Begin(uint32_t client, Call call);
  void Finish(size_t index, Outcome outcome, v1::ClientResponse response);

  Site& site_;
  Deployment& deployment_;
  const System& system_;
  std::vector<Statement> statements_;  // with the values of their query generators
  std::vector<uint64_t> weight_sums_;  // through each statement
  Phase phase_ = Phase::kSetUp;
  Side side_ = Side::kCluster;
  std::vector<Host> hosts_;
  SessionCounters counters_;
  std::deque<Session> sessions_;
  size_t invariants_polled_ = 0;
  std::deque<Call> calls_;
};

}  // namespace graphdb::sim::rehearse
