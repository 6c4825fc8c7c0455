#include "core/migrate/live/write_proxy.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/client/retry_policy.h"
#include "core/client/safe_retry.h"
#include "core/client/wire.h"
#include "core/cluster/api/batch_report.h"
#include "core/cluster/api/client_call.h"
#include "core/cypher/api/plan_cache.h"
#include "core/migrate/live/proxy_transactions.h"
#include "core/migrate/live/route_poller.h"
#include "core/migrate/live/route_table.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::migrate {
namespace {

using client::Next;
using cluster::ErrorResponse;

// An export may take days.
constexpr Duration kAdminTimeoutDefault = Duration::Seconds(int64_t{30} * 24 * 3600);
// The proxy waits this much longer than the node may take, so that the node's own answer arrives.
constexpr Duration kWayBackMax = Duration::Milliseconds(250);
// The shadow has this long for a read, unless that is more than half of the read's time.
constexpr Duration kShadowTimeMin = Duration::Milliseconds(500);
// A request is sent this often, and once more for each address, before it waits between sends.
constexpr size_t kPromptSendsMax = 3;
// While requests are held, the oldest is sent again at every such poll. The node that is polled may
// learn of its side's new role later than the shard leaders do.
constexpr uint64_t kScoutEveryPolls = 2;
// Named limit "proxy.feed_held_max". A stream of the change feed usually has no deadline.
constexpr Duration kFeedHeldMax = Duration::Seconds(30);

struct Request {
  uint64_t id = 0;
  v1::ClientRequest message;  // `retry` is set once a send's outcome is unknown
  WriteProxy::Reply reply;    // null after the last response
  WriteProxy::Backlog backlog;
  Instant deadline;
  // If set, the node has this long for each batch, and `deadline` limits only holding and
  // resending.
  std::optional<Duration> batch_timeout;
  bool hides_progress = false;  // only the proxy has asked for the reports
  bool may_write = true;
  client::SafeRetry retry;  // knows only the sends of this proxy
  bool delivered = false;   // a part of the answer was passed on, which a resend would repeat
  bool resumes = false;     // a stream of the change feed that a side has begun or refused
  std::string problem;      // why the last send failed

  // The send in flight. Callbacks of earlier sends carry a lower number.
  size_t sends = 0;
  bool awaited = false;
  bool shifted = false;
  ProxyTarget target;
  Instant sent_at;

