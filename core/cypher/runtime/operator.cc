#include "core/cypher/runtime/operator.h"

#include <utility>

#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

class Measured : public Operator {
 public:
  Measured(ExecutionContext& context, std::unique_ptr<Operator> inner, size_t number)
      : Operator(context), inner_(std::move(inner)), number_(number) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    const size_t caller = context_.SwitchTo(number_);
    const absl::StatusOr<bool> more = co_await inner_->Next(out);
    context_.SwitchTo(caller);
    if (more.ok() && *more) context_.profile[number_].rows += out->rows();
    co_return more;
  }
  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    const size_t caller = context_.SwitchTo(number_);
    const absl::StatusOr<bool> more = co_await inner_->NextColumns(out);
    context_.SwitchTo(caller);
    for (size_t i = 0; more.ok() && *more && i < out->rows; ++i) {
      context_.profile[number_].rows += static_cast<uint64_t>(out->WeightOf(i));
    }
    co_return more;
  }
  void TakeAtMost(uint64_t rows) override { inner_->TakeAtMost(rows); }
  void Expect(uint64_t rows) override { inner_->Expect(rows); }

 private:
  const std::unique_ptr<Operator> inner_;
  const size_t number_;
};

}  // namespace

txn::AsyncOr<bool> Operator::NextColumns(Columns* out) {
  Batch rows;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Next(&rows));
  if (more) MoveToColumns(rows, context_.image(), out);
  co_return more;
}

txn::AsyncOr<bool> ColumnOperator::Next(Batch* out) {
  Columns columns;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextColumns(&columns));
  if (more) MoveToRows(columns, out);
  co_return more;
}

std::unique_ptr<Operator> PlanNode::OpenMeasured(ExecutionContext& context) const {
  if (context.substitute.first == this) return std::exchange(context.substitute, {}).second;
  if (context.profile.empty() || number < 0) return Open(context);
  return std::make_unique<Measured>(context, Open(context), static_cast<size_t>(number));
}

Task<absl::Status> Drain(ExecutionContext& context, Operator& from, MemoryCharge& charge,
                         std::vector<Batch>& to) {
  while (true) {
    Batch batch;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await from.Next(&batch));
    if (!more) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(batch.MemoryBytes(to.empty() ? nullptr : &to.back())));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context.Work(batch.rows()));
    to.push_back(std::move(batch));
  }
}

Task<absl::Status> PassThrough(ExecutionContext& context, const PlanNode& node, size_t child,
                               int argument, Batch* one) {
  context.SetArgument(argument, one);
  const std::unique_ptr<Operator> inner = node.OpenChild(context, child);
  MemoryCharge charge(context);
  std::vector<Batch> rows;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Drain(context, *inner, charge, rows));
  if (!rows.empty()) *one = std::move(rows.front());
  co_return absl::OkStatus();
}

txn::AsyncOr<bool> NextHeld(Operator& from, MemoryCharge& charge, Batch* rows) {
  charge.Clear();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await from.Next(rows));
  GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(more ? rows->CellBytes() : 0));
  co_return more;
}

txn::AsyncOr<bool> NextHeld(Operator& from, MemoryCharge& charge, Columns* rows) {
  charge.Clear();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await from.NextColumns(rows));
  GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(more ? rows->CellBytes() : 0));
  co_return more;
}

txn::AsyncOr<bool> EagerOperator::Next(Batch* out) {
  if (!started_) {
    started_ = true;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Drain(context_, *input_, charge_, batches_));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Apply(batches_));
  }
  while (at_ < batches_.size()) {
    Batch& batch = batches_[at_++];
    if (batch.empty()) continue;
    *out = std::move(batch);
    co_return true;
  }
  charge_.Clear();
  co_return false;
}

}  // namespace graphdb::cypher
