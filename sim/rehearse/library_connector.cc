// The C++ client, which asks the cluster for the outcome of a commit whose answer was lost.
#include <algorithm>
#include <utility>

#include "sim/client/operator.h"
#include "sim/client/session.h"
#include "sim/rehearse/connector.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr Duration kRequestPatience = Duration::Seconds(10);

std::string ErrorName(const v1::ErrorInfo& error) {
  if (error.reason() != v1::REASON_NONE) return v1::ErrorReason_Name(error.reason());
  return absl::StatusCodeToString(static_cast<absl::StatusCode>(error.code()));
}

bool IsCausedByStatement(v1::ErrorReason reason) {
  return reason == v1::SYNTAX || reason == v1::SEMANTIC || reason == v1::CONSTRAINT ||
         reason == v1::LIMIT || reason == v1::NO_SUCH_ELEMENT;
}

class LibraryConnector final : public Connector {
 public:
  LibraryConnector(World& world, uint32_t client)
      : gateways_(world), session_(world, client, Random(client), counters_) {}

  Identity Start(Gateways gateways, Random random, Attempt attempt) override {
    attempt_ = std::move(attempt);
    gateways_ = std::move(gateways);
    session_.rng() = random;
    session_.ConnectTo(gateways_);
    SessionPolicy policy{.attempts_max = 0,
                         .timeout = attempt_.timeout,
                         .like_library = true,
                         .gives_up_after = kRequestPatience};
    policy.on_error = [this](const v1::ClientResponse& response, bool repeats) {
      if (repeats) attempt_.on_retry(ErrorName(response.error()));
    };
    PlannedOp op;
    op.write = attempt_.writes;
    auto finish = [this](const OpOutcome& outcome) { Finish(outcome); };
    if (attempt_.in_transaction) {
      session_.Open(op, policy, finish);
      Begin();
    } else {
      op.query = attempt_.next().value_or(op.query);
      op.query.set_read_only(!op.write);
      session_.Run(op, policy, finish);
    }
    return {session_.request().session(), session_.request().sequence()};
  }

  std::optional<Duration> Backoff(uint32_t attempts, Duration spent) override {
    if (spent > kRequestPatience) return std::nullopt;
    return session_.rng().UniformDuration(Duration::Milliseconds(5 << std::min(attempts, 7u)));
  }

 private:
  void Send(const v1::ClientRequest& request, World::Done done, World::Done begun = nullptr) {
    const NodeId gateway = gateways_.Learn(session_.host().address()).value_or(NodeId(0));
    gateways_.Call(session_.client(), gateway, request, /*write=*/false, std::move(done),
                   std::move(begun));
  }

  void Begin() {
    v1::ClientRequest begin = session_.request();
    begin.mutable_begin()->set_read_only(!attempt_.writes);
    step_.Clear();
    const auto opened = std::make_shared<bool>(false);
    const auto ended = [this, opened](const CallResult& result) {
      if (!*opened) Abort(result);  // otherwise the next step finds out
    };
    Send(begin, ended, [this, opened](const CallResult& first) {
      *opened = true;
      step_ = session_.request();
      step_.mutable_transaction()->set_id(first.response.transaction_id());
      Continue();
    });
  }

  // NOLINTBEGIN(misc-no-recursion): each step is sent from the answer to the previous one.
  void Continue() {
    step_.mutable_transaction()->set_step(step_.transaction().step() + 1);
    if (step_.transaction().step() > attempt_.statements) {
      step_.mutable_commit();
      return session_.Commit(step_);
    }
    std::optional<v1::QueryRequest> query = attempt_.next();
    if (!query.has_value()) return Abort({});
    *step_.mutable_query() = *std::move(query);
    Send(step_, [this](const CallResult& result) {
      if (!Succeeded(result)) return Abort(result);
      attempt_.on_rows(result.response.rows());
      Continue();
    });
  }
  // NOLINTEND(misc-no-recursion)

  void Abort(const CallResult& result) {
    step_.mutable_rollback();
    if (step_.has_transaction()) Send(step_, [](const CallResult&) {});
    v1::ErrorInfo error = result.response.error();
    if (!Answered(result)) {
      error.set_code(static_cast<int32_t>(absl::StatusCode::kUnavailable));
      error.set_message("the connection failed");
    }
    session_.Abort(error);
  }

  void Finish(const OpOutcome& outcome) {
    const Attempt attempt = std::exchange(attempt_, {});
    if (outcome.outcome == Outcome::kOk && !attempt.in_transaction) attempt.on_rows(outcome.rows);
    if (outcome.outcome == Outcome::kOk || outcome.error.code() == 0) {
      return attempt.done({.ts = outcome.commit});
    }
    const bool unknown = outcome.outcome == Outcome::kInfo;
    attempt.done({.outcome = outcome.outcome,
                  .error = unknown ? "OUTCOME_UNKNOWN" : ErrorName(outcome.error),
                  .message = CauseOf(outcome.error.message()),
                  .caused_by_statement = IsCausedByStatement(outcome.error.reason()),
                  .may_repeat = attempt.in_transaction && !unknown &&
                                IsTransient({.response = ResponseOf(outcome)})});
  }

  Gateways gateways_;
  SessionCounters counters_;
  Session session_;
  Attempt attempt_;
  v1::ClientRequest step_;  // the last one of the open transaction
};

}  // namespace

std::unique_ptr<Connector> MakeLibraryConnector(World& world, uint32_t client) {
  return std::make_unique<LibraryConnector>(world, client);
}

}  // namespace graphdb::sim::rehearse