  std::optional<Instant> first_held;
  Instant held_at;
  size_t held_bytes = 0;
};
using RequestPtr = std::shared_ptr<Request>;

Duration TimeoutOf(const v1::ClientRequest& message) {
  const uint32_t given_ms = message.timeout_ms();
  if (message.has_admin()) {
    return given_ms == 0 ? kAdminTimeoutDefault : Duration::Milliseconds(given_ms);
  }
  const uint32_t default_ms =
      message.has_begin() ? cluster::kTimeoutMsMax : cluster::kDefaultTimeoutMs;
  return Duration::Milliseconds(given_ms == 0 ? default_ms
                                              : std::min(given_ms, cluster::kTimeoutMsMax));
}

// Applies rule J4 as a node does. The transport notices that a client has gone only between two
// responses, so the proxy asks for reports of progress.
void AllowBatches(Instant now, Request& request) {
  v1::QueryRequest& query = *request.message.mutable_query();
  request.hides_progress = !query.report_progress();
  query.set_report_progress(true);
  const uint32_t given_ms = request.message.timeout_ms();
  if (given_ms == 0) {
    request.batch_timeout = Duration::Milliseconds(cluster::kTimeoutMsMax);
  } else if (query.timeout_per_batch()) {
    request.batch_timeout = TimeoutOf(request.message);
  } else {
    request.deadline = now + Duration::Milliseconds(given_ms);
  }
}

// Proxies and the sides of a migration must reach a side itself, whichever is the primary.
bool IsForASide(const v1::AdminRequest& admin) {
  return admin.has_migration_link() ||
         (admin.migrate().has_route() && admin.migrate().actor() == kProxyActor);
}

// An operator's command is never held, because an error serves an operator better than a wait. The
// login of a Bolt connection is an admin request too, but an application is waiting for it.
bool IsCommand(const v1::ClientRequest& message) {
  return message.has_admin() && !message.admin().raft_stats().for_login();
}

bool IsCommand(const Request& request) { return IsCommand(request.message) && !request.resumes; }

// Such a node has not run the request, and counts as one that cannot be reached. A client
// retries FORMING only briefly, and a restart may take longer.
bool IsStartingOrStopping(const v1::ErrorInfo& error) {
  return error.reason() == v1::FORMING || error.reason() == v1::DRAINING;
}

// Either an address is wrong, or the source has lost its data since the cutover. Empty if not.
std::string WhyNoSideIsSafe(const RouteTable& routes) {
  const v1::MigrationRoute& source = routes.route(ProxySide::kSource);
  const v1::MigrationRoute& cluster = routes.route(ProxySide::kCluster);
  if (!cluster.cluster_is_primary() || source.cluster_id().empty() ||
      !source.migration_id().empty() || source.cluster_id() == cluster.source_cluster()) {
    return "";
  }
  return absl::StrCat("the cluster has taken over from the database ", cluster.source_cluster(),
                      ", but --primary is the database ", source.cluster_id(),
                      "; correct the write proxy's addresses, or stop that database and restart "
                      "the proxy");
}

void Finish(Request& request, v1::ClientResponse response) {
  GRAPHDB_CHECK(request.reply != nullptr) << "the request has been answered";
  GRAPHDB_CHECK_SIM(response.last() && response.error().leader_hint().empty());
  std::exchange(request.reply, nullptr)(std::move(response));
}

// Ends a request that no node has answered.
void Fail(Request& request, absl::StatusCode code, absl::string_view why) {
  const bool open = request.may_write && (request.message.retry() || request.retry.unknown()) &&
                    !GRAPHDB_MUTANT("rule-M4.proxy-reports-unknown");
  if (open) {
    Finish(request, ErrorResponse(absl::StatusCode::kUnavailable, v1::OUTCOME_UNKNOWN,
                                  absl::StrCat("the outcome is unknown: ", why)));
    return;
  }
  const bool passing = code == absl::StatusCode::kUnavailable;
  Finish(request,
         ErrorResponse(code, passing ? v1::UNAVAILABLE_SHARD : v1::REASON_NONE, std::string(why)));
}

// The stream can continue on any node of either side from the cursor that its client has last
// received, unless the client has a part of the next transaction (rule B7).
void NoteChanges(const v1::ChangeBatch& batch, Request& request) {
  request.resumes = true;
  request.first_held.reset();
  if (batch.cursor().empty() && !GRAPHDB_MUTANT("rule-B7.proxy-between-commits")) return;
  request.delivered = false;
  if (batch.cursor().empty() || GRAPHDB_MUTANT("rule-B7.proxy-resumes-at-cursor")) return;
  request.message.mutable_admin()->mutable_changes()->set_from(batch.cursor());
}

// What every send requires, whichever event has led to it.
void CheckMaySend(const Request& request) {
  GRAPHDB_CHECK(request.reply != nullptr && !request.awaited) << "the request is sent twice";
  GRAPHDB_CHECK(!request.delivered) << "the client would get a part of the answer twice";
  GRAPHDB_CHECK(!request.shifted || !request.may_write) << "a write would go to the follower";
  const bool is_recognizable = request.message.retry() && request.message.session() != 0;
  GRAPHDB_CHECK(!request.retry.unknown() || is_recognizable ||
                GRAPHDB_MUTANT("rule-M4.proxy-needs-session"))
      << "the write might run twice";
}

// The proxy repeats a request after a broken connection. Its client handles a node's refusal.
void SetMayWrite(Request& request, bool may_write) {
  request.may_write = may_write;
  request.retry = client::SafeRetry(
      {.write = may_write, .repeats = client::RepeatedRefusals::kNone, .numbers_attempts = false});
}

}  // namespace

