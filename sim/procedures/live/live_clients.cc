#include "sim/procedures/live/live_clients.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/storage/slots.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kAttemptsMax = 8;
constexpr Duration kHurryFor = Duration::Milliseconds(40);
constexpr Duration kHurriedPace = Duration::Milliseconds(6);
constexpr Duration kRequirePause = Duration::Milliseconds(100);
constexpr int64_t kRowsMax = 24;

bool UpdatesAnchor(const v1::BatchRequest& batch) {
  return batch.ops(0).update_node().id() == IdOf(FixedNode::kAnchor);
}

// It always succeeds, and usually involves several shards.
v1::BatchRequest NewNeighbourOfAnchor() {
  v1::BatchRequest batch;
  batch.add_ops()->mutable_create_node();
  v1::CreateEdge& edge = *batch.add_ops()->mutable_create_edge();
  edge.set_type("NEAR");
  edge.mutable_start()->set_created_by_op(0);
  edge.mutable_end()->set_id(IdOf(FixedNode::kAnchor));
  return batch;
}

void RowsAsBatch(v1::ClientResponse* response) {
  v1::BatchResult batch;
  for (const v1::Row& row : response->rows().rows()) {
    *batch.add_results()->mutable_node() = row.values(0).node_value();
  }
  *response->mutable_batch() = std::move(batch);
}

}  // namespace

uint64_t IdOf(FixedNode node) {
  constexpr uint64_t kAboveAllocated = 900'000'000;
  constexpr uint16_t kSlotsApart = 1361;
  uint64_t counter = kAboveAllocated;
  const auto slot = static_cast<uint16_t>(static_cast<uint16_t>(node) * kSlotsApart % kSlotCount);
  return storage::NextPlacedId(Slot(slot), &counter);
}

LiveClients::LiveClients(Deployment& deployment, RemoteNetwork& network,
                         const MigrationWatch& watch, LiveHistory& history,
                         const MigrationPlan& plan)
    : deployment_(deployment),
      network_(network),
      watch_(watch),
      history_(history),
      plan_(LivePlanOf(plan)),
      count_(plan.clients),
      batches_(plan.ids, /*plain_ids=*/false, /*twins=*/plan.schema_ms != 0,
               !deployment.outside().options().workloads.empty(), LedgerGraph()),
      clients_(kFirstTerminal + 1) {
  for (uint32_t n = 0; n <= kFirstTerminal; ++n) {
    clients_[n].session = std::make_unique<Session>(deployment.outside(), n, Random(n), counters_);
  }
}

bool LiveClients::SetUp() {
  for (const FixedNode node : {FixedNode::kAnchor, FixedNode::kCanary}) {
    v1::BatchRequest batch;
    AddCreateNode(&batch, IdOf(node), "Fixed");
    if (!Require(batch, /*write=*/true, Host::Node(Side::kSource, 0))) return false;
  }
  return true;
}

v1::BatchRequest LiveClients::AnchorUpdate() const {
  v1::BatchRequest batch;
  AddSetInt(&batch, IdOf(FixedNode::kAnchor), "request", static_cast<int64_t>(history_.size()));
  return batch;
}

void LiveClients::Start() {
  running_ = true;
  for (uint32_t client = 0; client < count_; ++client) Think(client);
}

bool LiveClients::idle() const {
  return std::none_of(clients_.begin(), clients_.end(),
                      [](const Client& client) { return client.call.has_value(); });
}

void LiveClients::Hurry() {
  const bool hurried = deployment_.now() < hurry_until_;
  hurry_until_ = deployment_.now() + kHurryFor;
  for (uint32_t client = 0; client < count_ && !hurried; ++client) Think(client);
}

void LiveClients::Think(uint32_t client) {
  Client& own = clients_[client];
  if (!running_ || client >= count_ || own.call.has_value()) return;
  Random random(
      StreamSeed(deployment_.seed(), "live.think", (uint64_t{client} << 32) | own.requests));
  Duration pace = Duration::Milliseconds(plan_.pace_ms);
  if (deployment_.now() < hurry_until_) pace = std::min(pace, kHurriedPace);
  World& world = deployment_.outside();
  world.loop().Cancel(own.thinking);
  own.thinking = world.loop().After(random.UniformDuration(pace), world.ClientLife(client),
                                    "client.think", [this, client] { Act(client); });
}

