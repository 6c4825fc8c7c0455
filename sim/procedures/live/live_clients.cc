#include "sim/procedures/live/live_clients.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/storage/slots.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

using client::Next;
using client::RetryAction;

constexpr uint32_t kAttemptsMax = 8;
constexpr Duration kHurryFor = Duration::Milliseconds(40);
constexpr Duration kHurriedPace = Duration::Milliseconds(6);
constexpr Duration kWayBack = Duration::Milliseconds(300);
constexpr Duration kImpatientMax = Duration::Milliseconds(30);
constexpr Duration kBackoff = Duration::Milliseconds(10);  // doubles with each attempt
constexpr Duration kTardyMax = Duration::Seconds(3);
constexpr Duration kRequirePause = Duration::Milliseconds(100);
constexpr size_t kRecordedTextMax = 2000;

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
      batches_(plan.ids, /*plain_ids=*/false, /*twins=*/plan.schema_ms != 0, LedgerGraph()),
      clients_(kFirstTerminal + 1) {}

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
  call.host = random.Below(call.hosts.size());
  call.write = !random.Chance(plan_.read_percent, 100);
  call.in_steps =
      plan_.transaction_percent != 0 && call.random.Chance(plan_.transaction_percent, 100);
  if (random.Chance(1, 6)) return ActWithStatement(client, std::move(call));
  bool with_session = true;
  v1::BatchRequest batch;
  if (!call.write) {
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
  v1::QueryRequest& query = *call.request.mutable_query();
  v1::BatchRequest batch;
  if (call.write) {
    batch = AnchorUpdate();
    query.set_text(absl::StrCat(anchor, " SET n.request = ", history_.size()));
  } else {
    for (int row = 0; row < 2; ++row) AddGetNode(&batch, IdOf(FixedNode::kAnchor));
    query.set_text(absl::StrCat(anchor, " UNWIND [1, 2] AS twice RETURN n"));
    query.set_read_only(call.random.Chance(1, 2));
  }
  Begin(client, std::move(batch), /*with_session=*/true, std::move(call));
}

const LiveHistory::Request* LiveClients::Run(const v1::BatchRequest& batch, bool write, Host host,
                                             bool in_steps) {
  const size_t number = history_.size();
  Begin(kFirstTerminal, batch, /*with_session=*/true,
        {.write = write,
         .hosts = {host},
         .follows_hints = false,
         .random = Random(number),
         .in_steps = in_steps});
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
      return deployment_.FailToProgress(absl::StrCat(host.address(), " does not serve a ",
                                                     write ? "write" : "read", ": ",
                                                     request->response.error().message()));
    }
    if (!deployment_.For(kRequirePause)) return false;
  }
}

void LiveClients::Begin(uint32_t client, v1::BatchRequest batch, bool with_session, Call call) {
  Client& own = clients_[client];
  ++own.requests;
  ++counters_.requests;
  if (with_session)
    call.request.set_session(StreamSeed(deployment_.seed(), "live.session", client) | 1);
  if (with_session && call.write) call.request.set_sequence(++own.sequence);
  call.request.set_timeout_ms(plan_.timeout_ms);
  if (!call.request.has_query()) *call.request.mutable_batch() = batch;
  LiveHistory::Request entry;
  entry.client = client;
  entry.write = call.write;
  entry.session = call.request.session();
  entry.sequence = call.request.sequence();
  entry.batch = std::move(batch);
  entry.statement = call.request.has_query();
  entry.in_steps = call.in_steps;
  if (call.in_steps && call.write) {
    const uint64_t node =
        call.random.Chance(1, 2) ? IdOf(FixedNode::kAnchor) : batches_.DrawNode(call.random);
    entry.first_read = ReadsOf({node}, 1)[0];
  }
  entry.invoked = deployment_.now();
  call.number = history_.Begin(std::move(entry));
  call.retry = client::SafeRetry({.write = call.write, .attempts_max = kAttemptsMax});
  own.call = std::move(call);
  if (deployment_.outside().trace().enabled()) {
    const v1::ClientRequest& sent = own.call->request;
    Record(TraceEvent::Kind::kInvoked, client,
           sent.has_query() ? sent.query().ShortDebugString() : sent.batch().ShortDebugString());
  }
  if (own.call->in_steps) return BeginTransaction(client);
  Attempt(client);
}

