// The driver of a statement in an open transaction, and of its replay (rule T11).
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/statement/drivers.h"

namespace graphdb::cluster::statement {
namespace {

// A contended step sends no rows before its turn, up to this many times the backlog of a client.
constexpr size_t kHeldBacklogs = 16;

Task<absl::Status> RunOnce(Attempt& attempt, txn::GraphTransaction& transaction) {
  co_return (co_await attempt.Run(transaction)).status();
}

txn::AsyncOr<std::string> Replay(Statement& statement, InputsRef inputs,
                                 txn::GraphTransaction& transaction) {
  StatementHost host(statement, std::move(inputs));
  Attempt attempt(host, Attempt::Means());
  const absl::Status status = co_await RunOnce(attempt, transaction);
  (void)statement.memory().Hold(Reservation::Part::kResults, 0);
  GRAPHDB_CO_RETURN_IF_ERROR(status);
  if (host.results().buffered_bytes() > kReplayBytesMax()) {
    co_return absl::AbortedError("the result has grown");
  }
  co_return host.results().Serialize();
}

void Record(StatementHost& host, TransactionSteps& steps) {
  const InputsRef& inputs = host.inputs();
  const cypher::Plan& plan = *inputs->plan;
  const ResultStream& results = host.results();
  const bool repeatable = !host.discarded() && !results.sent_any() && !plan.is_system() &&
                          !plan.reads_files() && !plan.profile() && !plan.explain() &&
                          !inputs->on_system_database;
  if (!repeatable || !steps.HasRoomFor(inputs->request_bytes + results.buffered_bytes())) {
    return steps.ForbidReplay();
  }
  auto again = [inputs](Statement& statement, txn::GraphTransaction& transaction) {
    return Replay(statement, inputs, transaction);
  };
  steps.Record(std::move(again), results.Serialize(), inputs->request_bytes);
}

}  // namespace

txn::AsyncOr<v1::ClientResponse> RunExplicitStep(Statement& statement, InputsRef inputs,
                                                 Attempt::Means means, TransactionSteps& steps) {
  StatementHost host(statement, std::move(inputs));
  const size_t backlog = statement.options().tuning.result_backlog_bytes;
  host.Stream(steps.contended() ? kHeldBacklogs * backlog : 0);
  if (steps.contended()) means.images.reset();  // it has to know what it reads
  if (means.images.has_value()) means.images->deferred = &steps.deferred();
  Attempt attempt(host, std::move(means));
  txn::InteractiveStep step;
  step.run = [&attempt](txn::GraphTransaction& transaction) {
    return RunOnce(attempt, transaction);
  };
  step.may_repeat = [&host] {
    return !host.results().sent_any() && !host.inputs()->plan->is_system();
  };
  const absl::Status status = co_await steps.Run(std::move(step));
  GRAPHDB_CO_RETURN_IF_ERROR(host.discarded() ? statement.stopped() : status);
  Record(host, steps);
  co_return co_await attempt.Answer(txn::RunOutcome());
}

}  // namespace graphdb::cluster::statement
