#include "core/cypher/operators/builtin_call.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_options.h"
#include "core/cypher/operators/batch_conflict.h"
#include "core/cypher/operators/rebinder.h"
#include "core/cypher/runtime/inner_host.h"
#include "core/cypher/runtime/operator.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Table = ProcedureCall::Table;

constexpr Threshold kPlansKept{"procedure-plans", 32};
constexpr size_t kPlanTextBytesKept = 256u << 10;
constexpr uint32_t kNestingMax = 8;     // procedure_depth_max
constexpr size_t kTextBytesPerRow = 4;  // planning counts as work

size_t BytesOf(const DatumList& row) {
  size_t bytes = kValueOverheadBytes + row.size() * sizeof(Datum);
  for (const Datum& value : row) bytes += value.HeldBytes();
  return bytes;
}

// Calls `take`, which returns a task, with each row of a plan.
template <typename Take>
Task<absl::Status> ForEachResult(ExecutionContext& context, const Plan& plan,
                                 const DatumMap& parameters, Take take) {
  const ExecutionContext::Nested nested(context, parameters);
  const std::unique_ptr<Operator> root = plan.root().Open(context);
  const size_t columns = plan.columns().size();
  while (true) {
    Batch batch;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await root->Next(&batch));
    if (!more) co_return absl::OkStatus();
    for (size_t i = 0; columns > 0 && i < batch.rows(); ++i) {
      DatumList row(batch.row(i), batch.row(i) + columns);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await take(std::move(row)));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context.Work(batch.rows()));
  }
}

Task<absl::Status> Ready(absl::Status status) { co_return status; }

void AddParameters(const Datum& more, DatumMap& parameters) {
  for (const auto& [key, value] : more.map()) parameters[key] = value;
}

// The user has not written the text, so the error gets the position of the call.
absl::Status WithoutPosition(const absl::Status& status) {
  std::optional<Error> error = ErrorOf(status);
  if (!error.has_value() || error->offset == kNoOffset) return status;
  error->offset = kNoOffset;
  error->line = error->column = 0;
  return MakeError(*error);
}

}  // namespace

BuiltinCall::BuiltinCall(ExecutionContext& context, const BuiltinProcedure& procedure)
    : context_(context),
      procedure_(procedure),
      plans_(kPlansKept(), kPlanTextBytesKept),
      charge_(context) {}

absl::Status BuiltinCall::Bind() {
  const Signature& signature = procedure_.signature;
  GRAPHDB_ASSIGN_OR_RETURN(const bool complete,
                           BindArguments(signature, eval(), arguments_.data()));
  for (size_t i = 0; !complete && i < signature.required; ++i) {
    const Field& field = signature.arguments.at(i);
    if (!arguments_[i].is_null() || (field.kinds.mask & kNullBit) != 0) continue;
    return InvalidArgument(name(), absl::StrCat("the argument '", field.name, "' cannot be null"));
  }
  return absl::OkStatus();
}

txn::AsyncOr<std::vector<DatumList>> BuiltinCall::Call(DatumList arguments) {
  stream_.reset();
  charge_.Clear();
  results_charge_.Clear();
  results_.clear();
  const bool on_system = procedure_.mode == ProcedureMode::kDbms || procedure_.Has(kOnSystem);
  if (options().on_system_database && !on_system) co_return results_;
  arguments_ = std::move(arguments);
  arguments_.resize(procedure_.signature.count);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, 1, [this](size_t) { return Bind(); }));
  WarnOfIgnoredOptions(*this, procedure_.signature);
  Task<absl::Status> body = procedure_.body != nullptr ? procedure_.body(*this) : RunQuery();
  const absl::Status status = co_await std::move(body);
  if (status.ok()) co_return co_await More();
  const bool refuses_argument = ErrorOf(status).value_or(Error()).type == "ArgumentError";
  co_return refuses_argument ? WithNeo4jCode(status, kNeo4jCallFailed) : status;
}