void LiveClients::BeginTransaction(uint32_t client) {
  Call& call = *clients_[client].call;
  LiveTransaction::Plan plan{.client = {Host::Kind::kClient, client},
                             .host = call.hosts[call.host],
                             .request = call.request,
                             .write = call.write,
                             .first_read = history_.at(call.number).first_read,
                             .random = Random(call.random.Next())};
  LiveTransaction::Listener listener{
      .on_ready = [this, client](const v1::ClientRequest& commit) { Commit(client, commit); },
      .on_failure =
          [this, client](v1::ClientResponse response) {
            CheckRefusal(*clients_[client].call, response.error());
            Finish(client, Outcome::kFail, std::move(response));
          }};
  call.transaction = std::make_shared<LiveTransaction>(deployment_, network_, std::move(plan),
                                                       std::move(listener));
  call.transaction->Start();
}

// Later attempts only ask for the outcome of the commit, which any node or proxy can tell.
void LiveClients::Commit(uint32_t client, const v1::ClientRequest& commit) {
  Call& call = *clients_[client].call;
  history_.ReadyToCommit(call.number, call.transaction->first_result(),
                         call.transaction->result().batch());
  call.request.mutable_commit();
  call.retry = client::SafeRetry({.write = call.write,
                                  .settled_by = client::SettlingRefusals::kFinalOrConflict,
                                  .attempts_max = kAttemptsMax});
  Send(client, commit);
}

void LiveClients::Attempt(uint32_t client) { Send(client, clients_[client].call->request); }

void LiveClients::Send(uint32_t client, const v1::ClientRequest& request) {
  Call& call = *clients_[client].call;
  ++counters_.attempts;
  if (call.request.retry()) ++counters_.retried;
  Duration patience = Duration::Milliseconds(plan_.timeout_ms) + kWayBack;
  if (call.random.Chance(plan_.impatient_percent, 100) && deployment_.faults_on()) {
    patience = call.random.UniformDuration(kImpatientMax);
  }
  Record(TraceEvent::Kind::kAttempt, client, call.request.retry() ? "retry" : "");
  network_.Ask({Host::Kind::kClient, client}, call.hosts[call.host], request, patience,
               [this, client](const absl::Status& status, bool sent, v1::ClientResponse response) {
                 OnAttempt(client, status, sent, std::move(response));
               });
}

void LiveClients::OnAttempt(uint32_t client, const absl::Status& status, bool sent,
                            v1::ClientResponse response) {
  Call& call = *clients_[client].call;
  if (!status.ok()) {
    response.mutable_error()->set_code(static_cast<int32_t>(status.code()));
    response.mutable_error()->set_message(std::string(status.message()));
  }
  const v1::ErrorInfo& error = response.error();
  const auto [action, next] = call.retry.After(
      call.request, {.error = error, .said_by_node = status.ok(), .maybe_ran = sent}, Instant());
  if (action == RetryAction::kSucceeded) {
    if (call.in_steps) {
      const uint64_t timestamp = response.commit_timestamp();
      response = call.transaction->result();
      response.set_commit_timestamp(timestamp);
    }
    if (history_.at(call.number).statement) RowsAsBatch(&response);
    return Finish(client, Outcome::kOk, std::move(response));
  }
  if (error.reason() == v1::CONFLICT) ++counters_.conflicts;
  CheckRefusal(call, error);
  if (action != RetryAction::kRepeat || (call.in_steps && !call.retry.unknown())) {
    const bool unknown = action == RetryAction::kGiveUp && call.retry.unknown();
    return Finish(client, unknown ? Outcome::kInfo : Outcome::kFail, std::move(response));
  }
  call.retry.PrepareRepeat(&call.request);
  Retry(client, error, next != Next::kAgain);
}

