#include "core/cluster/gateway.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cluster/query_runner.h"
#include "core/txn/shard_leader.h"

namespace graphdb::cluster {

namespace {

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

}  // namespace

// One client request under way. Outlived by the transaction it runs, which may
// go on settling its outcome after the client was told that time is over.
struct Gateway::Call {
  Node::Reply reply;
  env::TimerId timer = env::kNoTimer;
  bool may_write = false;

  void Answer(v1::ClientResponse response) {
    if (reply == nullptr) return;
    response.set_last(true);
    Node::Reply once = std::move(reply);
    reply = nullptr;
    once(std::move(response));
  }
};

namespace {

// Only the primary of a live migration can settle the earlier attempts of a retry.
v1::ErrorReason RedirectReason(bool may_write, bool retry) {
  if (!may_write) return v1::NOT_LEADER;
  return retry ? v1::OUTCOME_UNKNOWN : v1::WRITES_DISABLED;
}

v1::ClientResponse TimeIsOver(uint32_t timeout_ms, bool may_write) {
  if (!may_write) {
    return ErrorResponse(absl::StatusCode::kDeadlineExceeded, v1::TIMED_OUT,
                         absl::StrCat("the read timed out after ", timeout_ms, " ms"));
  }
  return ErrorResponse(
      absl::StatusCode::kDeadlineExceeded, v1::OUTCOME_UNKNOWN,
      absl::StrCat("the write timed out after ", timeout_ms, " ms and may still commit"));
}

}  // namespace

v1::ClientResponse ErrorResponse(absl::StatusCode code, v1::ErrorReason reason,
                                 std::string message) {
  v1::ClientResponse response;
  response.set_last(true);
  v1::ErrorInfo* error = response.mutable_error();
  error->set_code(static_cast<int32_t>(code));
  error->set_reason(reason);
  error->set_message(std::move(message));
  return response;
}

Gateway::Gateway(const NodeOptions& options, env::Env& env, txn::ShardClient& shards)
    : options_(options),
      env_(env),
      transactions_(shards, env.random.Stream("txn.gateway", 0), LimitsOf(options),
                    txn::CommitOptions{.attempts_max = options.tuning.commit_attempts_max}),
      plans_(options.tuning.plans_kept) {}

Task<absl::Status> Gateway::Yield(std::shared_ptr<Call> call) {
  Completion<bool> resumed;
  env_.scheduler.Post("query.yield", [resumed]() mutable { resumed.Resolve(true); });
  (void)co_await resumed;
  if (call->reply == nullptr) co_return absl::DeadlineExceededError("the client's time is over");
  co_return absl::OkStatus();
}

bool Gateway::OnlyReads(const v1::ClientRequest& request) {
  if (request.has_batch()) return txn::OnlyReads(request.batch());
  if (!request.has_query()) return false;
  const PlanOr plan = plans_.Get(request.query().text(), cypher::PrepareOptions());
  return plan.ok() && !(*plan)->is_write() && !(*plan)->is_system();
}

void Gateway::Run(v1::ClientRequest request, Node::Reply reply) {
  if (running_ >= kRequestsInFlightMax) {
    // Not a limit of the request's own: a retry has to go on until a node settles it.
    reply(ErrorResponse(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                        absl::StrCat("requests_in_flight_max: ", kRequestsInFlightMax,
                                     " requests are being worked on; try again")));
    return;
  }
  auto call = std::make_shared<Call>();
  call->reply = std::move(reply);
  const uint32_t timeout_ms =
      request.timeout_ms() == 0 ? kDefaultTimeoutMs : std::min(request.timeout_ms(), kTimeoutMsMax);
  call->timer = env_.scheduler.After(
      Duration::Milliseconds(timeout_ms), "client.timeout",
      [call, timeout_ms] { call->Answer(TimeIsOver(timeout_ms, call->may_write)); });
  ++running_;
  auto done = [this, call, retry = request.retry()](v1::ClientResponse response) {
    if (response.error().has_redirect()) {
      response.mutable_error()->set_reason(RedirectReason(call->may_write, retry));
    }
    --running_;
    env_.scheduler.Cancel(call->timer);
    call->Answer(std::move(response));
  };
  if (request.has_batch()) {
    call->may_write = !txn::OnlyReads(request.batch());
    Spawn(txn::ExecuteBatch(transactions_, std::move(request),
                            [call] { return call->reply != nullptr; }),
          std::move(done));
    return;
  }
  if (request.has_query()) {
    PlanOr plan = plans_.Get(request.query().text(), cypher::PrepareOptions());
    call->may_write = plan.ok() && (*plan)->is_write();
    QueryHooks hooks{[call](v1::ClientResponse piece) {
                       if (call->reply != nullptr) call->reply(std::move(piece));
                     },
                     [this, call] { return Yield(call); },
                     env_.random.Stream("cypher.rand", ++statements_), options_.tuning};
    Spawn(RunQuery(transactions_, std::move(plan), std::move(request), std::move(hooks)),
          std::move(done));
    return;
  }
  done(ErrorResponse(absl::StatusCode::kInvalidArgument, v1::SEMANTIC,
                     "a request holds a query, a batch or an admin request"));
}

}  // namespace graphdb::cluster
