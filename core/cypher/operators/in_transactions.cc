// CALL { } IN TRANSACTIONS. The clauses before it read the statement's snapshot. Each group of
// their rows runs in a transaction and an ExecutionContext of its own, in which the elements of the
// rows are read again.
#include <map>
#include <optional>
#include <utility>

#include "core/cypher/co_status.h"
#include "core/cypher/error.h"
#include "core/cypher/operators/subquery.h"
#include "core/cypher/operators/writer.h"

namespace graphdb::cypher {
namespace {

constexpr uint64_t kRowsPerTransactionDefault = 1000;

// Replaces the elements in values by the records of another context.
class Rebinder {
 public:
  explicit Rebinder(ExecutionContext& context) : context_(context) {}

  // A relationship is right only after Read, so call this before and after it.
  // NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
  Datum Rebind(const Datum& value) {
    if (value.is_node()) return Datum::Node(Of(value.node()));
    if (value.is_relationship()) return Datum::Relationship(Of(value.relationship()));
    if (value.is_path()) {
      PathData path = value.path();
      for (NodeRef& node : path.nodes) node = Of(node);
      for (RelationshipRef& relationship : path.relationships) relationship = Of(relationship);
      return Datum::Path(std::move(path));
    }
    if (value.is_list()) {
      DatumList items = value.list();
      for (Datum& item : items) item = Rebind(item);
      return Datum::List(std::move(items));
    }
    if (!value.is_map()) return value;
    DatumMap entries = value.map();
    for (auto& [key, item] : entries) item = Rebind(item);
    return Datum::Map(std::move(entries));
  }

  Task<absl::Status> Read() {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    std::vector<RelationshipId> ids;
    ids.reserve(relationships_.size());
    for (const auto& [id, record] : relationships_) ids.push_back(id);
    if (ids.empty()) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::optional<graph::Relationship>> found,
                                co_await context_.transaction().GetRelationships(ids));
    for (size_t i = 0; i < ids.size(); ++i) {
      RelationshipRef& record = relationships_[ids[i]];
      record = context_.Adopt(found[i].value_or(record->relationship));
      record->deleted = !found[i].has_value();
    }
    co_return absl::OkStatus();
  }

  bool found_elements() const { return found_node_ || !relationships_.empty(); }

 private:
  NodeRef Of(const NodeRef& node) {
    found_node_ = true;
    NodeRef record = context_.NodeById(node->node.id);
    context_.WantAll(Datum::Node(record));
    return record;
  }
  RelationshipRef Of(const RelationshipRef& record) {
    return relationships_.emplace(record->relationship.id, record).first->second;
  }

