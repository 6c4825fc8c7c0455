#include "sim/procedures/standard/graph_clients.h"

#include <algorithm>
#include <utility>

#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// Beyond it the cluster has lost its liveness, and the run fails by that.
constexpr uint32_t kAttemptsMax = 1000;

}  // namespace

GraphClients::GraphClients(World& world, const GraphClientsOptions& options,
                           const LedgerGraph& base, const LedgerGraph& own)
    : world_(world),
      options_(options),
      ledger_(base),
      batches_(options.ids, options.plain_ids, options.twins, !world.options().workloads.empty(),
               own) {
  for (uint32_t i = 0; i < options.clients; ++i) {
    Client client;
    client.session = std::make_unique<Session>(
        world, i, Random(StreamSeed(options.seed, "graph.session", i)), counters_);
    clients_.push_back(std::move(client));
  }
  reader_ = std::make_unique<Session>(
      world, options.clients, Random(StreamSeed(options.seed, "graph.reader", 0)), counters_);
  writer_ = std::make_unique<Session>(
      world, options.clients + 1, Random(StreamSeed(options.seed, "graph.writer", 0)), counters_);
}

void GraphClients::Start() {
  running_ = true;
  for (uint32_t i = 0; i < clients_.size(); ++i) Think(i);
}

bool GraphClients::idle() const {
  return std::none_of(clients_.begin(), clients_.end(),
                      [](const Client& client) { return client.session->busy(); });
}

void GraphClients::Think(uint32_t client) {
  Random rng(
      StreamSeed(options_.seed, "graph.think", (uint64_t{client} << 32) | clients_[client].number));
  // Clients slow down in a long run, or they would outpace a snapshot of tiny pages.
  constexpr int64_t kFastOperations = 100;
  const int64_t late = static_cast<int64_t>(clients_[client].number) - kFastOperations;
  const std::optional<MigrationPlan>& plan = world_.options().migration;
  const int64_t added_max_ms = plan && plan->page < MigrationPlan().page ? 1'000 : 0;
  const Duration added = Duration::Milliseconds(std::clamp<int64_t>(late * 10, 0, added_max_ms));
  world_.loop().After(rng.UniformDuration(options_.think_max + added), world_.ClientLife(client),
                      "client.think", [this, client] { Act(client); });
}

void GraphClients::Act(uint32_t client) {
  if (!running_ || clients_[client].session->busy()) return;
  Random rng(StreamSeed(options_.seed, "graph.plan",
                        (uint64_t{client} << 32) | clients_[client].number++));
  Send(*clients_[client].session, batches_.Draw(rng), std::nullopt,
       [this, client](const OpOutcome&) { Think(client); });
}

void GraphClients::Write(const v1::BatchRequest& batch, std::optional<NodeId> gateway,
                         Session::Done done) {
  Send(*writer_, batch, gateway, std::move(done));
}

void GraphClients::Send(Session& session, const v1::BatchRequest& batch,
                        std::optional<NodeId> gateway, Session::Done done) {
  SessionPolicy policy;
  policy.attempts_max = kAttemptsMax;
  policy.gateway = gateway;
  policy.faultless = true;
  PlannedOp op;
  op.batch = batch;
  op.write = true;
  session.Run(op, policy,
              [this, &session, batch, done = std::move(done)](OpOutcome outcome) mutable {
                Note(session, batch, outcome);
                done(std::move(outcome));
              });
}

void GraphClients::Note(const Session& session, const v1::BatchRequest& batch,
                        const OpOutcome& outcome) {
  if (outcome.outcome == Outcome::kInfo) ++unknown_;
  writes_.push_back({.client = session.client(),
                     .invoked = outcome.invoked,
                     .session = session.session(),
                     .sequence = outcome.sequence,
                     .outcome = outcome.outcome,
                     .commit = outcome.commit});
  if (outcome.outcome == Outcome::kOk) {
    answers_.push_back({session.client(), outcome.invoked, outcome.completed, outcome.commit});
    ledger_.Commit(outcome.commit, batch, outcome.result);
    batches_.Note(outcome.result);
    last_ = std::max(last_, outcome.commit);
    if (first_ == Timestamp() || outcome.commit < first_) first_ = outcome.commit;
    for (int i = 0; i < batch.ops_size(); ++i) {
      const v1::ElementResult& result = ResultAt(outcome.result, i);
      if (result.has_node()) {
        const uint64_t id = result.node().id();
        const bool chosen = batch.ops(i).create_node().id() == 0;
        if (chosen && (lowest_choice_ == 0 || id < lowest_choice_)) lowest_choice_ = id;
      }
      if (result.has_edge() && batch.ops(i).has_create_edge()) {
        const uint64_t id = result.edge().id();
        if (lowest_choice_ == 0 || id < lowest_choice_) lowest_choice_ = id;
      }
    }
  }
}

void GraphClients::Read(const v1::BatchRequest& batch, Session::Done done) {
  SessionPolicy insist;
  insist.attempts_max = 0;
  PlannedOp op;
  op.batch = batch;
  reader_->Run(op, insist, std::move(done));
}

}  // namespace graphdb::sim
