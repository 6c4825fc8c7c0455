#include "sim/procedures/live/live_transaction.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/client/wire.h"

namespace graphdb::sim {
namespace {

constexpr Duration kOpenMax = Duration::Seconds(3);
constexpr Duration kWayBack = Duration::Milliseconds(300);
constexpr Duration kShortPauseMax = Duration::Milliseconds(4);
constexpr Duration kLongPauseMax = Duration::Milliseconds(600);

bool RefersToItsBatch(const v1::ElementOp& op) {
  return op.create_edge().start().has_created_by_op() || op.create_edge().end().has_created_by_op();
}

v1::ClientResponse FailureOf(const absl::Status& status) {
  v1::ClientResponse response;
  response.mutable_error()->set_code(static_cast<int32_t>(status.code()));
  response.mutable_error()->set_message(std::string(status.message()));
  return response;
}

}  // namespace

LiveTransaction::LiveTransaction(Deployment& deployment, RemoteNetwork& network, Plan plan,
                                 Listener listener)
    : deployment_(deployment),
      network_(network),
      plan_(std::move(plan)),
      listener_(std::move(listener)) {}

void LiveTransaction::Split() {
  if (plan_.first_read.ops_size() != 0) *steps_.emplace_back().mutable_batch() = plan_.first_read;
  if (plan_.request.has_query()) *steps_.emplace_back().mutable_query() = plan_.request.query();
  const auto& ops = plan_.request.batch().ops();
  const bool divisible = absl::c_none_of(ops, RefersToItsBatch);
  for (int i = 0; i < ops.size(); ++i) {
    if (i == 0 || (divisible && plan_.random.Chance(2, static_cast<uint64_t>(ops.size())))) {
      steps_.emplace_back();
    }
    *steps_.back().mutable_batch()->add_ops() = ops[i];
  }
}

void LiveTransaction::Start() {
  Split();
  v1::ClientRequest begin = plan_.request;
  begin.mutable_begin()->set_read_only(!plan_.write);
  begin.set_timeout_ms(static_cast<uint32_t>(kOpenMax.milliseconds()));
  env::RemoteCall call;
  call.address = plan_.host.address();
  call.request = begin.SerializeAsString();
  call.timeout = kOpenMax + kWayBack;
  call.on_response = [self = shared_from_this()](const std::string& bytes) {
    v1::ClientResponse response;
    GRAPHDB_CHECK(client::DecodeResponse(bytes, &response));
    self->OnBegin(response);
  };
  call.on_end = [self = shared_from_this()](const absl::Status& status, bool) {
    if (self->id_.empty()) self->Fail(FailureOf(status));
  };
  network_.RemoteOf(plan_.client).Call(std::move(call));
}

void LiveTransaction::OnBegin(const v1::ClientResponse& response) {
  // If an open transaction ends, its next step finds that out.
  if (!id_.empty()) return;
  if (response.last()) return Fail(response);
  id_ = response.transaction_id();
  Continue();
}

v1::ClientRequest LiveTransaction::Numbered(v1::ClientRequest request) {
  request.set_timeout_ms(plan_.request.timeout_ms());
  request.mutable_transaction()->set_id(id_);
  request.mutable_transaction()->set_step(++sent_);
  return request;
}

void LiveTransaction::Send(v1::ClientRequest request, Handler handler) {
  network_.Ask(plan_.client, plan_.host, Numbered(std::move(request)),
               Duration::Milliseconds(plan_.request.timeout_ms()) + kWayBack,
               [self = shared_from_this(), handler](const absl::Status& status, bool,
                                                    v1::ClientResponse response) {
                 ((*self).*handler)(status.ok() ? std::move(response) : FailureOf(status));
               });
}

void LiveTransaction::Pause() {
  const bool slow = plan_.random.Chance(1, 4) && deployment_.faults_on();
  const Duration pause = plan_.random.UniformDuration(slow ? kLongPauseMax : kShortPauseMax);
  World& world = deployment_.outside();
  world.loop().After(pause, world.ClientLife(plan_.client.number), "client.step",
                     [self = shared_from_this()] { self->Continue(); });
}

void LiveTransaction::Continue() {
  if (sent_ < steps_.size()) return Send(steps_[sent_], &LiveTransaction::OnStep);
  const uint64_t ending = plan_.random.Below(20);
  v1::ClientRequest last;
  if (ending == 0 && deployment_.faults_on()) {
    return Fail(FailureOf(absl::CancelledError("the client abandoned the transaction")));
  }
  if (ending <= 2 && deployment_.faults_on()) {
    last.mutable_rollback();
    return Send(std::move(last), &LiveTransaction::OnRollback);
  }
  last.mutable_commit();
  ended_ = true;
  listener_.on_ready(Numbered(std::move(last)));
}

void LiveTransaction::OnStep(v1::ClientResponse response) {
  if (response.error().code() != 0) return Fail(std::move(response));
  if (sent_ == 1 && plan_.first_read.ops_size() != 0) {
    first_result_ = response.batch();
  } else {
    result_.MergeFrom(response);
  }
  Pause();
}

// A commit that follows a rollback must have no effect, which the history checks.
void LiveTransaction::OnRollback(v1::ClientResponse response) {
  if (response.error().reason() == v1::CONFLICT) {
    deployment_.Fail("proxy", "a rollback failed with a conflict: " + response.error().message());
  }
  if (response.error().code() != 0) return Fail(std::move(response));
  --sent_;
  v1::ClientRequest commit;
  commit.mutable_commit();
  Send(std::move(commit), &LiveTransaction::Fail);
}

void LiveTransaction::Fail(v1::ClientResponse response) {
  if (std::exchange(ended_, true)) return;
  if (response.error().code() == 0) {
    deployment_.Fail("exactly-once", "a transaction that was not open ended without an error");
  }
  listener_.on_failure(std::move(response));
}

}  // namespace graphdb::sim