void LiveClients::Retry(uint32_t client, const v1::ErrorInfo& error, bool elsewhere) {
  Call& call = *clients_[client].call;
  const std::optional<Host> hint = network_.HostAt(error.leader_hint());
  if (hint.has_value() && call.follows_hints) {
    call.host = static_cast<size_t>(std::find(call.hosts.begin(), call.hosts.end(), *hint) -
                                    call.hosts.begin());
    if (call.host == call.hosts.size()) call.hosts.push_back(*hint);
  } else if (elsewhere) {
    call.host = (call.host + 1) % call.hosts.size();
  }
  const bool tardy = call.random.Chance(plan_.tardy_percent, 100) && deployment_.faults_on();
  const Duration pause = call.random.UniformDuration(
      tardy ? kTardyMax : kBackoff * (int64_t{1} << (call.request.attempt() - 1)));
  World& world = deployment_.outside();
  world.loop().After(pause, world.ClientLife(client), "client.retry",
                     [this, client] { Attempt(client); });
}

void LiveClients::CheckRefusal(const Call& call, const v1::ErrorInfo& error) {
  const LiveHistory::Request& request = history_.at(call.number);
  const std::string name = OpName(request.client, request.invoked);
  if (error.reason() == v1::NO_SUCH_ELEMENT && UpdatesAnchor(request.batch)) {
    deployment_.Fail(Violation{
        "live-read",
        absl::StrCat(name, " did not find a node that has always existed: ", error.message()),
        {.elements = {IdOf(FixedNode::kAnchor)}}});
  }
  const bool redirected =
      error.has_redirect() || error.reason() == v1::WRITES_DISABLED || !error.leader_hint().empty();
  if (redirected && call.hosts[call.host].kind == Host::Kind::kProxy) {
    deployment_.Fail(
        "proxy",
        absl::StrCat(name, " received a side's refusal through a proxy: ", error.message()));
  }
}

void LiveClients::Finish(uint32_t client, Outcome outcome, v1::ClientResponse response) {
  Client& own = clients_[client];
  const bool ok = outcome == Outcome::kOk;
  ++(ok                          ? counters_.acknowledged
     : outcome == Outcome::kFail ? counters_.failed
                                 : counters_.unknown);
  if (ok && own.call->write && client < count_) batches_.Note(response.batch());
  if (deployment_.outside().trace().enabled()) {
    const char* const failure = outcome == Outcome::kFail ? "failed " : "unknown ";
    Record(TraceEvent::Kind::kCompleted, client,
           ok ? absl::StrCat("ok at ", response.commit_timestamp(), " ",
                             response.batch().ShortDebugString())
              : absl::StrCat(failure, v1::ErrorReason_Name(response.error().reason()), " ",
                             response.error().message()));
  }
  history_.End(own.call->number, deployment_.now(), outcome, std::move(response));
  own.call.reset();
  Think(client);
}

void LiveClients::Record(TraceEvent::Kind kind, uint32_t client, absl::string_view text) {
  TraceLog& trace = deployment_.outside().trace();
  if (!trace.enabled()) return;
  const Call& call = *clients_[client].call;
  TraceEvent event;
  event.kind = kind;
  event.at = deployment_.now();
  event.actor = ClientActor(client);
  event.peer = call.hosts[call.host].actor();
  event.id = call.number;
  event.request = {call.request.session(), call.request.sequence()};
  event.text = text.substr(0, kRecordedTextMax);
  if (trace.recorder() != nullptr) trace.recorder()->On(event);
  const char* const verb = kind == TraceEvent::Kind::kInvoked   ? "begins"
                           : kind == TraceEvent::Kind::kAttempt ? "is sent"
                                                                : "ends";
  trace.Line(env::LogLevel::kDebug, event.actor, "client",
             absl::StrCat("request ", call.number, " ", verb, " (", ActorName(event.peer), ") ",
                          event.text));
}

}  // namespace graphdb::sim