std::vector<Host> LiveClients::DrawHosts(Random& random) {
  const bool direct = random.Chance(plan_.direct_percent, 100);
  // Until the cluster follows, it is another database.
  const bool to_cluster = random.Chance(1, 2) && watch_.cluster_attached();
  if (direct) return network_.NodesOf(to_cluster ? Side::kCluster : Side::kSource);
  std::vector<Host> proxies(plan_.proxies);
  for (uint32_t proxy = 0; proxy < plan_.proxies; ++proxy) {
    proxies[proxy] = {Host::Kind::kProxy, proxy};
  }
  return proxies;
}

void LiveClients::Act(uint32_t client) {
  if (!running_) return;
  const uint64_t number = (uint64_t{client} << 32) | clients_[client].requests;
  Random random(StreamSeed(deployment_.seed(), "live.request", number));
  Call call{.hosts = DrawHosts(random), .random = Random(random.Next())};
  call.op.write = !random.Chance(plan_.read_percent, 100);
  call.in_steps =
      plan_.transaction_percent != 0 && call.random.Chance(plan_.transaction_percent, 100);
  if (random.Chance(1, call.op.write ? 6 : 3)) return ActWithStatement(client, std::move(call));
  bool with_session = true;
  v1::BatchRequest batch;
  if (!call.op.write) {
    with_session = random.Chance(1, 2);
    const bool hub = random.Chance(1, 4);
    batch = ReadsOf({hub ? IdOf(FixedNode::kAnchor) : batches_.DrawNode(random)}, 1)[0];
    AddGetNode(&batch, IdOf(FixedNode::kAnchor));
  } else if (random.Chance(plan_.sessionless_percent, 100) && !call.in_steps) {
    with_session = false;
    AddCreateNode(&batch, 0, "Tagged", LiveHistory::kTagProperty,
                  static_cast<int64_t>(history_.size()));
  } else if (random.Chance(1, 9)) {
    batch = NewNeighbourOfAnchor();
  } else {
    batch = random.Chance(1, 6) ? AnchorUpdate() : batches_.Draw(random);
  }
  Begin(client, std::move(batch), with_session, std::move(call));
}

// The history gets a batch that does the same.
void LiveClients::ActWithStatement(uint32_t client, Call call) {
  const std::string anchor = absl::StrCat("MATCH (n) WHERE id(n) = ", IdOf(FixedNode::kAnchor));
  v1::QueryRequest& query = call.op.query;
  v1::BatchRequest batch;
  if (call.op.write) {
    batch = AnchorUpdate();
    query.set_text(absl::StrCat(anchor, " SET n.request = ", history_.size()));
  } else {
    const int64_t rows = call.random.Between(2, kRowsMax);
    for (int64_t row = 0; row < rows; ++row) AddGetNode(&batch, IdOf(FixedNode::kAnchor));
    // Some statements divide by zero after their last good row.
    const int64_t last = rows + (call.random.Chance(1, 5) ? 1 : 0);
    query.set_text(absl::StrCat(anchor, " UNWIND range(1, ", last, ") AS i RETURN n, i, 1 / (",
                                rows + 1, " - i)"));
    // The two sides would disagree on this one, so it must not be compared.
    if (rows == kRowsMax || rows == kRowsMax / 2) absl::StrAppend(query.mutable_text(), ", rand()");
    query.set_read_only(call.random.Chance(1, 2));
  }
  Begin(client, std::move(batch), /*with_session=*/true, std::move(call));
}

const LiveHistory::Request* LiveClients::Run(const v1::BatchRequest& batch, bool write, Host host,
                                             bool in_steps) {
  const size_t number = history_.size();
  Call call{.hosts = {host}, .random = Random(number), .in_steps = in_steps};
  call.op.write = write;
  Begin(kFirstTerminal, batch, /*with_session=*/true, std::move(call));
  const auto answered = [this] { return !clients_[kFirstTerminal].call.has_value(); };
  return deployment_.Until("the answer to a request", answered) ? &history_.at(number) : nullptr;
}

bool LiveClients::Require(const v1::BatchRequest& batch, bool write, Host host, bool in_steps) {
  const Duration end = deployment_.now() + Deployment::kLimit;
  for (;;) {
    const LiveHistory::Request* const request = Run(batch, write, host, in_steps);
    if (request == nullptr) return false;
    if (request->outcome == Outcome::kOk || !request->commits.empty()) return true;
    // An earlier request has created the node.
    if (request->response.error().reason() == v1::CONSTRAINT) return true;
    if (deployment_.now() > end) {
      return deployment_.FailToProgress(
          absl::StrCat(host.address(), " does not serve a ", write ? "write" : "read", ": ",
                       request->response.error().message()),
          "OK", request->response.error().message());
    }
    if (!deployment_.For(kRequirePause)) return false;
  }
}

