#include "core/cypher/operators/body_rows.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kSharingRowsMax{"subquery-rows", 1024};

void MoveRow(Batch& from, size_t i, Batch* to) {
  std::move(from.row(i), from.row(i) + from.width(), to->Add());
}

// Stands for the input of a step.
class GivenRows : public Operator {
 public:
  GivenRows(ExecutionContext& context, Batch rows) : Operator(context), rows_(std::move(rows)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    const size_t most = context_.limits().batch_rows;
    if (at_ == 0 && rows_.rows() <= most) {
      *out = std::exchange(rows_, Batch());
      co_return !out->empty();
    }
    out->Reset(rows_.width());
    while (at_ < rows_.rows() && out->rows() < most) MoveRow(rows_, at_++, out);
    co_return !out->empty();
  }

 private:
  Batch rows_;
  size_t at_ = 0;
};

}  // namespace

size_t SharingRowsMax() { return kSharingRowsMax(); }

std::vector<const PlanNode*> StepsOf(const PlanNode& plan) {
  std::vector<const PlanNode*> steps = {&plan};
  while (!steps.back()->children.empty() && StepAs<UnionNode>(*steps.back()) == nullptr) {
    steps.push_back(steps.back()->children[0].get());
  }
  std::ranges::reverse(steps);
  return steps;
}

bool IsLocalStep(const PlanNode& step) {
  // One with expressions of the planner orders the columns of a UNION, and has no further slot.
  if (const auto* project = StepAs<ProjectNode>(step)) return project->owned.empty();
  return StepAs<FilterNode>(step) != nullptr || StepAs<UnwindNode>(step) != nullptr ||
         StepAs<EndpointsNode>(step) != nullptr || StepAs<PathBuildNode>(step) != nullptr;
}

bool MayDependOnRows(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) ||
         absl::IsFailedPrecondition(status) || absl::IsResourceExhausted(status) ||
         absl::IsOutOfRange(status) || absl::IsUnimplemented(status);
}

BodyRows::BodyRows(ExecutionContext& context, const SubqueryNode& plan, OuterRows outer)
    : context_(context),
      query_(plan.query),
      outer_(outer),
      rows_(plan.body_width),
      charge_(context) {
  GRAPHDB_CHECK(plan.numbers_rows && outer.count > 0);
  for (size_t i = 0; i < outer.count; ++i) {
    std::copy_n(outer.row(i), plan.width, rows_.Add());
    SetNumber(i, i);
  }
}

BodyRows::BodyRows(ExecutionContext& context, const ForeachNode& plan)
    : context_(context), query_(nullptr), rows_(plan.body_width), charge_(context) {
  GRAPHDB_CHECK(plan.numbers_rows);
}

BodyRows::BodyRows(const BodyRows& body, Batch rows)
    : context_(body.context_),
      query_(body.query_),
      outer_(body.outer_),
      rows_(std::move(rows)),
      charge_(context_) {}

Task<absl::Status> BodyRows::Pass(const PlanNode& step, size_t memory_bytes_max) {
  const auto* const project = StepAs<ProjectNode>(step);
  std::vector<size_t> numbers;
  for (size_t i = 0; project != nullptr && i < rows_.rows(); ++i) numbers.push_back(NumberOf(i));
  if (query_ != nullptr) context_.eval().outer_rows[query_->number] = outer_.row(0);
  context_.substitute = {
      step.children[0].get(),
      std::make_unique<GivenRows>(context_, std::exchange(rows_, Batch(step.width)))};
  std::unique_ptr<Operator> running = step.Open(context_);
  GRAPHDB_CHECK(context_.substitute.first == nullptr) << step.Describe() << " has no input";
  const size_t input_bytes = charge_.bytes();
  for (Batch batch;;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await running->Next(&batch));
    if (!more) break;
    GRAPHDB_CHECK_EQ(batch.width(), step.width);
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(batch.MemoryBytes(&rows_)));
    if (context_.memory_used() > memory_bytes_max) co_return absl::ResourceExhaustedError("rows");
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
    if (rows_.empty()) {
      std::swap(rows_, batch);
      continue;
    }
    for (size_t i = 0; i < batch.rows(); ++i) MoveRow(batch, i, &rows_);
  }
  running.reset();
  if (project != nullptr) RestoreOuterSlots(*project, numbers);
  if (!GRAPHDB_MUTANT("rule-Q3.rows-in-order")) SortByNumber();
  const size_t output_bytes = charge_.bytes() - input_bytes;
  charge_.Clear();
  co_return charge_.Add(output_bytes);
}

// A projection drops the number, and has taken the imported variables from the first outer row.
void BodyRows::RestoreOuterSlots(const ProjectNode& project, const std::vector<size_t>& numbers) {
  GRAPHDB_CHECK_EQ(rows_.rows(), numbers.size());
  for (size_t i = 0; i < numbers.size(); ++i) SetNumber(i, numbers[i]);
  for (size_t k = 0; query_ != nullptr && k < project.exprs.size(); ++k) {
    const Expr& expr = *project.exprs[k];
    if (expr.kind != ExprKind::kOuter || GRAPHDB_MUTANT("rule-Q3.own-imports")) continue;
    GRAPHDB_CHECK_EQ(expr.slot2, query_->number);
    for (size_t i = 0; i < numbers.size(); ++i) {
      rows_.row(i)[project.slots[k]] = outer_.row(numbers[i])[expr.slot];
    }
  }
}

// An operator whose reads exceed its buffer joins each part of them with all of its rows.
void BodyRows::SortByNumber() {
  std::vector<size_t> order(rows_.rows());
  std::iota(order.begin(), order.end(), size_t{0});
  const auto number = [this](size_t i) { return NumberOf(i); };
  if (std::ranges::is_sorted(order, {}, number)) return;
  GRAPHDB_COVER("query.body_rows_sorted");
  std::ranges::stable_sort(order, {}, number);
  Batch sorted(rows_.width());
  for (const size_t i : order) MoveRow(rows_, i, &sorted);
  rows_ = std::move(sorted);
}

}  // namespace graphdb::cypher
