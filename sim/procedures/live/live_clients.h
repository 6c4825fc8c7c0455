// LiveClients: a live migration's own clients. They write and read through the proxies and directly
// on either side, and record every request in the history.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sim/client/session.h"
#include "sim/deployment/remote_network.h"
#include "sim/procedures/live/live_history.h"
#include "sim/procedures/live/live_transaction.h"
#include "sim/procedures/live/migration_watch.h"
#include "sim/procedures/migration/graph_batches.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {

// Ids of nodes that random batches never use. The anchor exists from the beginning and is never
// deleted. The canary exists and is never written again, and the stray node never exists.
enum class FixedNode : uint8_t { kAnchor, kCanary, kStray };
uint64_t IdOf(FixedNode node);

class LiveClients {
 public:
  LiveClients(Deployment& deployment, RemoteNetwork& network, const MigrationWatch& watch,
              LiveHistory& history, const MigrationPlan& plan);

  // Creates the anchor and the canary. False if the run has ended.
  bool SetUp();
  void Start();
  void Stop() { running_ = false; }
  bool idle() const;
  // For a short time the clients hardly pause, so that requests overlap with what happens next.
  void Hurry();

  // One request of the operator to one process, which the history records. The result is valid
  // until the next request begins, and null if the run has ended.
  const LiveHistory::Request* Run(const v1::BatchRequest& batch, bool write, Host host,
                                  bool in_steps = false);
  // The same, repeated until it succeeds.
  bool Require(const v1::BatchRequest& batch, bool write, Host host, bool in_steps = false);
  v1::BatchRequest AnchorUpdate() const;
  std::vector<uint64_t> NodeIds() const { return batches_.NodeIds(); }
  const SessionCounters& counters() const { return counters_; }

 private:
  // A request with all its attempts.
  struct Call {
    size_t number = 0;  // in the history
    PlannedOp op = {};
    std::vector<Host> hosts;
    Random random;
    bool in_steps = false;  // as an explicit transaction
    std::shared_ptr<LiveTransaction> transaction = nullptr;
  };
  struct Client {
    uint64_t requests = 0;
    std::unique_ptr<Session> session;
    EventId thinking = kNoEvent;
    std::optional<Call> call;
  };

  void Think(uint32_t client);
  void Act(uint32_t client);
  void ActWithStatement(uint32_t client, Call call);
  std::vector<Host> DrawHosts(Random& random);
  void Begin(uint32_t client, v1::BatchRequest batch, bool with_session, Call call);
  void BeginTransaction(uint32_t client);
  void CheckResponse(uint32_t client, const v1::ClientResponse& response);
  void Finish(uint32_t client, const OpOutcome& outcome);

  Deployment& deployment_;
  RemoteNetwork& network_;
  const MigrationWatch& watch_;
  LiveHistory& history_;
  const LivePlan plan_;
  const uint32_t count_;
  GraphBatches batches_;
  std::vector<Client> clients_;
  SessionCounters counters_;
  bool running_ = false;
  Duration hurry_until_;
};

}  // namespace graphdb::sim
