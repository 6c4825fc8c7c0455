#include "core/cluster/statement/gateway.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/cluster/control/catalog_cache.h"
#include "core/cluster/read_cache/image_cache.h"
#include "core/cluster/statement/driving_reads.h"
#include "core/cluster/statement/known_names.h"
#include "core/cluster/statement/open_transaction.h"
#include "core/cluster/statement/query_runner.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/server_info.h"
#include "core/cluster/statement/write_forwarder.h"
#include "core/cypher/value/error.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster {

namespace {

using statement::PlanOr;
using statement::RunRequestOf;

constexpr size_t kForwardedAnswerBytesMax = 4u << 20;

txn::TransactionLimits LimitsOf(const NodeOptions& options) {
  const Tuning& tuning = options.tuning;
  txn::TransactionLimits limits;
  limits.life = txn::ShardLeaderOptions().janitor_period * options.txn_life_periods;
  limits.page_nodes_max = tuning.scan_page_nodes;
  limits.keys_per_read = tuning.read_keys_per_request;
  limits.ranges_per_read = tuning.read_ranges_per_request;
  limits.id_block = tuning.id_block;
  limits.write_keys_max = tuning.write_keys_max;
  limits.write_bytes_max = tuning.write_bytes_max;
  limits.read_keys_max = tuning.read_keys_max;
  limits.read_ranges_max = tuning.read_ranges_max;
  limits.commit_bytes_max = tuning.commit_bytes_max;
  limits.piece_keys = tuning.piece_keys;
  limits.piece_bytes = tuning.piece_bytes;
  limits.one_shard_keys = tuning.one_shard_keys;
  return limits;
}

statement::Statement::Client ClientOf(const v1::ClientRequest& request, bool may_write, Reply reply,
                                      Backlog backlog) {
  return {std::move(reply), std::move(backlog), may_write, request.retry()};
}

// Gathers the responses to a forwarded write. Only a statement that has written nothing can have
// more than txn.result_bytes_max; the sender then runs it again.
Reply ReplyToForwarder(Gateway::ReplyToNode done) {
  return [done = std::move(done), answer = v1::NodeResponse(),
          bytes = size_t{0}](const v1::ClientResponse& response) mutable {
    v1::ForwardedAnswer& write = *answer.mutable_write();
    bytes += response.ByteSizeLong();
    if (bytes <= kForwardedAnswerBytesMax) write.add_responses(response.SerializeAsString());
    if (!response.last()) return;
    const v1::ErrorInfo& error = response.error();
    if (error.code() != 0 || bytes > kForwardedAnswerBytesMax) write.clear_responses();
    const bool is_in_doubt =
        error.reason() == v1::OUTCOME_UNKNOWN || error.reason() == v1::PARTIALLY_APPLIED;
    write.set_no_effect(error.code() != 0 &&
                        (!is_in_doubt || GRAPHDB_MUTANT("rule-T14.reports-doubt")));
    done(answer);
  };
}

}  // namespace

Gateway::Gateway(const NodeOptions& options, env::Env& env, txn::ShardClient& shards)
    : options_(options),
      env_(env),
      transactions_(shards, env.random.Stream("txn.gateway", 0), LimitsOf(options),
                    txn::CommitOptions{.attempts_max = options.tuning.commit_attempts_max,
                                       .parts_as_bytes = true}),
      plans_(options.tuning.plans_kept),
      image_plans_(options.tuning.plans_kept),
      registry_(std::make_unique<statement::Registry>(options, env)),
      open_(std::make_unique<statement::OpenTransactions>(env, transactions_)),
      driving_(std::make_unique<statement::DrivingReads>(
          shards, env.random.Stream("txn.driving_reads", 0), LimitsOf(options))),
      known_names_(std::make_unique<statement::KnownNames>(transactions_)),
      services_(std::make_unique<statement::Services>(statement::Services{
          transactions_, *driving_, registry_->memory_queue(), *known_names_, env.csv_files})),
      tickets_(env.random.Stream("statement.tickets", 0)) {}

Gateway::~Gateway() = default;