class WriteProxy::Impl {
 public:
  Impl(WriteProxyOptions options, ProxyPorts ports, Random random)
      : options_(std::move(options)),
        ports_(ports),
        random_(random),
        routes_(options_, random_.Next()),
        poller_(options_, ports_, routes_, [this] { ReleaseIfServed(); }),
        plans_(options_.plans_max) {}

  void Start() { poller_.Start(); }
  void Handle(v1::ClientRequest message, Reply reply, Backlog backlog);
  const WriteProxyCounters& counters() const { return counters_; }
  WriteProxyView View() const;

 private:
  bool RunsInBatches(const v1::QueryRequest& query);
  bool Shifts(Request& request);
  ProxySide SideFor(const Request& request) const;
  void Send(const RequestPtr& request, bool shifted = false);
  void Received(const RequestPtr& request, const std::string& bytes);
  void Answered(const RequestPtr& request, v1::ClientResponse response);
  void Refused(const RequestPtr& request, const v1::ErrorInfo& error);
  void Broken(const RequestPtr& request, const absl::Status& status, bool sent);
  ProxySideCounters& CountSend(const Request& request);

  void SendOrHold(const RequestPtr& request, bool elsewhere);
  void Hold(const RequestPtr& request);
  void HeldTick();
  void ReleaseIfServed();
  // Sends again, or ends, each held request for which `due` returns true.
  template <typename Due>
  void Release(const Due& due);

  const WriteProxyOptions options_;
  const ProxyPorts ports_;
  Random random_;
  RouteTable routes_;
  RoutePoller poller_;
  cypher::PlanCache plans_;
  ProxyTransactions transactions_{ports_.remote};
  WriteProxyCounters counters_;
  uint64_t requests_ = 0;
  std::map<uint64_t, RequestPtr> held_;  // by id, so the oldest is first
  bool ticking_ = false;
  uint64_t ticks_ = 0;
  // Takes the counts of admin requests, which the metrics leave out.
  ProxySideCounters uncounted_;
};

void WriteProxy::Impl::Handle(v1::ClientRequest message, Reply reply, Backlog backlog) {
  if (message.has_admin() && IsForASide(message.admin())) {
    return reply(
        ErrorResponse(absl::StatusCode::kFailedPrecondition, v1::WRONG_CLUSTER, kIsProxyMessage));
  }
  if (message.has_transaction() && !(message.has_commit() && message.retry())) {
    return transactions_.Pass(message, TimeoutOf(message) + kWayBackMax, std::move(reply),
                              std::move(backlog));
  }
  const auto request = std::make_shared<Request>();
  request->id = ++requests_;
  request->deadline = ports_.clock.Monotonic() + TimeoutOf(message);
  const bool only_reads =
      message.has_batch() ? txn::OnlyReads(message.batch()) : message.query().read_only();
  const bool logs_in = message.has_admin() && !IsCommand(message);
  const bool follows = message.admin().has_changes();
  if (follows) message.mutable_admin()->mutable_changes()->set_through_proxy(true);
  SetMayWrite(*request, !only_reads && !message.has_begin() && !logs_in && !follows);
  // Lets the cluster settle the proxy's own retries. The client's retries stay as they are.
  if (request->may_write && message.session() != 0 && !message.retry() &&
      message.issued_unix_s() == 0) {
    message.set_issued_unix_s(client::TimeOfIssue(ports_.clock.WallUnixMilliseconds()));
  }
  request->message = std::move(message);
  request->reply = std::move(reply);
  request->backlog = std::move(backlog);
  if (RunsInBatches(request->message.query())) AllowBatches(ports_.clock.Monotonic(), *request);
  if (!poller_.proxy_address().empty() &&
      poller_.proxy_address() == routes_.Address(routes_.Current(SideFor(*request)))) {
    return Fail(*request, absl::StatusCode::kFailedPrecondition,
                absl::StrCat("the write proxy is configured with ", poller_.proxy_address(),
                             ", which is a write proxy and not a database"));
  }
  if (IsCommand(request->message)) return Send(request);
  if (const std::string doubt = WhyNoSideIsSafe(routes_); !doubt.empty()) {
    return Fail(*request, absl::StatusCode::kFailedPrecondition, doubt);
  }
  if (Shifts(*request)) return Send(request, /*shifted=*/true);
  if (held_.empty() || routes_.Serves(routes_.Primary())) return Send(request);
  request->problem = held_.begin()->second->problem;
  Hold(request);
}

