#include "sim/serve/traffic.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cluster/api/client_call.h"

namespace graphdb::sim {
namespace {

using Effect = ClientStatement::Effect;
using End = ClientTransaction::End;

Effect EffectOf(const cypher::Plan& plan) {
  if (plan.explain()) return Effect::kUnseen;
  if (plan.changes_schema()) return Effect::kChangesSchema;
  if (plan.is_write())
    return plan.has_inner_transactions() ? Effect::kWritesInBatches : Effect::kWrites;
  return plan.is_system() ? Effect::kUnseen : Effect::kReads;
}

}  // namespace

Traffic::Traffic(const ServeSettings& settings, TestHooks hooks, ServedDeployment& served,
                 Host host)
    : clock_unix_ms_(settings.clock_unix_ms),
      hooks_(std::move(hooks)),
      served_(served),
      host_(std::move(host)),
      deck_(settings.seed, settings.faults) {}

void Traffic::Send(uint64_t connection, Request request) {
  v1::ClientRequest& message = request.message;
  // A session asks again to settle an unknown outcome.
  const bool is_new = message.attempt() == 0;
  const bool alone = message.has_query() && !message.has_transaction();
  if (is_new && (alone || message.has_begin())) {
    const Open& begun = open_[connection] = std::make_shared<ClientTransaction>();
    begun->connection = connection;
    begun->agent = std::move(request.agent);
    begun->auto_commit = alone;
  }
  if (message.has_begin()) LogStep(connection, "BEGIN");
  if (message.has_commit() && is_new) LogStep(connection, "COMMIT");
  if (message.has_rollback()) LogStep(connection, "ROLLBACK");
  if (!message.has_query() && !message.has_commit()) return Forward(std::move(request));
  const Open transaction = open_.at(connection);
  const bool ends = alone || message.has_commit();
  request.reply = Observe(transaction, ends, std::move(request.reply));
  if (is_new && message.has_query()) {
    NoteStatement(transaction, message.query());
    if (hooks_.aim) request.reply = KeepAnswer(transaction, std::move(request.reply));
  }
  const absl::StatusOr<std::optional<Steering>> call = SteeringOf(message.query());
  if (!call.ok()) {
    return request.reply(cluster::ErrorResponse(call.status().code(), v1::SEMANTIC,
                                                std::string(call.status().message())));
  }
  if (const std::optional<Steering> steering = *call) {
    if (is_new) Steer(*steering);
    *message.mutable_query() = StandInFor(*steering, hooks_.snapshot);
  }
  if (is_new && ends) return Commit(transaction, std::move(request));
  Forward(std::move(request));
}

void Traffic::NoteStatement(const Open& transaction, const v1::QueryRequest& query) {
  ++statements_;
  LogStep(transaction->connection, query.text());
  if (host_.logs_statements && !query.parameters().entries().empty()) {
    LogStep(transaction->connection, "with " + ParametersText(query));
  }
  const auto plan = plans_.Get(query.text(), cypher::PrepareOptions());
  const ClientStatement statement{query, plan.ok() ? EffectOf(**plan) : Effect::kUnseen};
  if (hooks_.aim ? transaction->statements.empty() : statement.writes() && !transaction->writes()) {
    log_.push_back(transaction);
  }
  transaction->statements.push_back(statement);
}

void Traffic::Steer(const Steering& steering) {
  using Action = Steering::Action;
  if (steering.action == Action::kPause) paused_ = true;
  if (steering.action == Action::kResume) paused_ = false;
  if (steering.action == Action::kReset) requested_.clear();
  if (steering.action == Action::kRequest && !hooks_.ignores_requests)
    requested_.push_back(steering.fault);
}

void Traffic::Commit(const Open& transaction, Request request) {
  transaction->paused = paused_;
  transaction->fault_was_requested = transaction->writes() && !requested_.empty();
  std::optional<CommitFault>& fault = transaction->fault;
  if (transaction->fault_was_requested) {
    fault = requested_.front();
    requested_.pop_front();
  } else if (!paused_ && hooks_.aim && !transaction->statements.empty()) {
    fault = hooks_.aim(*transaction);
  } else if (!paused_ && transaction->writes()) {
    fault = deck_.Deal(served_.calm());
  }
  if (!fault.has_value() || fault == CommitFault::kLostAnswer) return Forward(std::move(request));
  if (fault == CommitFault::kConflict) return Conflict(*transaction, std::move(request));
  if (fault == CommitFault::kLostRequest) {
    NoteFault(*transaction, *fault, "the connection breaks before the commit, which has no effect");
    return host_.close(transaction->connection);
  }
  if (hooks_.aim || transaction->fault_was_requested)
    return StrikeFirst(transaction, *fault, std::move(request));
  NoteFault(*transaction, *fault, served_.Strike(*fault, /*at_gateway=*/false));
  Forward(std::move(request));
}

// The session rolls the transaction back when it learns of the error.
void Traffic::Conflict(ClientTransaction& transaction, Request request) {
  NoteFault(transaction, CommitFault::kConflict, "the commit is refused, and has no effect");
  request.reply(cluster::ErrorResponse(absl::StatusCode::kAborted, v1::CONFLICT,
                                       "conflict: another transaction has changed the data "
                                       "(injected by graphdb-sim); run the transaction again"));
}

void Traffic::StrikeFirst(const Open& transaction, CommitFault fault, Request request) {
  auto forward = [this, request = std::move(request)]() mutable { Forward(std::move(request)); };
  When([this] { return served_.calm(); },
       [this, transaction, fault, forward = std::move(forward)]() mutable {
         NoteFault(*transaction, fault, served_.Strike(fault, /*at_gateway=*/true));
         When([this] { return served_.has_struck(); }, std::move(forward));
       });
}

// NOLINTBEGIN(misc-no-recursion): it polls from a timer.
void Traffic::When(std::function<bool()> condition, EventLoop::Callback action) {
  constexpr Duration kPollPeriod = Duration::Milliseconds(5);
  if (condition()) return action();
  served_.deployment().outside().loop().After(
      kPollPeriod, served_.proxy_life(), "serve.wait",
      [this, condition = std::move(condition), action = std::move(action)]() mutable {
        When(std::move(condition), std::move(action));
      });
}
// NOLINTEND(misc-no-recursion)

void Traffic::Forward(Request request) {
  served_.proxy().HandleClient(std::move(request.message), std::move(request.reply),
                               std::move(request.backlog));
}

bolt::Reply Traffic::Observe(const Open& transaction, bool ends, bolt::Reply reply) {
  return [this, transaction, ends, reply = std::move(reply)](v1::ClientResponse response) mutable {
    const uint64_t connection = transaction->connection;
    const bool failed = response.error().code() != 0;
    transaction->unix_ms = clock_unix_ms_ + served_.deployment().now().milliseconds();
    if (failed) {
      transaction->end = IsTransient({.response = response}) ? End::kTransient : End::kRefused;
      transaction->error = response.error().message();
      LogStep(connection, "the database answers: " + transaction->error);
    } else if (ends && response.last()) {
      transaction->end = End::kCommitted;
      transaction->ts = Timestamp(response.commit_timestamp());
      if (transaction->writes()) {
        ++commits_;
        LogStep(connection, absl::StrCat("committed at timestamp ", response.commit_timestamp()));
      }
    }
    if (transaction->fault != CommitFault::kLostAnswer) return reply(std::move(response));
    if (!response.last()) return;
    if (failed || !open_.contains(connection)) {
      transaction->fault.reset();
      if (transaction->fault_was_requested) requested_.push_front(CommitFault::kLostAnswer);
      deck_.PutBack(CommitFault::kLostAnswer);
      return reply(std::move(response));
    }
    NoteFault(*transaction, CommitFault::kLostAnswer,
              "the transaction has committed, but the connection breaks before the answer");
    host_.close(connection);
  };
}

bolt::Reply Traffic::KeepAnswer(const Open& transaction, bolt::Reply reply) {
  constexpr size_t kAnswerBytesMax = 64u << 10;
  transaction->statements.back().answer.emplace();
  return [transaction, place = transaction->statements.size() - 1,
          reply = std::move(reply)](v1::ClientResponse response) mutable {
    std::optional<v1::QueryRows>& answer = transaction->statements[place].answer;
    if (answer.has_value()) {
      answer->mutable_columns()->MergeFrom(response.rows().columns());
      answer->mutable_rows()->MergeFrom(response.rows().rows());
      if (answer->ByteSizeLong() > kAnswerBytesMax) answer.reset();
    }
    reply(std::move(response));
  };
}

void Traffic::NoteFault(ClientTransaction& transaction, CommitFault fault, absl::string_view what) {
  transaction.first_later = log_.size();
  ++faults_[CommitFaultName(fault)];
  host_.log(absl::StrCat(CommitFaultName(fault), ": ", what));
  std::string head = absl::StrCat("  connection ", transaction.connection, " was committing: ");
  for (const std::string& line : transaction.Describe())
    host_.log(std::exchange(head, "    ") + line);
}

void Traffic::LogStep(uint64_t connection, absl::string_view text) const {
  if (host_.logs_statements)
    host_.log(absl::StrCat("connection ", connection, ": ", OneLine(text)));
}

}  // namespace graphdb::sim