void Gateway::Attach(const control::Context& cluster, MakeSchemaCommands make_schema_commands) {
  cluster_ = &cluster;
  driving_->Attach(cluster);
  make_schema_commands_ = make_schema_commands;
  catalog_ = std::make_unique<control::CatalogCache>(cluster);
  images_ = std::make_unique<read_cache::ImageCache>(cluster, transactions_, *catalog_);
  forwarder_ = std::make_unique<statement::WriteForwarder>(cluster, transactions_);
}

void Gateway::Tick() {
  transactions_.Tick();
  driving_->Tick();
  if (images_ != nullptr) images_->Tick();
  if (forwarder_ != nullptr) forwarder_->Tick();
}

PlanOr Gateway::PlanFor(absl::string_view text, const image::GraphImage& image) {
  cypher::PrepareOptions options;
  options.procedures = options_.procedures;
  options.limits.task_rows = options_.tuning.task_rows;
  options.catalog = &catalog_->For(image.statistics);
  return image_plans_.Get(text, options);
}

PlanOr Gateway::PlanOf(const v1::QueryRequest& query) {
  cypher::PrepareOptions options;
  options.procedures = options_.procedures;
  if (catalog_ != nullptr) options.catalog = &catalog_->Get();
  PlanOr plan = plans_.Get(query.text(), options);
  if (!plan.ok() || !query.administrative_only() || !(*plan)->uses_graph()) return plan;
  return cypher::RuntimeError(
      "SemanticError", "NotOnSystemDatabase",
      "the database `system` accepts only administrative commands, such as SHOW DATABASES; run "
      "statements on the graph and its indexes in the database `neo4j`");
}

size_t Gateway::running() const { return registry_->running(); }
size_t Gateway::open_transactions() const { return open_->size(); }

void Gateway::SetImageListener(ImageListener listener) {
  images_->SetListener(std::move(listener));
}

void Gateway::SetStatementListener(StatementListener listener) {
  statement_listener_ = std::move(listener);
}

WorkStats Gateway::work() const {
  WorkStats stats = registry_->Stats();
  const txn::ContentionStats& contention = transactions_.contention();
  stats.conflicts_total = contention.conflicts_total;
  stats.reservations_total = contention.reservations_total;
  stats.waiting_for_turn = contention.waiting;
  stats.waited_for_turn_ns_total = contention.waited_ns_total;
  if (forwarder_ != nullptr) stats.forwarded_total = forwarder_->forwarded_total();
  if (images_ != nullptr) images_->AddStats(&stats);
  return stats;
}

v1::NodeResponse Gateway::Serve(const v1::StatementsRequest& request) {
  v1::NodeResponse response;
  *response.mutable_statements() = registry_->Serve(request);
  return response;
}

void Gateway::Serve(const v1::ForwardedWrite& write, bool is_ready, ReplyToNode done) {
  const NodeId sender(write.sender());
  v1::NodeResponse refusal;
  v1::ForwardedAnswer& answer = *refusal.mutable_write();
  if (sender.value() >= options_.peers.size()) return done(refusal);
  if (write.ticket() == 0) {
    answer.set_ticket(tickets_.Issue(sender));
    return done(refusal);
  }
  if (!tickets_.Admit(sender, write.ticket(), write.number()) &&
      !GRAPHDB_MUTANT("rule-T14.runs-once")) {
    return done(refusal);
  }
  // Half of the requests in flight are left to the node's own clients.
  v1::ClientRequest request;
  if (!is_ready || running() >= kRequestsInFlightMax / 2 ||
      !request.ParseFromString(write.request()) || (!request.has_batch() && !request.has_query())) {
    answer.set_no_effect(true);
    return done(refusal);
  }
  request.set_timeout_ms(write.timeout_ms());
  Origin origin{.reply = ReplyToForwarder(std::move(done)), .forwarded_as = write.name()};
  if (request.has_batch()) return RunBatch(std::move(request), std::move(origin));
  RunStatement(std::move(request), std::move(origin));
}