void LiveClients::Begin(uint32_t client, v1::BatchRequest batch, bool with_session, Call call) {
  Client& own = clients_[client];
  ++own.requests;
  Session& session = *own.session;
  session.rng() = Random(call.random.Next());
  session.ConnectTo(Gateways(network_, call.hosts));
  SessionPolicy policy{.attempts_max = kAttemptsMax,
                       .timeout = Duration::Milliseconds(plan_.timeout_ms),
                       .like_library = true,
                       .anonymous = !with_session,
                       .impatient_percent = plan_.impatient_percent,
                       .tardy_percent = plan_.tardy_percent};
  if (client == kFirstTerminal) policy.gateway = NodeId(0);
  policy.on_error = [this, client](const v1::ClientResponse& response, bool) {
    CheckResponse(client, response);
  };
  call.op.batch = batch;
  const auto done = std::bind_front(&LiveClients::Finish, this, client);
  call.in_steps ? session.Open(call.op, policy, done) : session.Run(call.op, policy, done);
  LiveHistory::Request entry;
  entry.client = client;
  entry.write = call.op.write;
  entry.session = session.request().session();
  entry.sequence = session.request().sequence();
  entry.batch = std::move(batch);
  entry.statement = session.request().has_query();
  entry.in_steps = call.in_steps;
  if (call.in_steps && call.op.write) {
    const uint64_t node =
        call.random.Chance(1, 2) ? IdOf(FixedNode::kAnchor) : batches_.DrawNode(call.random);
    entry.first_read = ReadsOf({node}, 1)[0];
  }
  entry.invoked = deployment_.now();
  call.number = history_.Begin(std::move(entry));
  own.call = std::move(call);
  if (own.call->in_steps) BeginTransaction(client);
}

void LiveClients::BeginTransaction(uint32_t client) {
  Call& call = *clients_[client].call;
  Session& session = *clients_[client].session;
  LiveTransaction::Plan plan{.client = {Host::Kind::kClient, client},
                             .host = session.host(),
                             .request = session.request(),
                             .write = call.op.write,
                             .first_read = history_.at(call.number).first_read,
                             .random = Random(call.random.Next())};
  LiveTransaction::Listener listener;
  listener.on_ready = [this, &call, &session](const v1::ClientRequest& commit) {
    history_.ReadyToCommit(call.number, call.transaction->first_result(),
                           call.transaction->result().batch());
    session.Commit(commit);
  };
  listener.on_failure = [this, client, &session](const v1::ClientResponse& response) {
    CheckResponse(client, response);
    session.Abort(response.error());
  };
  call.transaction = std::make_shared<LiveTransaction>(deployment_, network_, std::move(plan),
                                                       std::move(listener));
  call.transaction->Start();
}

void LiveClients::CheckResponse(uint32_t client, const v1::ClientResponse& response) {
  const LiveHistory::Request& request = history_.at(clients_[client].call->number);
  const std::string name = OpName(request.client, request.invoked);
  const v1::ErrorInfo& error = response.error();
  // Even a result that ends in an error begins with the right rows. The history counts the rows.
  int64_t expected = 0;
  for (const v1::Row& row : response.rows().rows()) {
    if (row.values(1).int_value() == ++expected) continue;
    deployment_.Fail(Mismatch("live-read", absl::StrCat(name, " received a wrong row"), expected,
                              row.values(1).int_value()));
  }
  if (error.reason() == v1::NO_SUCH_ELEMENT && UpdatesAnchor(request.batch)) {
    deployment_.Fail(Violation{
        "live-read",
        absl::StrCat(name, " did not find a node that has always existed: ", error.message()),
        {.elements = {IdOf(FixedNode::kAnchor)}}});
  }
  const bool redirected =
      error.has_redirect() || error.reason() == v1::WRITES_DISABLED || !error.leader_hint().empty();
  if (redirected && clients_[client].session->host().kind == Host::Kind::kProxy) {
    deployment_.Fail(
        "proxy",
        absl::StrCat(name, " received a side's refusal through a proxy: ", error.message()));
  }
}

void LiveClients::Finish(uint32_t client, const OpOutcome& outcome) {
  std::optional<Call>& call = clients_[client].call;
  v1::ClientResponse response = ResponseOf(outcome);
  if (outcome.outcome == Outcome::kOk) {
    if (call->in_steps) response = call->transaction->result();
    response.set_commit_timestamp(outcome.commit.value());
    CheckResponse(client, response);
    if (history_.at(call->number).statement) RowsAsBatch(&response);
    if (call->op.write && client < count_) batches_.Note(response.batch());
  }
  history_.End(call->number, deployment_.now(), outcome.outcome, std::move(response));
  call.reset();
  Think(client);
}

}  // namespace graphdb::sim
