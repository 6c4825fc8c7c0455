// Registry: the requests that are running on a loop. It admits them to the memory budget, sets
// their priorities on the workers, stops them when their time is over or their client has gone,
// lists them, and logs the slow ones.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/statement/host_loop.h"
#include "core/cluster/statement/memory_budget.h"
#include "core/cluster/statement/memory_waits.h"
#include "core/cluster/statement/node_services.h"
#include "core/cluster/statement/statement.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::statement {

inline constexpr size_t kMetadataBytesMax = 16u << 10;  // txn.metadata_bytes_max
// Deeper metadata would keep another node from decoding the whole list of statements.
inline constexpr uint32_t kMetadataDepthMax = 16;

// query.shown_text_bytes_max: of a statement in the log and in SHOW TRANSACTIONS.
inline constexpr size_t kShownTextBytesMax = 1000;

inline constexpr char kTransactionNotFound[] = "Transaction not found.";

class Registry {
 public:
  using Run = absl::AnyInvocable<Task<v1::ClientResponse>(Statement&, v1::ClientRequest)>;

  Registry(const NodeOptions& options, const HostLoop& loop, NodeServices& node);

  // Calls `run` once the request has room in the budget, and answers the client with its result.
  void Start(v1::ClientRequest request, Statement::Client client, Run run);
  // Answers another node's SHOW TRANSACTIONS or TERMINATE TRANSACTION.
  v1::StatementList Serve(const v1::StatementsRequest& request);

  // A request counts until its work has ended, even if its client has been answered.
  size_t running() const { return entries_.size(); }
  WorkStats Stats();
  MemoryWaits& memory_waits() { return memory_waits_; }

 private:
  struct Entry {
    Entry(const Statement::Surroundings& around, Statement::Client client)
        : statement(around, std::move(client)) {}

    Statement statement;
    bool is_query = false;  // of a client of this node
    bool is_begin = false;
    bool is_huge = false;  // its message may hold memory of the budget even while it waits
    bool admitted = false;
    env::TimerId timer = env::kNoTimer;
    uint32_t timeout_ms = 0;
    bool default_timeout = false;
    TimeLimit limit;  // as of the last choice of priorities
    // Until it is admitted.
    v1::ClientRequest request;
    uint64_t request_bytes = 0;
    Run run;
  };
  using EntryRef = std::shared_ptr<Entry>;

  void ArmTimeout(const EntryRef& entry, const v1::ClientRequest& request);
  // Returns false if the request has to wait for memory.
  bool TryToAdmit(const EntryRef& entry);
  bool WaitsInVain(const Entry& entry) const;
  void AdmitWaiting();
  void OnTimeout(const EntryRef& entry);
  void Finish(const EntryRef& entry, v1::ClientResponse response);
  void LogIfSlow(Entry& entry);
  bool IsPreferred(uint64_t number) const;
  // Reports the heavy statements, in addition to those that `report` lists as ended.
  void Prioritize(WorkerArbiter::Report report);
  void ApplyPriorities(env::Workers::Priorities chosen);
  void ArmSweep();
  void Sweep();
  std::string IdOf(const Entry& entry) const;
  v1::StatementList Terminate(const std::string& id);

  const NodeOptions& options_;
  const HostLoop& loop_;
  const env::LoopEnv& env_ = loop_.env;
  const std::string id_prefix_;
  MemoryBudget budget_;
  WorkerGate gate_;
  const Statement::Surroundings around_;
  std::map<uint64_t, EntryRef> entries_;  // by number
  std::deque<EntryRef> waiting_;
  MemoryWaits memory_waits_;
  const env::LoopRef<WorkerArbiter> arbiter_;
  // The preferred statements of all loops, and the deferred ones of this loop.
  env::Workers::Priorities priorities_;
  bool has_reported_heavy_ = false;
  uint64_t last_number_;  // the numbers of a loop are equal modulo the count of loops
  bool sweep_armed_ = false;
  bool admitting_ = false;
  WorkStats totals_;
};

// The ids of a node's statements begin with this.
std::string IdPrefix(const std::string& node);

}  // namespace graphdb::cluster::statement
