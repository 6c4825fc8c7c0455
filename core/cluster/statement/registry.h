// Registry: the requests that are running on a node. It admits them to the memory budget, sets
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
#include "core/cluster/statement/memory_budget.h"
#include "core/cluster/statement/memory_queue.h"
#include "core/cluster/statement/overload_control.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/system_commands.h"
#include "core/env/env.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::control {
struct Context;
}

namespace graphdb::cluster::statement {

inline constexpr size_t kMetadataBytesMax = 16u << 10;  // txn.metadata_bytes_max
// Deeper metadata would keep another node from decoding the whole list of statements.
inline constexpr uint32_t kMetadataDepthMax = 16;

// query.shown_text_bytes_max: of a statement in the log and in SHOW TRANSACTIONS.
inline constexpr size_t kShownTextBytesMax = 1000;

class Registry {
 public:
  using Run = absl::AnyInvocable<Task<v1::ClientResponse>(Statement&, v1::ClientRequest)>;

  Registry(const NodeOptions& options, env::Env& env);

  // Calls `run` once the request has room in the budget, and answers the client with its result.
  void Start(v1::ClientRequest request, Statement::Client client, Run run);
  // Answers another node's SHOW TRANSACTIONS or TERMINATE TRANSACTION.
  v1::StatementList Serve(const v1::StatementsRequest& request);

  // A request counts until its work has ended, even if its client has been answered.
  size_t running() const { return entries_.size(); }
  WorkStats Stats();
  MemoryQueue& memory_queue() { return memory_queue_; }

 private:
  struct Entry {
    Entry(env::Env& env, MemoryBudget& budget, WorkerGate& gate, const NodeOptions& options,
          Statement::Client client)
        : statement(env, budget, gate, options, std::move(client)) {}

    Statement statement;
    bool is_query = false;  // of a client of this node
    bool is_begin = false;
    bool is_huge = false;  // its message may hold memory of the budget even while it waits
    bool admitted = false;
    Instant started;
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
  void Prioritize();
  void ApplyPriorities();
  void ArmSweep();
  void Sweep();
  std::string IdOf(const Entry& entry) const;
  v1::StatementList Terminate(const std::string& id);

  const NodeOptions& options_;
  env::Env& env_;
  MemoryBudget budget_;
  WorkerGate gate_;
  std::map<uint64_t, EntryRef> entries_;  // by number
  std::deque<EntryRef> waiting_;
  MemoryQueue memory_queue_;
  OverloadControl overload_;
  env::Workers::Priorities priorities_;  // including those that wait at the gate
  uint64_t last_number_;
  bool sweep_armed_ = false;
  bool admitting_ = false;
  WorkStats totals_;
};

// SHOW TRANSACTIONS and TERMINATE TRANSACTION over all nodes. `context` outlives the result.
std::unique_ptr<cypher::TransactionCommands> ClusterCommands(const control::Context& context,
                                                             Statement& statement);

// The ids of a node's statements begin with this.
std::string IdPrefix(const std::string& node);

}  // namespace graphdb::cluster::statement