bool WriteProxy::Impl::RunsInBatches(const v1::QueryRequest& query) {
  if (query.read_only() || !cluster::MayRunInBatches(query.text())) return false;
  const auto plan = plans_.Get(query.text(), cypher::PrepareOptions());
  return plan.ok() && (*plan)->has_inner_transactions();
}

bool WriteProxy::Impl::Shifts(Request& request) {
  const uint32_t percent = routes_.ReadPercent();
  if (percent == 0 || request.message.has_begin() || request.message.has_admin()) return false;
  if (!request.message.at().empty()) return false;
  const uint64_t session = request.message.session();
  const uint64_t draw = session == 0 ? random_.Next() : StreamSeed(session, "proxy.share", 0);
  if (draw % 100 >= percent) return false;
  if (request.message.has_query()) {
    const auto plan = plans_.Get(request.message.query().text(), cypher::PrepareOptions());
    if (plan.ok() && !(*plan)->is_write()) SetMayWrite(request, false);
    if (plan.ok() && ((*plan)->is_system() || (*plan)->reads_files())) return false;
  }
  return !request.may_write;
}

ProxySide WriteProxy::Impl::SideFor(const Request& request) const {
  return request.message.admin().has_migrate() ? ProxySide::kCluster : routes_.Primary();
}

void WriteProxy::Impl::Send(const RequestPtr& request, bool shifted) {
  v1::ClientRequest& message = request->message;
  request->shifted = shifted;
  if (CostlyChecksEnabled()) CheckMaySend(*request);
  request->target = routes_.Current(shifted ? ProxySide::kCluster : SideFor(*request));
  request->sent_at = ports_.clock.Monotonic();
  request->awaited = true;
  message.clear_routing();
  if (request->target.side == ProxySide::kCluster && !message.has_admin()) {
    GRAPHDB_CHECK_SIM(routes_.ClusterMatches()) << "the cluster has not migrated this source";
    if (!GRAPHDB_MUTANT("rule-M4.proxy-names-migration")) {
      message.mutable_routing()->set_migration_id(
          routes_.route(ProxySide::kCluster).migration_id());
    }
    message.mutable_routing()->set_shadow_only(shifted);
  }
  // A shadow that hangs, or a read that is slow on both sides, must leave the primary time to
  // answer.
  const bool per_batch = request->batch_timeout.has_value();
  Duration left = request->batch_timeout.value_or(request->deadline - request->sent_at);
  if (shifted) left = std::max(left / 10, std::min(left / 2, kShadowTimeMin));
  const int64_t left_ms = std::max<int64_t>((left + Duration::Microseconds(999)).milliseconds(), 1);
  message.set_timeout_ms(static_cast<uint32_t>(left_ms));
  if (message.has_query()) message.mutable_query()->set_timeout_per_batch(per_batch);

  env::RemoteCall call;
  call.address = routes_.Address(request->target);
  call.method = cluster::MethodOf(message);
  call.request = message.SerializeAsString();
  call.timeout = per_batch ? cluster::kOpenEndedCall
                           : Duration::Milliseconds(left_ms) + std::min(left / 20, kWayBackMax);
  call.backlog = request->backlog;
  const size_t send = ++request->sends;
  call.on_response = [this, request, send](const std::string& bytes) {
    if (request->sends == send && request->awaited) Received(request, bytes);
  };
  call.on_end = [this, request, send](const absl::Status& status, bool sent) {
    if (request->sends != send || !request->awaited) return;
    Broken(request, status.ok() ? absl::InternalError("the response is incomplete") : status,
           sent || status.ok());
  };
  ports_.remote.Call(std::move(call));
}