bool Gateway::OnlyReads(const v1::ClientRequest& request) {
  if (request.has_transaction() || !request.at().empty()) return false;
  if (request.has_batch()) return txn::OnlyReads(request.batch());
  if (!request.has_query() || request.query().administrative_only()) return false;
  const PlanOr plan = PlanOf(request.query());
  return plan.ok() && !(*plan)->is_write() && !(*plan)->is_system() && !(*plan)->reads_files();
}

bool Gateway::IsRepeatable(const v1::ClientRequest& request) {
  if (!request.has_query()) return true;
  const PlanOr plan = PlanOf(request.query());
  return plan.ok() && (*plan)->is_repeatable();
}

bool Gateway::Writes(const v1::QueryRequest& query) {
  const PlanOr plan = PlanOf(query);
  return plan.ok() && (*plan)->is_write() && !(*plan)->needs_admin();
}

v1::Role Gateway::RequiredRole(const v1::QueryRequest& query) {
  const PlanOr plan = PlanOf(query);
  if (!plan.ok()) return v1::ROLE_READER;  // it fails without running
  if ((*plan)->needs_admin()) return v1::ROLE_ADMIN;
  return (*plan)->is_write() || (*plan)->reads_files() ? v1::ROLE_WRITER : v1::ROLE_READER;
}

void Gateway::Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) {
  if (request.has_rollback()) return reply(open_->Rollback(request.transaction()));
  if (request.has_discard()) return reply(open_->Discard(request.transaction()));
  if (request.has_transaction() && !request.has_commit()) request.set_retry(false);
  if (running() >= kRequestsInFlightMax) {
    // Not a limit of the request's own: a retry has to go on until a node settles it.
    reply(ErrorResponse(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                        absl::StrCat("requests_in_flight_max: ", kRequestsInFlightMax,
                                     " requests are being worked on; try again")));
    return;
  }
  if (request.has_batch()) {
    return RunBatch(std::move(request), {std::move(reply), std::move(backlog)});
  }
  if (request.has_query()) {
    return RunStatement(std::move(request),
                        {std::move(reply), std::move(backlog), std::move(user)});
  }
  if (request.has_begin()) {
    return Begin(std::move(request), std::move(reply), std::move(backlog), std::move(user));
  }
  if (request.has_commit()) return Commit(std::move(request), std::move(reply));
  reply(ErrorResponse(absl::StatusCode::kInvalidArgument, v1::SEMANTIC,
                      "a request holds a query, a batch or an admin request"));
}

void Gateway::Begin(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) {
  request.set_retry(false);
  request.clear_routing();
  auto client =
      ClientOf(request, !request.begin().read_only(), std::move(reply), std::move(backlog));
  client.holds_transaction = true;
  client.user = std::move(user);
  registry_->Start(std::move(request), std::move(client),
                   [this](statement::Statement& statement, const v1::ClientRequest& admitted) {
                     return open_->Hold(statement, RunRequestOf(admitted, statement));
                   });
}

// A commit goes on even if its client has gone, so it has no backlog.
void Gateway::Commit(v1::ClientRequest request, Reply reply) {
  request.clear_routing();
  auto client = ClientOf(request, /*may_write=*/true, std::move(reply), nullptr);
  client.holds_transaction = true;
  registry_->Start(std::move(request), std::move(client),
                   [this](statement::Statement& statement, const v1::ClientRequest& admitted) {
                     return admitted.retry() ? open_->Settle(RunRequestOf(admitted, statement))
                                             : open_->Commit(statement, admitted.transaction());
                   });
}

void Gateway::RunBatch(v1::ClientRequest request, Origin origin) {
  auto client = ClientOf(request, !txn::OnlyReads(request.batch()), std::move(origin.reply),
                         std::move(origin.backlog));
  client.forwarded_as = std::move(origin.forwarded_as);
  statement::Registry::Run run = [this](statement::Statement& statement,
                                        v1::ClientRequest admitted) {
    if (admitted.has_transaction()) {
      const uint64_t shape = statement::ShapeOfBatch(admitted.batch());
      auto step = [this, batch = std::move(*admitted.mutable_batch())](
                      statement::TransactionSteps& steps) mutable {
        return statement::RunBatchStep(steps, transactions_.limits(), std::move(batch));
      };
      return open_->RunStep(statement, admitted.transaction(), shape, std::move(step));
    }
    const auto awaited = [&statement] {
      (void)statement.Unread();
      return statement.stopped().ok();
    };
    return txn::ExecuteBatch(transactions_, std::move(admitted), awaited, statement.control());
  };
  if (forwarder_ != nullptr && !client.forwarded_as.has_value()) {
    run = forwarder_->PreferLeader(request, nullptr, std::move(run));
  }
  registry_->Start(std::move(request), std::move(client), std::move(run));
}

