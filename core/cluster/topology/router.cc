#include "core/cluster/topology/router.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/fragment.h"

namespace graphdb::cluster {

Router::Router(const NodeOptions& options, env::Env& env, PeerLink& link, RouterHost& host)
    : options_(options), env_(env), link_(link), host_(host), detours_(env) {}

namespace {

Task<CallResult> Await(Completion<CallResult> call) { co_return co_await call; }

void FailIfLeaderChanges(env::Scheduler* scheduler, const RouterHost* host, ShardId group,
                         NodeId leader, Completion<CallResult> call) {
  constexpr Duration kLookEvery = Duration::Milliseconds(20);
  if (call.resolved()) return;
  if (const NodeId now = host->LeaderOf(group); now != kNoNode && now != leader) {
    return call.Resolve(absl::UnavailableError(
        absl::StrCat("no answer from the former leader of ", GroupText(group))));
  }
  scheduler->After(kLookEvery, "router.watch_leader",
                   [=] { FailIfLeaderChanges(scheduler, host, group, leader, call); });
}

absl::Status NamingGroup(ShardId group, const absl::Status& failure) {
  const std::string name = GroupText(group);
  if (absl::StrContains(failure.message(), name)) return failure;
  return {failure.code(), absl::StrCat(name, ": ", failure.message())};
}

bool FailsCall() { return GRAPHDB_BUGGIFY("cluster.call_fails"); }

// Without pauses between the failures, a request that needs many calls would never succeed.
bool IsInFailingSecond(Instant now) { return now.nanoseconds() / 1'000'000'000 % 3 == 0; }

// The leader gets the request before its caller gives up, afterwards, or never.
Task<absl::Status> FailCall(Router& router, ShardId group,
                            std::function<Completion<CallResult>()> send) {
  co_await router.Sleep(Router::kPause);
  if (FailsCall() || FailsCall()) {
    Completion<CallResult> call = send();
    if (!FailsCall()) (void)co_await call;
  }
  co_return NamingGroup(group, absl::UnavailableError("no answer in time"));
}

// A completion that gets the answer to `call`, unless it has been resolved before.
Completion<CallResult> Abandonable(Completion<CallResult> call) {
  Completion<CallResult> first;
  Spawn(Await(std::move(call)), [first](CallResult answer) mutable {
    if (!first.resolved()) first.Resolve(std::move(answer));
  });
  return first;
}

// A copy of a request that outlasts the repeats. Those replace lost messages quickly, but would all
// time out at a leader that needs longer than one of them.
class LingeringCopy {
 public:
  NodeId sent_to() const { return sent_to_; }

  void Follow(NodeId leader, Completion<CallResult> copy) {
    sent_to_ = leader;
    if (state_ == nullptr) state_ = std::make_shared<State>();
    Spawn(Await(std::move(copy)), [state = state_](CallResult answer) {
      if (!answer.ok()) return;
      if (state->repeat.has_value() && !state->repeat->resolved()) {
        return state->repeat->Resolve(std::move(answer));
      }
      state->kept = std::move(answer);
    });
  }

  // Gets the answer to the copy, if that comes first.
  Completion<CallResult> Race(Completion<CallResult> repeat) {
    if (state_ == nullptr) return repeat;
    state_->repeat = Abandonable(std::move(repeat));
    if (state_->kept.has_value() && !state_->repeat->resolved()) {
      state_->repeat->Resolve(*std::exchange(state_->kept, std::nullopt));
    }
    return *state_->repeat;
  }

 private:
  struct State {
    std::optional<Completion<CallResult>> repeat;
    std::optional<CallResult> kept;  // it has come between two repeats
  };

  NodeId sent_to_ = kNoNode;
  std::shared_ptr<State> state_;
};

}  // namespace

Task<void> Router::Sleep(Duration duration) {
  Completion<void> woken;
  env_.scheduler.After(duration, "router.sleep", [woken]() mutable { woken.Resolve(); });
  co_await woken;
}

Completion<CallResult> Router::CallNode(NodeId node, ShardId group, std::string body,
                                        Duration timeout) {
  if (node != options_.self) {
    const bool states_term = !GRAPHDB_BUGGIFY("cluster.request_without_term");
    const Term term = states_term ? host_.TermOf(group) : Term();
    return link_.Call(node, {.group = group, .body = std::move(body), .term = term}, timeout);
  }
  Completion<CallResult> answered;
  const env::TimerId timer =
      env_.scheduler.After(timeout, "router.local_timeout", [answered]() mutable {
        if (!answered.resolved()) answered.Resolve(absl::UnavailableError("no answer in time"));
      });
  host_.ServeLocally(group, std::move(body),
                     [this, answered, timer](RpcResponse&& response) mutable {
                       if (answered.resolved()) return;
                       env_.scheduler.Cancel(timer);
                       answered.Resolve(std::move(response));
                     });
  return answered;
}

std::vector<NodeId> Router::Helpers(NodeId leader) const {
  std::vector<NodeId> helpers;
  helpers.reserve(options_.peers.size());
  for (uint32_t i = 0; i < options_.peers.size(); ++i) {
    const NodeId node(i);
    if (node == options_.self || node == leader || host_.HasFaultyLink(node)) continue;
    if (host_.Hears(node)) helpers.push_back(node);
  }
  return helpers;
}

Completion<CallResult> Router::CallOnce(NodeId leader, NodeId helper, ShardId group,
                                        std::string body, Duration timeout) {
  const bool for_ever = GRAPHDB_MUTANT("cluster.waits-for-leader");
  const Duration call_for = for_ever ? Duration::Seconds(100'000) : timeout;
  if (helper != kNoNode) {
    return link_.Call(helper, {.group = group, .body = std::move(body), .pass_on = true}, call_for);
  }
  if (leader != kNoNode) return CallNode(leader, group, std::move(body), call_for);
  Completion<CallResult> refused;
  refused.Resolve(absl::UnavailableError(absl::StrCat("no leader of ", GroupText(group))));
  return refused;
}

Task<CallResult> Router::ReachNode(NodeId node, std::string body, Duration timeout) {
  const bool here = node == options_.self;
  const NodeId helper = here ? kNoNode : detours_.By(node, Helpers(node));
  if (helper == kNoNode) {
    CallResult answer = co_await CallNode(node, kNodeGroup, std::move(body), timeout);
    if (!here) detours_.Note(node, kNoNode, answer.ok());
    co_return answer;
  }
  RpcRequest request{.group = kNodeGroup, .body = std::move(body), .pass_on = true, .node = node};
  CallResult answer = co_await link_.Call(helper, std::move(request), timeout);
  detours_.Note(node, helper, answer.ok() && answer->status.ok());
  co_return answer;
}

Task<CallResult> Router::ProbeNode(NodeId node, std::string body, Duration timeout) {
  if (!detours_.Avoids(node)) co_return co_await ReachNode(node, std::move(body), timeout);
  Completion<CallResult> first;
  Spawn(Await(CallNode(node, kNodeGroup, body, timeout)),
        [this, node, first](CallResult direct) mutable {
          if (!direct.ok()) return;
          detours_.Note(node, kNoNode, /*answered=*/true);
          if (!first.resolved()) first.Resolve(std::move(direct));
        });
  Spawn(ReachNode(node, std::move(body), timeout), [first](CallResult relayed) mutable {
    if (!first.resolved()) first.Resolve(std::move(relayed));
  });
  co_return co_await first;
}

void Router::PassOn(RpcRequest request, absl::AnyInvocable<void(RpcResponse)> reply) {
  const ShardId group = request.group;
  const bool to_node = group == kNodeGroup;
  if (to_node && request.node.value() >= options_.peers.size()) {
    const std::string why = absl::StrCat("node: ", request.node.value(),
                                         ": expected a number below ", options_.peers.size());
    return reply({.status = absl::InvalidArgumentError(why)});
  }
  const NodeId to = to_node ? request.node : host_.LeaderOf(group);
  if (to == kNoNode || to == options_.self) {
    host_.ServeLocally(group, std::move(request.body), std::move(reply));
    return;
  }
  Spawn(Relay(to, std::move(request), to_node ? kAskNodeForMax : kCallFor), std::move(reply));
}

Task<RpcResponse> Router::Relay(NodeId to, RpcRequest request, Duration timeout) {
  CallResult answer = co_await CallNode(to, request.group, std::move(request.body), timeout);
  if (answer.ok()) co_return *std::move(answer);
  co_return RpcResponse{.status = answer.status()};
}

void Router::EndReads(Timestamp ts, const absl::Status* stop) {
  const auto [begin, end] = readers_.equal_range(ts);
  const auto found = std::find_if(begin, end, [stop](auto& one) { return one.second == stop; });
  if (found != end) readers_.erase(found);
}

Router::Reader Router::ReaderAt(Timestamp ts) const {
  const auto [begin, end] = readers_.equal_range(ts);
  if (begin == end) return Reader::kNone;
  const bool waits = std::any_of(begin, end, [](auto& one) { return one.second->ok(); });
  return waits ? Reader::kWaiting : Reader::kStopped;
}

bool Router::IsAlive(NodeId node) const {
  return node == options_.self || (node != kNoNode && host_.Hears(node));
}

Completion<bool> Router::ProbeLeader(NodeId leader, const EncodedRequest& read) {
  v1::ShardRequest empty;
  empty.set_shard(read.shard.value());
  empty.set_epoch(read.epoch.value());
  empty.mutable_read()->set_read_ts(read.read_ts.value());
  empty.mutable_read()->set_copied(read.reads_copy);
  Completion<bool> answered;
  Spawn(
      Await(CallNode(leader, read.shard, empty.SerializeAsString(), kSlowCallFor)),
      [answered](const CallResult& answer) mutable {
        if (answer.ok() && answer->status.ok() && StatusOfResponse(answer->body) == v1::SHARD_OK) {
          answered.Resolve(true);
        }
      });
  return answered;
}

void Router::WatchRead(Timestamp ts, NodeId leader, Instant begun, Completion<CallResult> call) {
  env_.scheduler.After(kPauseMax, "router.watch_read", [this, ts, leader, begun, call]() mutable {
    if (call.resolved()) return;
    const bool gone = !IsAlive(leader) && Now() - begun >= kSlowCallFor;
    if (!gone && ReaderAt(ts) != Reader::kStopped) return WatchRead(ts, leader, begun, call);
    call.Resolve(absl::UnavailableError("no answer in time"));
  });
}

absl::Status Router::FailureOf(const CallResult& answer, ShardId group, NodeId asked) const {
  if (!answer.ok()) return NamingGroup(group, answer.status());
  if (!answer->status.ok()) return absl::UnavailableError(answer->status.message());
  const bool known = asked.value() < options_.peers.size();
  return absl::UnavailableError(
      absl::StrCat(GroupText(group), ": no leader at ",
                   known ? options_.peers[asked.value()].name : "a new node"));
}

Task<absl::StatusOr<std::string>> Router::CallLeader(ShardId group, const std::string& body,
                                                     std::function<bool(const std::string&)> again,
                                                     Patience patience,
                                                     const EncodedRequest* read) {
  if (FailsCall() && FailsCall() && IsInFailingSecond(Now())) {
    const auto send = [&] {
      return CallOnce(host_.LeaderOf(group), kNoNode, group, body, kCallFor);
    };
    co_return co_await FailCall(*this, group, send);
  }
  const Instant first = Now();
  const Timestamp read_ts = read != nullptr ? read->read_ts : Timestamp();
  Instant deadline = first + kSendFor;
  absl::Status last;
  Duration pause = kPause;
  Duration slow_call_for = kSlowCallFor;
  bool silent = false;  // the last call has timed out
  LingeringCopy lingering;
  while (Now() < deadline) {
    const bool forgotten = GRAPHDB_BUGGIFY("cluster.leader_forgotten");
    const NodeId leader = forgotten ? kNoNode : host_.LeaderOf(group);
    const bool here = leader == options_.self;
    if (host_.HasFaultyLink(leader)) detours_.Note(leader, kNoNode, /*answered=*/false);
    const NodeId helper = here ? kNoNode : detours_.By(leader, Helpers(leader));
    const bool patient = IsAlive(leader) && helper == kNoNode && patience == Patience::kAtOnce;
    const Instant begun = Now();
    const bool alone = here && IsOnlyNode() && begun - first < kAloneFor;
    const bool waits = patience == Patience::kWhileHeard && (alone || begun - first < kBusyFor);
    // A backlog of messages delays the probe as much as the read.
    const bool reader_waits = read != nullptr && ReaderAt(read_ts) == Reader::kWaiting &&
                              begun - first < kBusyFor && !GRAPHDB_MUTANT("rule-H5.read-waits");
    if (waits && silent && IsAlive(leader) && lingering.sent_to() != leader) {
      lingering.Follow(leader, CallNode(leader, group, body, alone ? kAloneFor : kBusyFor));
    }
    Completion<CallResult> call =
        lingering.Race(CallOnce(leader, helper, group, body, patient ? slow_call_for : kCallFor));
    // An election is likely, and a dead leader is not worth the whole wait.
    if (leader != kNoNode && !here && (patient || !last.ok() || !host_.Hears(leader))) {
      call = Abandonable(std::move(call));
      FailIfLeaderChanges(&env_.scheduler, &host_, group, leader, call);
    }
    Completion<bool> works;
    if (silent && IsAlive(leader) && read != nullptr && ReaderAt(read_ts) == Reader::kWaiting) {
      works = ProbeLeader(leader, *read);
      call = Abandonable(std::move(call));
      WatchRead(read_ts, leader, begun, call);
    }
    CallResult answer = co_await call;
    const bool done = answer.ok() && answer->status.ok() && !again(answer->body);
    // A link is whole that brings any answer, a helper is good for the leader's.
    if (!here) detours_.Note(leader, helper, helper == kNoNode ? answer.ok() : done);
    if (!here && works.resolved()) detours_.Note(leader, kNoNode, /*answered=*/true);
    if (done) co_return std::move(answer->body);
    const Duration took = Now() - begun;
    if (patient && took > kCallFor) deadline = deadline + (took - kCallFor);
    // The leader may still be working on the abandoned copies, and the next one queues behind them.
    if (patient && took >= slow_call_for) slow_call_for = slow_call_for * 2;
    if (patience == Patience::kAfterTimeout && took >= kCallFor) patience = Patience::kAtOnce;
    last = FailureOf(answer, group, helper != kNoNode ? helper : leader);
    silent = leader == kNoNode ? silent : took >= kCallFor && !(answer.ok() && answer->status.ok());
    if (Now() - first >= kCallFor && ReaderAt(read_ts) == Reader::kStopped) break;
    if (silent && (alone || ((waits || reader_waits || works.resolved()) && IsAlive(leader)))) {
      deadline = std::max(deadline, Now() + (kSendFor - kCallFor));
    }
    co_await Sleep(pause);
    pause = std::min(pause * 2, kPauseMax);
  }
  co_return last;
}

Task<absl::StatusOr<v1::ShardResponse>> Router::Send(ShardId shard, v1::ShardRequest request) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(EncodedRequest encoded,
                              Encode(shard, std::move(request), map(), news_));
  v1::ShardResponse response;
  GRAPHDB_CO_RETURN_IF_ERROR(DecodeResponse(co_await SendEncoded(std::move(encoded)), &response));
  co_return response;
}

Task<absl::Status> Router::SendInto(ShardId shard, v1::ShardRequest request,
                                    v1::ShardResponse* response) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(EncodedRequest encoded,
                              Encode(shard, std::move(request), map(), news_));
  co_return DecodeResponse(co_await SendEncoded(std::move(encoded)), response);
}

Task<absl::StatusOr<std::string>> Router::SendEncoded(EncodedRequest request) {
  using Kind = EncodedRequest::Kind;
  // Its small renewals may still arrive, and would keep a turn in which it cannot commit.
  if (request.kind == Kind::kReserve && host_.IsCutOff() &&
      !GRAPHDB_MUTANT("rule-H4.cut-off-reserves-nothing")) {
    co_return absl::UnavailableError("most links of this node lose messages");
  }
  std::optional<v1::ShardStatus> status;
  std::string busy;  // the last answer, if it has that status
  const auto again = [&status, &busy](const std::string& bytes) {
    status = StatusOfResponse(bytes);
    busy = status == v1::SHARD_BUSY ? bytes : std::string();
    return !status.has_value() || status == v1::SHARD_NOT_LEADER || status == v1::SHARD_BUSY;
  };
  const bool reads = request.kind == Kind::kRead || request.kind == Kind::kImagePage;
  Patience patience = reads ? Patience::kAfterTimeout : Patience::kNone;
  if (request.kind == Kind::kCommit) patience = Patience::kWhileHeard;
  const EncodedRequest* const read = request.kind == Kind::kRead ? &request : nullptr;
  absl::StatusOr<std::string> body;
  do {  // ends with the resolution, which depends on this shard alone
    body = co_await CallLeader(request.shard, request.body, again, patience, read);
    patience = Patience::kAtOnce;
  } while (body.ok() && status == v1::SHARD_RESOLVING);
  if (body.ok()) co_return body;
  v1::ShardResponse refusal;
  if (!refusal.ParseFromString(busy) || refusal.message().empty()) co_return body;
  co_return absl::UnavailableError(absl::StrCat(GroupText(request.shard), ": ", refusal.message()));
}

Task<absl::StatusOr<v1::MetaResponse>> Router::AskMeta(v1::MetaRequest request) {
  v1::MetaResponse response;
  const auto again = [&response](const std::string& bytes) {
    return !response.ParseFromString(bytes) || response.status() == v1::SHARD_NOT_LEADER ||
           response.status() == v1::SHARD_BUSY;
  };
  const bool for_statement = request.has_get_timestamps() || request.has_allocate_ids();
  const Patience patience = for_statement ? Patience::kWhileHeard : Patience::kNone;
  const std::string encoded = request.SerializeAsString();
  absl::StatusOr<std::string> body = co_await CallLeader(kMetaGroup, encoded, again, patience);
  if (!body.ok()) co_return body.status();
  if (response.status() != v1::SHARD_OK) co_return absl::UnavailableError(response.message());
  co_return response;
}

Task<absl::StatusOr<Timestamp>> Router::GetTimestamp() { return GetTimestamps(1); }

void Router::NoteStart(env::LoopId loop) {
  if (std::exchange(last_starter_, loop) != loop) last_start_beside_ = last_start_;
  last_start_ = Now();
}

std::optional<Instant> Router::LastStartBeside(env::LoopId loop) const {
  return loop == last_starter_ ? last_start_beside_ : last_start_;
}

Task<absl::StatusOr<txn::TimestampBlock>> Router::GetTimestampBlock(uint32_t spares) {
  NoteStart(env::kNodeLoop);
  const absl::StatusOr<Timestamp> first = co_await GetTimestamps(1 + spares);
  if (!first.ok()) co_return first.status();
  co_return txn::TimestampBlock{*first, spares};
}

Task<absl::StatusOr<Timestamp>> Router::GetTimestamps(uint32_t count, bool for_new_leader) {
  Waiter waiter{count, for_new_leader, {}};
  Completion<absl::StatusOr<Timestamp>> completion = waiter.completion;
  waiting_.push_back(std::move(waiter));
  if (!fetching_) {
    fetching_ = true;
    Spawn(FetchTimestamps());
  }
  co_return co_await completion;
}

// Serves everybody who waits at the moment with one request, until nobody does.
Task<void> Router::FetchTimestamps() {
  while (!waiting_.empty()) {
    std::vector<Waiter> batch;
    batch.swap(waiting_);
    uint32_t total = 0;
    v1::MetaRequest request;
    for (const Waiter& waiter : batch) {
      total += waiter.count;
      if (waiter.for_new_leader) request.mutable_get_timestamps()->set_for_new_leader(true);
    }
    request.mutable_get_timestamps()->set_count(total);
    const absl::StatusOr<v1::MetaResponse> response = co_await AskMeta(std::move(request));
    uint64_t next = response.ok() ? response->timestamps().first() : 0;
    if (response.ok()) {
      const auto& block = response->timestamps();
      news_.election_mark = block.election_mark();
      news_.marked_through = next + total - 1;
      news_.id_floor = std::max(news_.id_floor, block.id_floor());
      news_.cluster_version = std::max(news_.cluster_version, block.cluster_version());
      news_.schema_revision = std::max(news_.schema_revision, block.schema_revision());
      news_.users_revision = std::max(news_.users_revision, block.users_revision());
    }
    for (Waiter& waiter : batch) {
      if (!response.ok()) {
        waiter.completion.Resolve(response.status());
        continue;
      }
      const Timestamp first(next);
      next += waiter.count;
      waiter.completion.Resolve(first);
    }
  }
  fetching_ = false;
}

uint32_t Router::ClusterVersion() const {
  const v1::MetaStateView* const meta = host_.KnownMeta();
  return shard::VersionOf(std::max(news_.cluster_version, meta ? meta->cluster_version() : 0));
}

Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Router::Schema() {
  const auto take = [this](const v1::Schema& schema) {
    if (schema.revision() > schema_->revision())
      schema_ = std::make_shared<const v1::Schema>(schema);
  };
  if (const v1::MetaStateView* const meta = host_.KnownMeta()) take(meta->schema());
  if (schema_->revision() < news_.schema_revision) {
    v1::MetaRequest request;
    request.mutable_get_state();
    const absl::StatusOr<v1::MetaResponse> response = co_await AskMeta(std::move(request));
    if (!response.ok()) co_return response.status();
    take(response->state().schema());
  }
  co_return schema_;
}

absl::StatusOr<std::string> Router::RunProgram(absl::string_view program,
                                               std::vector<graph::Node> nodes) {
  return cypher::RunFragmentBriefly(program, std::move(nodes));
}

Task<absl::StatusOr<txn::IdBlock>> Router::AllocateIds(uint32_t count) {
  v1::MetaRequest request;
  request.mutable_allocate_ids()->set_count(count);
  absl::StatusOr<v1::MetaResponse> response = co_await AskMeta(std::move(request));
  if (!response.ok()) co_return response.status();
  co_return txn::IdBlock{response->ids().first(), response->ids().count()};
}

}  // namespace graphdb::cluster