void WriteProxy::Impl::Received(const RequestPtr& request, const std::string& bytes) {
  v1::ClientResponse response;
  if (!client::DecodeResponse(bytes, &response)) {
    return Broken(request, absl::InternalError("cannot decode the response"), /*sent=*/true);
  }
  if (response.last()) return Answered(request, std::move(response));
  if (response.has_progress() && request->hides_progress) return;
  request->delivered = true;
  // If the rest of the result is lost, the client may simply run the statement again.
  if (response.statement_kind() == v1::STATEMENT_READ &&
      !GRAPHDB_MUTANT("rule-M4.proxy-recognizes-read")) {
    SetMayWrite(*request, false);
  }
  if (request->message.admin().has_changes()) NoteChanges(response.admin().changes(), *request);
  if (const std::string& id = response.transaction_id(); !id.empty()) {
    transactions_.Begun(id, routes_.Address(request->target));
    request->reply = [this, id,
                      next = std::move(request->reply)](v1::ClientResponse later) mutable {
      if (later.last()) transactions_.Ended(id);
      next(std::move(later));
    };
  }
  request->reply(std::move(response));
}

ProxySideCounters& WriteProxy::Impl::CountSend(const Request& request) {
  if (request.message.has_admin()) return uncounted_;
  ProxySideCounters& side =
      request.target.side == ProxySide::kSource ? counters_.source : counters_.cluster;
  const int64_t took_us = (ports_.clock.Monotonic() - request.sent_at).nanoseconds() / 1000;
  const auto* const bound =
      std::lower_bound(kProxyLatencyBoundsUs.begin(), kProxyLatencyBoundsUs.end(), took_us);
  ++side.requests;
  ++side.latency_buckets[static_cast<size_t>(bound - kProxyLatencyBoundsUs.begin())];
  side.latency_sum_us += took_us;
  return side;
}

void WriteProxy::Impl::Answered(const RequestPtr& request, v1::ClientResponse response) {
  request->awaited = false;
  ProxySideCounters& side = CountSend(*request);
  Next next = Next::kDone;
  if (response.error().code() != 0) {
    v1::ErrorInfo& error = *response.mutable_error();
    error.clear_leader_hint();
    // An older release does not say that a switch has ended its feed.
    if (request->message.admin().has_changes() && !request->delivered &&
        (error.has_redirect() || request->target.side != routes_.Primary())) {
      request->resumes = true;
      request->problem = error.message();
      return Hold(request);
    }
    if (error.has_redirect() && !request->message.has_admin()) {
      ++side.refusals;
      return Refused(request, error);
    }
    next = client::WhatNext({.error = error, .said_by_node = true, .maybe_ran = true}, true);
  }
  if (next == Next::kElsewhere || next == Next::kSettle) {
    ++side.errors;
    if (request->shifted) ++counters_.shadow_errors;
    routes_.Avoid(request->target);
  }
  if (request->shifted && next != Next::kDone && !request->delivered) return Send(request);
  if (IsStartingOrStopping(response.error()) && !IsCommand(*request) && !request->delivered) {
    request->problem = response.error().message();
    return SendOrHold(request, routes_.AddressCount(request->target.side) > 1);
  }
  if (request->shifted && next == Next::kDone) ++counters_.shifted_reads;
  // A statement that finds nothing to write leaves no record, just as a refusal does. Neither keeps
  // another retry with the same attempt number from committing later.
  const v1::StatementKind kind = response.statement_kind();
  const bool may_lack_record =
      next != Next::kDone || kind == v1::STATEMENT_WRITE || kind == v1::STATEMENT_READ_WRITE;
  const bool settled = (next == Next::kFail || next == Next::kDone) &&
                       (request->retry.IsSettledBy(response.error().reason()) ||
                        GRAPHDB_MUTANT("rule-M4.proxy-retries-unordered"));
  if (may_lack_record && request->retry.unknown() && !settled) {
    return Fail(*request, absl::StatusCode::kUnavailable,
                next == Next::kDone ? request->problem : response.error().message());
  }
  Finish(*request, std::move(response));
  if (request->first_held.has_value() && (next == Next::kDone || next == Next::kFail)) {
    Release([](const Request& other) { return other.sends <= kPromptSendsMax; });
  }
}

