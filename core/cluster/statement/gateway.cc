#include "core/cluster/statement/gateway.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/cluster/read_cache/image_client.h"
#include "core/cluster/statement/driving_reads.h"
#include "core/cluster/statement/known_names.h"
#include "core/cluster/statement/open_transaction.h"
#include "core/cluster/statement/query_runner.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/system_commands.h"
#include "core/cluster/statement/write_forwarder.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster {

namespace {

using statement::PlanOr;
using statement::RunRequestOf;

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

}  // namespace

Gateway::Gateway(const NodeOptions& options, const statement::HostLoop& loop,
                 txn::ShardClient& shards, statement::NodeServices& node)
    : options_(options),
      loop_(loop),
      transactions_(shards, loop.env.random.Stream("txn.gateway", 0), LimitsOf(options),
                    txn::CommitOptions{.attempts_max = options.tuning.commit_attempts_max,
                                       .parts_as_bytes = true}),
      registry_(std::make_unique<statement::Registry>(options, loop_, node)),
      open_(std::make_unique<statement::OpenTransactions>(loop_, transactions_)),
      driving_(std::make_unique<statement::DrivingReads>(
          shards, loop.env.random.Stream("txn.driving_reads", 0), LimitsOf(options))),
      known_names_(std::make_unique<statement::KnownNames>(transactions_)),
      services_(std::make_unique<statement::Services>(
          statement::Services{transactions_, *driving_, registry_->memory_waits(), *known_names_,
                              loop.env.csv_files})) {}

Gateway::~Gateway() = default;

void Gateway::Attach(statement::NodeServices::OfCluster& cluster) {
  cluster_.emplace(loop_.ToNodeLoop(cluster));
  images_ = std::make_unique<read_cache::ImageClient>(loop_.ToNodeLoop(cluster.images),
                                                      loop_.env.clock, options_.tuning);
  forwarder_ = std::make_unique<statement::WriteForwarder>(loop_.ToNodeLoop(cluster.forwarding),
                                                           transactions_);
  if (loop_.id != env::kNodeLoop) return known_names_->Delegate(loop_.ToNodeLoop(*cluster.names));
  cluster.names = known_names_.get();
  driving_->Attach(cluster.context);
  plans_.Follow(cluster.catalog);
}

void Gateway::Learn(const statement::NodeFacts& facts) {
  plans_.Learn(facts.catalog);
  images_->Learn(facts.images);
  forwarder_->SetTargets(facts.forwarding_targets);
  if (facts.memory_is_awaited) registry_->memory_waits().NoteOthersWait();
}

void Gateway::Tick() {
  transactions_.Tick();
  driving_->Tick();
  if (auto* const cluster = cluster_.has_value() ? cluster_->local() : nullptr) {
    cluster->images.Tick();
    cluster->forwarding.Tick();
    forwarder_->SetTargets(cluster->forwarding.targets());
  }
}

size_t Gateway::running() const { return registry_->running(); }
size_t Gateway::open_transactions() const { return open_->size(); }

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
  return stats;
}

v1::StatementList Gateway::Serve(const v1::StatementsRequest& request) {
  return registry_->Serve(request);
}

void Gateway::RunForwarded(v1::ClientRequest request, Reply reply, std::string name) {
  Origin origin{.reply = std::move(reply), .forwarded_as = std::move(name)};
  if (request.has_batch()) return RunBatch(std::move(request), std::move(origin));
  RunStatement(std::move(request), std::move(origin));
}

bool Gateway::OnlyReads(const v1::ClientRequest& request) {
  if (request.has_transaction() || !request.at().empty()) return false;
  if (request.has_batch()) return txn::OnlyReads(request.batch());
  if (!request.has_query() || request.query().administrative_only()) return false;
  const PlanOr plan = plans_.Of(request.query());
  return plan.ok() && !(*plan)->is_write() && !(*plan)->is_system() && !(*plan)->reads_files();
}

bool Gateway::IsRepeatable(const v1::ClientRequest& request) {
  if (!request.has_query()) return true;
  const PlanOr plan = plans_.Of(request.query());
  return plan.ok() && (*plan)->is_repeatable();
}

bool Gateway::Writes(const v1::QueryRequest& query) {
  const PlanOr plan = plans_.Of(query);
  return plan.ok() && (*plan)->is_write() && !(*plan)->needs_admin();
}

bool Gateway::IsOrdinary(const v1::QueryRequest& query) {
  const PlanOr plan = plans_.Of(query);
  return plan.ok() && !(*plan)->is_system() && !(*plan)->has_inner_transactions();
}

v1::Role Gateway::RequiredRole(const v1::QueryRequest& query) {
  const PlanOr plan = plans_.Of(query);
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
  ++requests_;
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
                                PlanOr plan) {
  StatementStart start{loop_.env.random.Stream("cypher.rand", ++statements_),
                       loop_.env.clock.WallUnixMilliseconds()};
  if (request.has_transaction())
    start.transaction_unix_ms = open_->BegunUnixMs(request.transaction());
  const auto inputs = std::make_shared<statement::StatementInputs>(statement::StatementInputs{
      *services_, plan.value_or(nullptr), start, loop_.env.clock.Monotonic()});
  statement::Query query{std::move(request), plan.status(), inputs};
  if (plan.ok() && (*plan)->may_use_image() && images_ != nullptr &&
      options_.read_cache_bytes > 0) {
    const auto plan_for_image = [this, text = &(*plan)->text()](const image::GraphImage& image) {
      return plans_.ForImage(*text, image);
    };
    query.means.images.emplace(statement::Attempt::Images{*images_, plan_for_image});
  }
  if (plan.ok() && (*plan)->calls_builtin()) inputs->catalog = plans_.SharedCatalog();
  if (plan.ok() && (*plan)->is_system() && cluster_.has_value()) {
    txn::RunRequest identity = RunRequestOf(query.request, statement);
    // The schema recognizes a request by its session, so one that has none gets its own.
    if (identity.session == 0) identity.session = inputs->start.random.Next();
    query.commands = statement::CommandsFor(*cluster_, statement, std::move(identity));
  }
  if (statement_listener_) statement_listener_(query.request.query(), inputs->start);
  return query;
}

void Gateway::RunStatement(v1::ClientRequest request, Origin origin) {
  PlanOr plan = plans_.Of(request.query());
  if (plan.ok() && !(*plan)->is_system()) ++requests_;
  auto client = ClientOf(request, plan.ok() && (*plan)->is_write(), std::move(origin.reply),
                         std::move(origin.backlog));
  client.user = std::move(origin.user);
  client.forwarded_as = std::move(origin.forwarded_as);
  client.in_batches = plan.ok() && (*plan)->has_inner_transactions() && !request.has_transaction();
  GRAPHDB_CHECK(!client.in_batches || loop_.id == env::kNodeLoop || client.forwarded_as.has_value())
      << "only the node's loop can hold the snapshot of a statement in batches";
  client.wants_progress = request.query().report_progress();
  std::shared_ptr<const cypher::Plan> to_forward;
  if (forwarder_ != nullptr && client.may_write && !client.forwarded_as.has_value()) {
    to_forward = *plan;
  }
  statement::Registry::Run run = [this, plan = std::move(plan)](
                                     statement::Statement& statement,
                                     v1::ClientRequest admitted) mutable {
    statement::Query query = Admit(statement, std::move(admitted), std::move(plan));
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

env::LoopId LoopOfTransaction(const v1::TransactionRef& transaction) {
  return statement::OpenTransactions::LoopOf(transaction.id());
}

}  // namespace graphdb::cluster
