#include "core/cluster/statement/query_runner.h"

#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/statement/drivers.h"
#include "core/cluster/statement/known_names.h"
#include "core/cluster/statement/query_error.h"
#include "core/cypher/api/datum_proto.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster::statement {
namespace {

// The parameters of a larger request are converted on a worker.
constexpr Threshold kInlineRequestBytesMax{"inline-request-bytes", 256u << 10};

// No client may repeat such a statement on its own.
v1::ClientResponse PartiallyApplied(v1::ClientResponse response) {
  v1::ErrorInfo* const error = response.mutable_error();
  error->set_code(static_cast<int32_t>(absl::StatusCode::kFailedPrecondition));
  error->set_reason(v1::PARTIALLY_APPLIED);
  error->clear_redirect();
  return response;
}

// Moves them from the request into the inputs.
Task<absl::Status> TakeParameters(Statement& statement, v1::QueryRequest* query,
                                  StatementInputs* inputs, TransactionSteps* steps) {
  if (statement.memory().bytes() > kInlineRequestBytesMax()) co_await statement.ToWorker();
  absl::StatusOr<cypher::DatumMap> parameters =
      cypher::ParametersFromProto(query->parameters(), cypher::Limits().nesting_depth_max);
  if (steps != nullptr) inputs->request_bytes = statement.query_bytes();
  if (steps == nullptr || inputs->request_bytes > kFingerprintBytesMax) query->clear_parameters();
  co_await statement.ToLoop();
  if (steps != nullptr) steps->Identify(*query);
  query->clear_parameters();
  GRAPHDB_CO_ASSIGN_OR_RETURN(inputs->parameters, std::move(parameters));
  co_return absl::OkStatus();
}

txn::AsyncOr<v1::ClientResponse> Drive(Statement& statement, Query& query,
                                       TransactionSteps* steps) {
  const v1::QueryRequest& asked = query.request.query();
  query.inputs->plan_as_profile = query.inputs->plan->explain() && asked.plan_as_profile();
  query.inputs->on_system_database = asked.administrative_only();
  query.inputs->statements_follow = steps != nullptr;
  InputsRef inputs = query.inputs;
  Attempt::Means means = std::move(query.means);
  means.waits_for_memory = true;
  txn::RunRequest how = RunRequestOf(query.request, statement);
  // That timestamp is one of the other side of a live migration.
  if (how.read_at != Timestamp()) means.images.reset();
  if (steps != nullptr)
    return RunExplicitStep(statement, std::move(inputs), std::move(means), *steps);
  const auto driver = statement.in_batches() ? RunBatches : RunAutoCommit;
  return driver(statement, std::move(inputs), std::move(means), std::move(how));
}

// A transaction's own writes, and the past, may have names that the present graph lacks.
Task<void> Advise(const Query& query, const TransactionSteps* steps, v1::QueryRows* rows) {
  const cypher::Plan& plan = *query.inputs->plan;
  Notifications advice;
  for (const cypher::Notification& each : plan.advice().notifications) advice.Add(each);
  const bool reads_present =
      steps != nullptr
          ? !steps->transaction().has_writes() && !steps->transaction().reads_the_past()
          : query.request.at().empty() && query.request.routing().read_at() == 0;
  if (reads_present) {
    KnownNames& known = query.inputs->services.known_names;
    const std::vector<cypher::Notification> warnings =
        co_await known.WarnOfUnknown(plan.advice().names);
    for (const cypher::Notification& each : warnings) advice.Add(each);
  }
  advice.AppendTo(plan.text(), rows);
}

}  // namespace

txn::RunRequest RunRequestOf(const v1::ClientRequest& request, const Statement& statement) {
  txn::RunRequest how;
  how.session = request.session();
  how.sequence = request.sequence();
  how.retry = request.retry();
  how.attempt = request.attempt();
  how.issued_unix_s = request.issued_unix_s();
  how.read_only = !statement.may_write();
  how.read_at = Timestamp(request.routing().read_at());
  how.past = txn::PastOf(request);
  how.control = statement.control();
  return how;
}

Task<v1::ClientResponse> RunQuery(Statement& statement, Query query, TransactionSteps* steps) {
  v1::QueryRequest& asked = *query.request.mutable_query();
  if (!query.planned.ok()) co_return QueryError(query.planned, asked.text());
  if (asked.read_only() && query.inputs->plan->is_write()) {
    co_return ErrorResponse(absl::StatusCode::kPermissionDenied, v1::READ_ONLY,
                            "the statement writes, and only reads are allowed here");
  }
  if (query.request.retry() && query.inputs->plan->has_inner_transactions()) {
    co_return PartiallyApplied(
        ErrorResponse({}, {}, "the answer to this statement was lost, and it cannot be repeated"));
  }
  const absl::Status taken = co_await TakeParameters(statement, &asked, query.inputs.get(), steps);
  if (!taken.ok()) co_return QueryError(taken, asked.text());
  if (query.commands.has_value()) query.means.commands = co_await *query.commands;
  absl::StatusOr<v1::ClientResponse> last = co_await Drive(statement, query, steps);
  if (last.ok() && asked.advise()) co_await Advise(query, steps, last->mutable_rows());
  if (last.ok()) co_return *std::move(last);
  v1::ClientResponse error = QueryError(last.status(), asked.text());
  co_return statement.has_partial_effect() ? PartiallyApplied(std::move(error)) : std::move(error);
}

}  // namespace graphdb::cluster::statement
