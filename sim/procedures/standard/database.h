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
#include "sim/client/operator.h"
#include "sim/model/graph_ledger.h"
#include "sim/procedures/migration/bad_requests.h"
#include "sim/procedures/standard/graph_clients.h"

namespace graphdb::sim {

// The shipped node, configured with the plan's page size and hold limits.
ProgramFactory NodesOf(const MigrationPlan& plan);

class Database {
 public:
  // `base` is the graph at `base_at`, and `own` the part of it that is not the workloads'.
  Database(Deployment& deployment, Side side, const GraphClientsOptions& clients,
           const LedgerGraph& base = {}, const LedgerGraph& own = {}, Timestamp base_at = {});

  // The deployment, as it concerns this side.
  Deployment& deployment() { return deployment_; }
  World& world() { return deployment_.world(side_); }
  Observer& observer() { return deployment_.observer(side_); }
  bool ended() const { return deployment_.ended(); }
  bool JustRan(NodeId node) { return deployment_.JustRan(side_, node); }
  bool Check(const MaybeViolation& violation) { return deployment_.Check(side_, violation); }
  bool Fail(absl::string_view oracle, absl::string_view message) {
    return Check(Violation{std::string(oracle), std::string(message)});
  }
  bool For(Duration time) { return deployment_.For(time); }
  bool Until(absl::string_view what, absl::FunctionRef<bool()> condition) {
    return deployment_.Until(what, condition);
  }

  // Announces the next step of the migration and schedules its faults, each with its end.
  void Begin(absl::string_view step, const std::vector<PlannedFault>& faults = {});
  void Start(NodeId node);
  void Stop(NodeId node, bool power);
  void Reboot(NodeId node, bool power);

  GraphClients& clients() { return clients_; }

  // Sends the request, to one node after another, until it succeeds or is refused for good. The
  // faults end if that takes too many attempts. `after_event` is given the number of the attempt
  // and its gateway.
  using AfterEvent = std::function<void(uint32_t attempt, NodeId gateway)>;
  std::optional<v1::ClientResponse> Admin(const v1::AdminRequest& request,
                                          const AfterEvent& after_event = nullptr);
  // Like Admin, but a refusal fails the run.
  std::optional<v1::AdminResponse> Require(const v1::AdminRequest& request);
  // Sends the request once, and restarts its gateway after so many of that node's events.
  void CrashDuring(const v1::AdminRequest& request, uint64_t events);
  // Gives the command, and soon kills its client or its gateway.
  void Abandon(const std::string& command);
  // How often Admin has sent a request again.
  uint64_t repeats() const { return operator_.repeats(); }
  // Admin, for the shipped importer and comparison.
  migrate::AdminCall admin_call();
  std::optional<v1::ReadOnlyState> SetReadOnly(bool enable);

  bool WaitUntilHealthy();
  bool WaitForNewestVersion();
  // Runs the clients until `count` more transactions are acknowledged, and stops them.
  bool TakeWrites(uint64_t count);
  // Repeats the write on one node until it is acknowledged.
  bool InsistOnWrite(const v1::BatchRequest& batch, NodeId gateway);
  // Stops the clients and waits until each knows the outcome of its last transaction.
  bool StopClients();
  // The ledger's graph, with the elements of the workloads. Requires stopped clients.
  std::optional<LedgerGraph> GraphAt(Timestamp at);
  // The same without what the workloads have written on this side.
  std::optional<LedgerGraph> LedgerAt(Timestamp at);

  // Every node must refuse a write with WRITES_DISABLED. `when` is part of the message.
  bool CheckRefusesWrites(absl::string_view when);
  bool CheckRefuses(const std::vector<BadRequest>& requests);
  // Reads the graph through the API, node by node.
  bool CheckReads(const LedgerGraph& expected, absl::string_view when);
  // Compares the digest of every replica with the graph's.
  bool CheckDigests(const LedgerGraph& expected, absl::string_view when);
  // Runs the final oracles against the ledger.
  bool CheckAtRest();

 private:
  bool CheckControlState();
  Attempts Patiently(const AfterEvent& after_event = nullptr);
  std::optional<v1::ReadOnlyState> RequireReadOnly(bool enable);

  Deployment& deployment_;
  const Side side_;
  const Timestamp base_at_;
  const absl::string_view oracle_;  // reports a graph that differs from the ledger
  GraphClients clients_;
  Operator operator_;
  Random random_;
  bool read_only_ = false;
  std::set<std::string> released_holds_;
};

}  // namespace graphdb::sim