void WriteProxy::Impl::Refused(const RequestPtr& request, const v1::ErrorInfo& error) {
  request->problem = error.message();
  if (request->delivered) return Fail(*request, absl::StatusCode::kUnavailable, request->problem);
  if (request->shifted) {
    ++counters_.shadow_errors;
    return Send(request);
  }
  routes_.Refused(request->target, error.redirect());
  SendOrHold(request, routes_.Primary() != request->target.side);
}

void WriteProxy::Impl::Broken(const RequestPtr& request, const absl::Status& status, bool sent) {
  request->awaited = false;
  const ProxyTarget target = request->target;
  request->problem = absl::StrCat("the write proxy has no answer from the ", SideName(target.side),
                                  " at ", routes_.Address(target), ": ", status.message());
  const bool client_gone = request->backlog != nullptr && !request->backlog().has_value();
  if (!client_gone) {
    ++CountSend(*request).errors;
    if (request->shifted) ++counters_.shadow_errors;
    routes_.Unreachable(target);
  }
  client::Attempt attempt;
  attempt.error.set_code(static_cast<int32_t>(status.code()));
  attempt.maybe_ran = sent;
  const auto [action, next] = request->retry.After(request->message, attempt, Instant());
  if (next == Next::kFail && !request->shifted) {
    return Fail(*request, status.code(), request->problem);
  }
  const bool half_answered = request->delivered && !GRAPHDB_MUTANT("rule-M4.proxy-answers-once");
  const bool unsafe =
      action == client::RetryAction::kGiveUp && !GRAPHDB_MUTANT("rule-M4.proxy-needs-session");
  const bool admin_ends =
      IsCommand(*request) && (sent || request->sends >= routes_.AddressCount(target.side));
  if (client_gone || half_answered || unsafe || admin_ends) {
    return Fail(*request, absl::StatusCode::kUnavailable, request->problem);
  }
  if (request->shifted || IsCommand(*request)) return Send(request);
  if (next == Next::kSettle) {
    ++counters_.resends;
    if (!GRAPHDB_MUTANT("rule-M4.proxy-resends-as-retry")) {
      request->retry.PrepareRepeat(&request->message);
    }
  }
  SendOrHold(request, routes_.AddressCount(target.side) > 1 || routes_.Primary() != target.side);
}

void WriteProxy::Impl::SendOrHold(const RequestPtr& request, bool elsewhere) {
  const size_t prompt_max = kPromptSendsMax + routes_.AddressCount(routes_.Primary());
  if (elsewhere && request->sends < prompt_max && ports_.clock.Monotonic() < request->deadline) {
    return Send(request);
  }
  Hold(request);
}

void WriteProxy::Impl::Hold(const RequestPtr& request) {
  request->held_bytes = request->message.ByteSizeLong();
  const bool too_many = held_.size() >= options_.held_requests_max;
  if (too_many || counters_.held_bytes_now + request->held_bytes > options_.held_bytes_max) {
    ++counters_.held_overflows;
    const std::string limit = too_many
                                  ? absl::StrCat("held_requests_max: the write proxy holds ",
                                                 held_.size(), " requests already")
                                  : absl::StrCat("held_bytes_max: the write proxy may hold ",
                                                 options_.held_bytes_max, " bytes of requests");
    return Fail(*request, absl::StatusCode::kUnavailable,
                absl::StrCat(limit, "; ", request->problem));
  }
  request->held_at = ports_.clock.Monotonic();
  if (!request->first_held.has_value()) {
    request->first_held = request->held_at;
    ++counters_.held;
  }
  const bool is_new = held_.emplace(request->id, request).second;
  GRAPHDB_CHECK_SIM(is_new && !request->awaited) << "the request is held or in flight already";
  counters_.held_now = held_.size();
  counters_.held_bytes_now += request->held_bytes;
  GRAPHDB_CHECK_SIM(held_.size() <= options_.held_requests_max &&
                    counters_.held_bytes_now <= options_.held_bytes_max);
  if (std::exchange(ticking_, true)) return;
  ports_.scheduler.After(options_.fast_poll_interval, "proxy.held", [this] { HeldTick(); });
}