  ExecutionContext& context_;
  std::map<RelationshipId, RelationshipRef> relationships_;
  bool found_node_ = false;
};

class InTransactionsOperator : public Operator {
 public:
  InTransactionsOperator(ExecutionContext& context, const SubqueryNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (group_rows_ == 0) GRAPHDB_CO_RETURN_IF_ERROR(co_await Start());
    while (sent_ == results_.size()) {
      results_.clear();
      sent_ = 0;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeGroup());
      if (group_.empty()) co_return false;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await RunGroup());
    }
    *out = std::move(results_[sent_++]);
    co_return true;
  }

 private:
  Task<absl::Status> Start() {
    if (!context_.options().run_transaction) {
      co_return RuntimeError("SemanticError", "InvalidClauseComposition",
                             "CALL { } IN TRANSACTIONS cannot run inside an explicit transaction",
                             plan_.query->begin);
    }
    group_rows_ = kRowsPerTransactionDefault;
    const Expr* const rows = plan_.batches->rows.get();
    if (rows == nullptr) co_return absl::OkStatus();
    DatumList scratch(plan_.width);
    Writer writer(context_);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await writer.Value(*rows, scratch.data()));
    if (!value.is_integer() || value.integer() < 1) {
      co_return RuntimeError("ArgumentError", "NumberOutOfRange",
                             "OF ... ROWS takes a positive integer", rows->begin);
    }
    group_rows_ = static_cast<uint64_t>(value.integer());
    co_return absl::OkStatus();
  }

  Task<absl::Status> TakeGroup() {
    group_.Reset(plan_.width);
    charge_.Clear();
    while (more_ && group_.rows() < group_rows_) {
      if (row_ < rows_.rows()) {
        group_.Add(rows_.row(row_++));
        continue;
      }
      row_ = 0;
      GRAPHDB_CO_ASSIGN_OR_RETURN(more_, co_await input_->Next(&rows_));
      if (more_) GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(rows_.MemoryBytes()));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> RunGroup() {
    const bool started = !broken_;
    absl::Status status;
    if (started) {
      InnerBody body = [this](txn::GraphTransaction& transaction) { return Attempt(transaction); };
      status = co_await context_.options().run_transaction(std::move(body));
    }
    const bool committed = started && status.ok();
    if (committed) context_.counters += counters_;
    if (!status.ok() && plan_.batches->on_error == InTransactions::OnError::kFail) co_return status;
    if (!status.ok()) broken_ = plan_.batches->on_error == InTransactions::OnError::kBreak;
    if (!committed) results_ = {group_};
    const Datum report = Datum::Map(
        {{"started", Datum::Boolean(started)},
         {"committed", Datum::Boolean(committed)},
         {"transactionId", Datum()},
         {"errorMessage", status.ok() ? Datum() : Datum::String(std::string(status.message()))}});
    const int slot = plan_.batches->status_slot;
    for (Batch& batch : results_) {
      for (size_t i = 0; slot != kNoSlot && i < batch.rows(); ++i) batch.row(i)[slot] = report;
    }
    // This also ends a statement that has been stopped, whatever ON ERROR says.
    co_return co_await context_.Work(context_.limits().yield_rows);
  }

  void RebindImports(Rebinder& rebinder, Batch& rows) const {
    for (size_t i = 0; i < rows.rows(); ++i) {
      for (const int slot : plan_.query->imports) {
        rows.row(i)[slot] = rebinder.Rebind(rows.row(i)[slot]);
      }
    }
  }

  // Runs again after a conflict.
  Task<absl::Status> Attempt(txn::GraphTransaction& transaction) {
    ExecuteOptions options = context_.options();
    if (options.hold_memory) {
      options.hold_memory = [this](size_t bytes) {
        return context_.options().hold_memory(context_.memory_used() + bytes);
      };
    }
    ExecutionContext inner(transaction, *context_.eval().parameters, true, std::move(options));
    Batch rows = group_;
    Rebinder rebinder(inner);
    RebindImports(rebinder, rows);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rebinder.Read());
    if (rebinder.found_elements()) RebindImports(rebinder, rows);
    MemoryCharge charge(inner);
    results_.clear();
    for (size_t i = 0; i < rows.rows(); ++i) {
      SubqueryRun run(inner, plan_, rows.row(i));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await run.AddAll(charge, &results_));
    }
    // The statement's snapshot may be older than the nodes that are returned.
    for (const Batch& batch : results_) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        for (const auto& [column, slot] : plan_.outputs) inner.WantAll(batch.row(i)[slot]);
      }
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await inner.FetchWanted());
    counters_ = inner.counters;
    co_return inner.CheckDangling();
  }

  const SubqueryNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  uint64_t group_rows_ = 0;
  Batch rows_;
  size_t row_ = 0;
  bool more_ = true;
  Batch group_;
  std::vector<Batch> results_;
  size_t sent_ = 0;
  Counters counters_;  // of the last attempt
  bool broken_ = false;
};

}  // namespace

std::unique_ptr<Operator> OpenInTransactions(ExecutionContext& context, const SubqueryNode& plan) {
  return std::make_unique<InTransactionsOperator>(context, plan);
}

}  // namespace graphdb::cypher
