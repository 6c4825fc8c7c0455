// Gateway: runs the queries and batches of the clients of one event loop: transactions over the
// router, retries after conflicts, answers in pieces.
//
// Invariants:
//   1. A request ends with one response that has `last` set, at the latest when
//      its time is over.
//   2. A statement that writes is run again only where its last run had no
//      effect; what a retry (rule T7) is told is what was committed.
//   3. At most kRequestsInFlightMax requests are worked on. One counts until its
//      work has ended, whether its client still waits for it or not.
//   4. The memory of the requests of all loops stays within NodeOptions::memory_budget_bytes.
//
// It belongs to its loop, except that it is made and attached before any loop runs.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/api/client_call.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/api/statement_listener.h"
#include "core/cluster/statement/host_loop.h"
#include "core/cluster/statement/node_services.h"
#include "core/cluster/statement/plans.h"
#include "core/txn/client/batch_executor.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

inline constexpr size_t kRequestsInFlightMax = 4096;  // requests_in_flight_max

namespace read_cache {
class ImageClient;
}
namespace statement {
class DrivingReads;
class KnownNames;
class OpenTransactions;
struct Query;
class Registry;
struct Services;
class Statement;
class WriteForwarder;
}  // namespace statement

class Gateway {
 public:
  // The arguments outlive it.
  Gateway(const NodeOptions& options, const statement::HostLoop& loop, txn::ShardClient& shards,
          statement::NodeServices& node);
  ~Gateway();
  // Gives statements the schema, the read cache and the other nodes.
  void Attach(statement::NodeServices::OfCluster& cluster);
  // For a gateway loop, which must have learned some before its first request.
  void Learn(const statement::NodeFacts& facts);

  // `user` is the one that SHOW CURRENT USER names.
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr,
           std::string user = {});
  // Runs a query or a batch for another node, where its id is `name`.
  void RunForwarded(v1::ClientRequest request, Reply reply, std::string name);
  v1::StatementList Serve(const v1::StatementsRequest& request);
  // Whether it is a read that another database with the same graph could answer. False also for a
  // statement that cannot be planned.
  bool OnlyReads(const v1::ClientRequest& request);
  // Of such a read: whether the other database must give the same rows.
  bool IsRepeatable(const v1::ClientRequest& request);
  bool Writes(const v1::QueryRequest& query);
  // Whether it has a plan, and neither runs in batches nor is about the server or its schema.
  bool IsOrdinary(const v1::QueryRequest& query);
  v1::Role RequiredRole(const v1::QueryRequest& query);
  // Keeps long transactions alive. Call it several times a second.
  void Tick();
  std::shared_ptr<const graph::Catalog> catalog() const { return plans_.SharedCatalog(); }
  size_t running() const;
  // Returns how many batches and statements on the graph have begun since the last call.
  uint64_t TakeRequests() { return std::exchange(requests_, 0); }
  size_t open_transactions() const;
  // Without those of the read cache.
  WorkStats work() const;
  void SetStatementListener(StatementListener listener);
  txn::TransactionManager& transactions() { return transactions_; }

 private:
  struct Origin {
    Reply reply;
    Backlog backlog = nullptr;
    std::string user = {};
    std::optional<std::string> forwarded_as = {};  // as in Statement::Client
  };

  statement::Query Admit(statement::Statement& statement, v1::ClientRequest request,
                         statement::PlanOr plan);
  void RunBatch(v1::ClientRequest request, Origin origin);
  void RunStatement(v1::ClientRequest request, Origin origin);
  void Begin(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user);
  void Commit(v1::ClientRequest request, Reply reply);

  const NodeOptions& options_;
  const statement::HostLoop loop_;
  txn::TransactionManager transactions_;
  statement::Plans plans_{options_};
  const std::unique_ptr<statement::Registry> registry_;
  const std::unique_ptr<statement::OpenTransactions> open_;
  const std::unique_ptr<statement::DrivingReads> driving_;
  const std::unique_ptr<statement::KnownNames> known_names_;
  const std::unique_ptr<const statement::Services> services_;
  // These three are set by Attach.
  std::optional<env::LoopRef<statement::NodeServices::OfCluster>> cluster_;
  std::unique_ptr<read_cache::ImageClient> images_;
  std::unique_ptr<statement::WriteForwarder> forwarder_;
  uint64_t statements_ = 0;
  uint64_t requests_ = 0;
  StatementListener statement_listener_;  // may be null
};

// The loop on which the transaction was begun, as its id says. An id may be any text.
env::LoopId LoopOfTransaction(const v1::TransactionRef& transaction);

}  // namespace graphdb::cluster