void WriteProxy::Impl::HeldTick() {
  if (held_.empty()) {
    ticking_ = false;
    return;
  }
  const Instant now = ports_.clock.Monotonic();
  const Request& oldest = *held_.begin()->second;
  const bool fast = now - oldest.first_held.value_or(now) < options_.fast_poll_for;
  const bool scouts = ++ticks_ % kScoutEveryPolls == 0 && routes_.Primary() == ProxySide::kCluster;
  const uint64_t scout = scouts ? oldest.id : 0;
  poller_.PollNow();
  Release([&](const Request& request) {
    return request.id == scout || now >= request.deadline ||
           now - request.held_at >= options_.resend_interval;
  });
  ports_.scheduler.After(fast ? options_.fast_poll_interval : options_.slow_poll_interval,
                         "proxy.held", [this] { HeldTick(); });
}

void WriteProxy::Impl::ReleaseIfServed() {
  if (held_.empty() || !routes_.Serves(routes_.Primary())) return;
  // A side may report that it serves and still refuse, so each send makes the next wait longer.
  const Instant now = ports_.clock.Monotonic();
  Release([&](const Request& request) {
    const size_t futile = request.sends - std::min(request.sends, kPromptSendsMax);
    return now - request.held_at >= options_.fast_poll_interval * static_cast<int64_t>(futile);
  });
}

template <typename Due>
void WriteProxy::Impl::Release(const Due& due) {
  std::vector<RequestPtr> released;
  for (auto it = held_.begin(); it != held_.end();) {
    if (!due(*it->second)) {
      ++it;
      continue;
    }
    counters_.held_bytes_now -= it->second->held_bytes;
    released.push_back(std::move(it->second));
    it = held_.erase(it);
  }
  counters_.held_now = held_.size();
  GRAPHDB_CHECK_SIM(!held_.empty() || counters_.held_bytes_now == 0) << "held bytes have leaked";
  const Instant now = ports_.clock.Monotonic();
  for (const RequestPtr& request : released) {
    const Duration waited = now - request->first_held.value_or(now);
    counters_.longest_hold = std::max(counters_.longest_hold, waited);
    const bool client_gone = request->backlog != nullptr && !request->backlog().has_value();
    const bool patient = !request->resumes || waited < kFeedHeldMax;
    if (now < request->deadline && patient && !client_gone) {
      Send(request);
      continue;
    }
    ++counters_.held_timeouts;
    Fail(*request, absl::StatusCode::kUnavailable,
         absl::StrCat("no side served the request in time; last error: ", request->problem));
  }
}

WriteProxyView WriteProxy::Impl::View() const {
  return {.primary = routes_.Primary(),
          .source_reachable = routes_.Reachable(ProxySide::kSource),
          .cluster_reachable = routes_.Reachable(ProxySide::kCluster),
          .read_percent = routes_.ReadPercent(),
          .status = poller_.status(),
          .proxy_address = poller_.proxy_address()};
}

WriteProxy::WriteProxy(WriteProxyOptions options, env::Clock& clock, env::Scheduler& scheduler,
                       env::Remote& remote, env::RandomSource& random, env::EventLog& log)
    : impl_(std::make_unique<Impl>(std::move(options), ProxyPorts{clock, scheduler, remote, log},
                                   random.Stream("proxy", 0))) {}
WriteProxy::~WriteProxy() = default;

void WriteProxy::Start() { impl_->Start(); }

void WriteProxy::HandleClient(v1::ClientRequest request, Reply reply, Backlog backlog) {
  impl_->Handle(std::move(request), std::move(reply), std::move(backlog));
}

const WriteProxyCounters& WriteProxy::counters() const { return impl_->counters(); }
WriteProxyView WriteProxy::View() const { return impl_->View(); }

}  // namespace graphdb::migrate