txn::AsyncOr<std::vector<DatumList>> BuiltinCall::More() {
  if (results_.empty()) results_charge_.Clear();
  while (has_more() && results_.empty()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await stream_->Advance());
    if (!more) stream_.reset();
  }
  co_return std::exchange(results_, {});
}

Task<absl::Status> BuiltinCall::RunQuery() {
  GRAPHDB_CO_ASSIGN_OR_RETURN(Table table, co_await Run(std::string(procedure_.query), arguments_));
  results_ = std::move(table.rows);
  co_return absl::OkStatus();
}

absl::Status BuiltinCall::Yield(DatumList row) {
  GRAPHDB_RETURN_IF_ERROR(results_charge_.Add(BytesOf(row)));
  results_.push_back(std::move(row));
  return absl::OkStatus();
}

// The role of the user has been checked against the procedure, and not against this plan.
absl::Status BuiltinCall::CheckAllowed(const Plan& plan, Author author) const {
  const auto refuse = [this](absl::string_view what) {
    return RuntimeError("ProcedureError", "ProcedureCallFailed",
                        absl::StrCat(name(), " cannot run a statement that ", what));
  };
  if (plan.explain() || plan.profile()) return refuse("begins with EXPLAIN or PROFILE");
  if (plan.has_inner_transactions()) return refuse("has transactions of its own");
  if (plan.is_system() && author == Author::kCaller)
    return refuse("has a command or asks about the server");
  if (plan.is_write() && !procedure_.writes()) return refuse("writes");
  if (plan.reads_files() && !procedure_.writes()) return refuse("reads files");
  return absl::OkStatus();
}

txn::AsyncOr<BuiltinCall::PlanRef> BuiltinCall::PlanOf(const std::string& text,
                                                       const DatumMap& parameters, Author author) {
  if (context_.nesting() >= kNestingMax) {
    co_return LimitError(
        "procedure_depth_max",
        absl::StrCat("procedures are nested deeper than procedure_depth_max = ", kNestingMax));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + text.size() / kTextBytesPerRow));
  GRAPHDB_COVER("query.nested_statement");
  PrepareOptions prepare;
  prepare.limits = context_.limits();
  prepare.catalog = options().catalog.get();
  prepare.within_write = context_.writes() && !GRAPHDB_MUTANT("query.nested-shares-records");
  GRAPHDB_CO_ASSIGN_OR_RETURN(PlanRef plan, plans_.Get(text, prepare));
  GRAPHDB_CO_RETURN_IF_ERROR(CheckAllowed(*plan, author));
  GRAPHDB_CO_RETURN_IF_ERROR(RenderError(plan->CheckParameters(parameters), text));
  co_return plan;
}

txn::AsyncOr<Table> BuiltinCall::Collect(PlanRef plan, const DatumMap& parameters) {
  Table table;
  table.columns = plan->columns();
  const auto keep = [this, &table](DatumList row) {
    return Ready(charge_.Add(BytesOf(table.rows.emplace_back(std::move(row)))));
  };
  const absl::Status status = co_await ForEachResult(context_, *plan, parameters, keep);
  if (!status.ok()) co_return RenderError(status, plan->text());
  co_return table;
}

txn::AsyncOr<Table> BuiltinCall::Run(std::string text, DatumList values) {
  DatumMap parameters;
  for (size_t i = 0; i < values.size(); ++i) parameters[absl::StrCat(i)] = std::move(values[i]);
  absl::StatusOr<PlanRef> plan = co_await PlanOf(text, parameters, Author::kProcedure);
  if (!plan.ok()) co_return WithoutPosition(plan.status());
  absl::StatusOr<Table> table = co_await Collect(*std::move(plan), parameters);
  if (!table.ok()) co_return WithoutPosition(table.status());
  co_return table;
}

txn::AsyncOr<Table> BuiltinCall::RunGiven(std::string text, DatumMap parameters) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(PlanRef plan, co_await PlanOf(text, parameters, Author::kCaller));
  co_return co_await Collect(std::move(plan), parameters);
}

