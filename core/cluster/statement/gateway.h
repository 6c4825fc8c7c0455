// Gateway: runs a client's query or batch on this node: transactions over the
// router, retries after conflicts, answers in pieces.
//
// Invariants:
//   1. A request ends with one response that has `last` set, at the latest when
//      its time is over.
//   2. A statement that writes is run again only where its last run had no
//      effect; what a retry (rule T7) is told is what was committed.
//   3. At most kRequestsInFlightMax requests are worked on. One counts until its
//      work has ended, whether its client still waits for it or not.
//   4. Their memory stays within NodeOptions::memory_budget_bytes.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/cluster/api/client_call.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/api/statement_listener.h"
#include "core/cluster/statement/forwarding_tickets.h"
#include "core/cypher/api/plan_cache.h"
#include "core/cypher/api/system_commands.h"
#include "core/env/env.h"
#include "core/txn/client/batch_executor.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

inline constexpr size_t kRequestsInFlightMax = 4096;  // requests_in_flight_max

namespace control {
class CatalogCache;
struct Context;
}  // namespace control
namespace read_cache {
class ImageCache;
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
  // Returns what runs one request's CREATE, DROP or SHOW of indexes and constraints.
  using MakeSchemaCommands = std::unique_ptr<cypher::SchemaCommands> (*)(const control::Context&,
                                                                         txn::RunRequest);
  using ReplyToNode = absl::AnyInvocable<void(const v1::NodeResponse&)>;

  Gateway(const NodeOptions& options, env::Env& env, txn::ShardClient& shards);
  ~Gateway();
  // Gives statements the schema and the other nodes. `cluster` outlives every request.
  void Attach(const control::Context& cluster, MakeSchemaCommands make_schema_commands);

  // `user` is the one that SHOW CURRENT USER names.
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr,
           std::string user = {});
  v1::NodeResponse Serve(const v1::StatementsRequest& request);
  // Runs a write for another node, which has checked the client's rights (rule T14).
  void Serve(const v1::ForwardedWrite& write, bool is_ready, ReplyToNode done);
  // Whether it is a read that another database with the same graph could answer. False also for a
  // statement that cannot be planned.
  bool OnlyReads(const v1::ClientRequest& request);
  // Of such a read: whether the other database must give the same rows.
  bool IsRepeatable(const v1::ClientRequest& request);
  bool Writes(const v1::QueryRequest& query);
  v1::Role RequiredRole(const v1::QueryRequest& query);
  // Keeps long transactions alive and the read cache up to date. Call it several times a second.
  void Tick();
  size_t running() const;
  size_t open_transactions() const;
  WorkStats work() const;
  // Requires Attach.
  void SetImageListener(ImageListener listener);
  void SetStatementListener(StatementListener listener);
  txn::TransactionManager& transactions() { return transactions_; }

 private:
  struct Origin {
    Reply reply;
    Backlog backlog = nullptr;
    std::string user = {};
    std::optional<std::string> forwarded_as = {};  // as in Statement::Client
  };

  absl::StatusOr<std::shared_ptr<const cypher::Plan>> PlanOf(const v1::QueryRequest& query);
  absl::StatusOr<std::shared_ptr<const cypher::Plan>> PlanFor(absl::string_view text,
                                                              const image::GraphImage& image);
  statement::Query Admit(statement::Statement& statement, v1::ClientRequest request,
                         absl::StatusOr<std::shared_ptr<const cypher::Plan>> plan,
                         std::string user);
  void RunBatch(v1::ClientRequest request, Origin origin);
  void RunStatement(v1::ClientRequest request, Origin origin);
  void Begin(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user);
  void Commit(v1::ClientRequest request, Reply reply);

  const NodeOptions& options_;
  env::Env& env_;
  txn::TransactionManager transactions_;
  cypher::PlanCache plans_;
  cypher::PlanCache image_plans_;
  const std::unique_ptr<statement::Registry> registry_;
  const std::unique_ptr<statement::OpenTransactions> open_;
  const std::unique_ptr<statement::DrivingReads> driving_;
  const std::unique_ptr<statement::KnownNames> known_names_;
  const std::unique_ptr<const statement::Services> services_;
  statement::ForwardingTickets tickets_;
  const control::Context* cluster_ = nullptr;
  MakeSchemaCommands make_schema_commands_ = nullptr;
  std::unique_ptr<control::CatalogCache> catalog_;
  std::unique_ptr<read_cache::ImageCache> images_;
  std::unique_ptr<statement::WriteForwarder> forwarder_;
  uint64_t statements_ = 0;
  StatementListener statement_listener_;  // may be null
};

}  // namespace graphdb::cluster
