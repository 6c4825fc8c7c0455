// Database: the old database or the new cluster of a migration run, with its clients and their
// ledger. It has the operator's actions and the checks that both sides share.
//
// A method that returns false or an unset value has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/migrate/transfer/admin_call.h"
#include "sim/model/graph_ledger.h"
#include "sim/procedures/migration/bad_requests.h"
#include "sim/procedures/standard/graph_clients.h"
#include "sim/procedures/standard/stage.h"

namespace graphdb::sim {

// The shipped node, configured with the plan's page size and hold limits.
ProgramFactory NodesOf(const MigrationPlan& plan);

class Database {
 public:
  // `base` is the graph that the clients' transactions start from. A graph that differs from the
  // ledger is reported under the name `oracle`, which must be a literal.
  Database(Stages& stages, const RunOptions& options, ProgramFactory factory,
           const GraphClientsOptions& clients, const LedgerGraph& base, absl::string_view oracle);

  Stage& stage() { return stage_; }
  GraphClients& clients() { return clients_; }

  // Sends the request, to one node after another, until it succeeds or is refused for good. The
  // faults end if that takes too many attempts. `after_event` is given the number of the attempt
  // and its gateway.
  using AfterEvent = absl::FunctionRef<void(uint32_t attempt, NodeId gateway)>;
  std::optional<v1::ClientResponse> Admin(const v1::AdminRequest& request, AfterEvent after_event);
  std::optional<v1::ClientResponse> Admin(const v1::AdminRequest& request);
  // Like Admin, but a refusal fails the run.
  std::optional<v1::AdminResponse> Require(const v1::AdminRequest& request);
  // Sends the request once, and restarts its gateway after so many of that node's events.
  void CrashDuring(const v1::AdminRequest& request, uint64_t events);
  // How often Admin has sent a request again.
  uint64_t repeats() const { return repeats_; }
  // Admin, for the shipped importer and comparison.
  migrate::AdminCall admin_call();
  std::optional<v1::ReadOnlyState> SetReadOnly(bool enable);

  bool WaitUntilHealthy();
  bool WaitForNewestVersion();
  // Runs the clients until `count` more transactions are acknowledged, and stops them.
  bool TakeWrites(uint64_t count);
  // Stops the clients and waits until each knows the outcome of its last transaction.
  bool StopClients();
  // The ledger's graph. Requires stopped clients.
  std::optional<LedgerGraph> GraphAt(Timestamp at);

  // Every node must refuse a write with WRITES_DISABLED. `when` is part of the message.
  bool CheckRefusesWrites(absl::string_view when);
  bool CheckRefuses(const std::vector<BadRequest>& requests);
  // Reads the graph through the API, node by node.
  bool CheckReads(const LedgerGraph& expected, absl::string_view when);
  // Compares the digest of every replica with the graph's.
  bool CheckDigests(const LedgerGraph& expected, absl::string_view when);
  // Ends the faults and runs the final oracles against the ledger.
  bool CheckAtRest();

 private:
  bool CheckControlState();
  bool CheckReplicas();

  const absl::string_view oracle_;
  Stage stage_;
  GraphClients clients_;
  NodeId gateway_;  // of the operator
  uint64_t repeats_ = 0;
  bool read_only_ = false;
  std::set<std::string> released_holds_;
};

}  // namespace graphdb::sim
