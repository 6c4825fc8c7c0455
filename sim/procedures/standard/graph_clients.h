// GraphClients: clients that change a graph in every way the API has, and keep
// the ledger of what was acknowledged.
//
//   GraphClients clients(world, {.clients = 2, .ids = 20, .seed = 7}, GraphLedger());
//   clients.Start();
//   ...
//   clients.Stop();                                  // then step until idle()
//   auto graph = clients.ledger().At(kMaxTimestamp);
//
// Invariants:
//   1. A client asks again until it knows an outcome: once idle, every
//      transaction is in the ledger or never was.
//   2. What a client asks depends on the seed, its number, the operation's number
//      and the answers so far.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "sim/client/session.h"
#include "sim/model/graph_ledger.h"
#include "sim/procedures/migration/graph_batches.h"
#include "sim/workload/driver.h"
#include "sim/world/world.h"

namespace graphdb::sim {

struct GraphClientsOptions {
  uint32_t clients = 1;
  uint32_t ids = 16;  // node ids that clients choose
  // Among them ids of the kind that the cluster hands out, too.
  bool plain_ids = true;
  bool twins = false;  // as in GraphBatches
  uint64_t seed = 1;
  Duration think_max = Duration::Milliseconds(60);
};

class GraphClients {
 public:
  // `world` outlives it. `base` is what is there already, and the clients may change `own` of it.
  GraphClients(World& world, const GraphClientsOptions& options, const LedgerGraph& base,
               const LedgerGraph& own);

  void Start();
  void Stop() { running_ = false; }
  bool idle() const;

  const GraphLedger& ledger() const { return ledger_; }
  const SessionCounters& counters() const { return counters_; }
  // Outcomes that stayed unknown: the ledger is worth nothing where there is one.
  uint64_t unknown() const { return unknown_; }
  // Of the ids that the cluster chose; 0: none.
  uint64_t lowest_choice() const { return lowest_choice_; }
  // Every node id that was ever in use or asked for.
  std::vector<uint64_t> NodeIds() const { return batches_.NodeIds(); }
  // The largest commit timestamp.
  Timestamp last() const { return last_; }
  Timestamp first() const { return first_; }

  // A request of this object's own client for reading, repeated until it is answered.
  void Read(const v1::BatchRequest& batch, Session::Done done);
  // A write of an extra client, repeated until its outcome is known and recorded in the ledger.
  // With `gateway` it is sent to that node only.
  void Write(const v1::BatchRequest& batch, std::optional<NodeId> gateway, Session::Done done);

  const std::vector<WriteOutcome>& writes() const { return writes_; }
  const std::vector<TimedAnswer>& answers() const { return answers_; }

 private:
  struct Client {
    std::unique_ptr<Session> session;
    uint64_t number = 0;
  };

  void Think(uint32_t client);
  void Act(uint32_t client);
  void Send(Session& session, const v1::BatchRequest& batch, std::optional<NodeId> gateway,
            Session::Done done);
  void Note(const Session& session, const v1::BatchRequest& batch, const OpOutcome& outcome);

  World& world_;
  const GraphClientsOptions options_;
  SessionCounters counters_;
  std::vector<Client> clients_;
  std::unique_ptr<Session> reader_;
  std::unique_ptr<Session> writer_;
  std::vector<WriteOutcome> writes_;
  std::vector<TimedAnswer> answers_;  // to acknowledged writes
  GraphLedger ledger_;
  GraphBatches batches_;
  bool running_ = false;
  uint64_t unknown_ = 0;
  uint64_t lowest_choice_ = 0;
  Timestamp first_;
  Timestamp last_;
};

}  // namespace graphdb::sim