statement::Query Gateway::Admit(statement::Statement& statement, v1::ClientRequest request,
                                PlanOr plan, std::string user) {
  StatementStart start{env_.random.Stream("cypher.rand", ++statements_),
                       env_.clock.WallUnixMilliseconds()};
  if (request.has_transaction())
    start.transaction_unix_ms = open_->BegunUnixMs(request.transaction());
  const auto inputs = std::make_shared<statement::StatementInputs>(statement::StatementInputs{
      *services_, plan.value_or(nullptr), start, env_.clock.Monotonic()});
  statement::Query query{std::move(request), plan.status(), inputs};
  if (plan.ok() && (*plan)->may_use_image() && images_ != nullptr &&
      options_.read_cache_bytes > 0) {
    const auto plan_for_image = [this, text = &(*plan)->text()](const image::GraphImage& image) {
      return PlanFor(*text, image);
    };
    query.means.images.emplace(statement::Attempt::Images{*images_, plan_for_image});
  }
  if (plan.ok() && (*plan)->calls_builtin() && catalog_ != nullptr)
    inputs->catalog = catalog_->Shared();
  if (plan.ok() && (*plan)->is_system() && cluster_ != nullptr) {
    txn::RunRequest identity = RunRequestOf(query.request, statement);
    // The schema recognizes a request by its session, so one that has none gets its own.
    if (identity.session == 0) identity.session = inputs->start.random.Next();
    query.means.commands = std::make_unique<statement::Attempt::Commands>(
        statement::Attempt::Commands{make_schema_commands_(*cluster_, std::move(identity)),
                                     statement::ClusterCommands(*cluster_, statement),
                                     statement::DescribeServer(*cluster_, std::move(user))});
  }
  if (statement_listener_) statement_listener_(query.request.query(), inputs->start);
  return query;
}

void Gateway::RunStatement(v1::ClientRequest request, Origin origin) {
  PlanOr plan = PlanOf(request.query());
  auto client = ClientOf(request, plan.ok() && (*plan)->is_write(), std::move(origin.reply),
                         std::move(origin.backlog));
  client.user = origin.user;
  client.forwarded_as = std::move(origin.forwarded_as);
  client.in_batches = plan.ok() && (*plan)->has_inner_transactions() && !request.has_transaction();
  client.wants_progress = request.query().report_progress();
  std::shared_ptr<const cypher::Plan> to_forward;
  if (forwarder_ != nullptr && client.may_write && !client.forwarded_as.has_value()) {
    to_forward = *plan;
  }
  statement::Registry::Run run = [this, plan = std::move(plan), user = std::move(origin.user)](
                                     statement::Statement& statement,
                                     v1::ClientRequest admitted) mutable {
    statement::Query query =
        Admit(statement, std::move(admitted), std::move(plan), std::move(user));
    if (!query.request.has_transaction()) return RunQuery(statement, std::move(query), nullptr);
    v1::TransactionRef ref = query.request.transaction();
    const uint64_t shape = txn::ShapeOf(query.request.query().text());
    auto step = [&statement, query = std::move(query)](statement::TransactionSteps& steps) mutable {
      return RunQuery(statement, std::move(query), &steps);
    };
    return open_->RunStep(statement, std::move(ref), shape, std::move(step));
  };
  if (to_forward != nullptr) {
    run = forwarder_->PreferLeader(request, std::move(to_forward), std::move(run));
  }
  registry_->Start(std::move(request), std::move(client), std::move(run));
}

}  // namespace graphdb::cluster