Task<absl::Status> BuiltinCall::ReadGiven(std::string text, DatumMap parameters, size_t rows_max,
                                          TakeRows take) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PlanRef plan,
                              co_await PlanOf(text, parameters, Author::kCaller));
  if (plan->is_write())
    co_return InvalidArgument(name(), "the statement that gives the rows cannot write");
  // An explicit transaction sees its own writes, so there all rows are read first.
  const bool streams = host().RunsTransactions();
  std::vector<Table> tables;
  MemoryCharge charge(context_);
  const auto hand_over = [&]() -> Task<absl::Status> {
    for (Table& table : tables) GRAPHDB_CO_RETURN_IF_ERROR(co_await take(std::move(table)));
    tables.clear();
    charge.Clear();
    co_return absl::OkStatus();
  };
  const auto keep = [&](DatumList row) {
    if (tables.empty() || tables.back().rows.size() == rows_max)
      tables.push_back({plan->columns(), {}});
    absl::Status held = charge.Add(BytesOf(tables.back().rows.emplace_back(std::move(row))));
    const bool due = held.ok() && streams && tables.back().rows.size() == rows_max;
    return due ? hand_over() : Ready(std::move(held));
  };
  const absl::Status status = co_await ForEachResult(context_, *plan, parameters, keep);
  if (!status.ok()) co_return RenderError(status, plan->text());
  co_return co_await hand_over();
}

// Runs again after a conflict.
Task<absl::Status> BuiltinCall::Attempt(txn::GraphTransaction& transaction, const Plan& plan,
                                        DatumMap parameters, DatumList runs, Outcome* outcome) {
  ExecuteOptions own = options();
  own.nesting = context_.nesting();
  const auto total = [this](size_t bytes) { return context_.memory_used() + bytes; };
  InnerHost inner_host(host(), total);
  own.host = &inner_host;
  ExecutionContext inner(transaction, parameters, true, std::move(own));
  Rebinder rebinder(inner);
  for (const auto& [key, value] : parameters) (void)rebinder.Rebind(value);
  for (const Datum& run : runs) (void)rebinder.Rebind(run);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await rebinder.Read());
  for (auto& [key, value] : parameters) {
    if (rebinder.found_elements()) value = rebinder.Rebind(value);
  }
  outcome->sum = 0;
  const auto keep = [outcome](DatumList row) {
    if (row[0].is_integer() &&
        __builtin_add_overflow(outcome->sum, row[0].integer(), &outcome->sum))
      outcome->sum = row[0].integer() < 0 ? INT64_MIN : INT64_MAX;
    return Ready(absl::OkStatus());
  };
  absl::Status status;
  for (size_t i = 0; i < runs.size() && status.ok(); ++i) {
    AddParameters(rebinder.Rebind(runs[i]), parameters);
    status = co_await ForEachResult(inner, plan, parameters, keep);
    if (status.ok()) status = co_await inner.Work(1);
  }
  outcome->counters = inner.counters;
  status.Update(inner.CheckDangling());
  if (status.ok() && host().RunsTransactions() && BatchLosesConflict()) {
    co_return absl::AbortedError("conflict");
  }
  co_return RenderError(status, plan.text());
}

txn::AsyncOr<ProcedureCall::Outcome> BuiltinCall::RunApart(std::string text, DatumMap parameters,
                                                           DatumList runs, size_t rows) {
  if (!runs.empty()) AddParameters(runs[0], parameters);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PlanRef plan,
                              co_await PlanOf(text, parameters, Author::kCaller));
  Outcome outcome;
  const InnerBody body = [&](txn::GraphTransaction& transaction) {
    return Attempt(transaction, *plan, parameters, runs, &outcome);
  };
  if (host().RunsTransactions()) {
    std::vector<InnerTransaction> bodies;
    bodies.push_back({body, rows});
    const std::vector<absl::Status> statuses = co_await host().RunTransactions(std::move(bodies));
    outcome.error = statuses[0];
  } else {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await body(context_.transaction()));
  }
  if (outcome.error.ok()) context_.counters += outcome.counters;
  // This also ends a statement that has been stopped.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(context_.limits().yield_rows));
  co_return outcome;
}

}  // namespace graphdb::cypher
