#include "core/cypher/operators/input_ahead.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/body_rows.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kBatchesAheadMax = 8;

// Anything else may write, call a procedure or wait for a file.
bool OnlyReadsGraph(const PlanNode& input) {
  const std::vector<const PlanNode*> steps = StepsOf(input);
  const auto reads = [](const PlanNode* step) {
    return StepAs<SearchNode>(*step) != nullptr || StepAs<ExpandNode>(*step) != nullptr;
  };
  const auto is_known = [&reads](const PlanNode* step) {
    return reads(step) || IsLocalStep(*step) || StepAs<SingleRowNode>(*step) != nullptr;
  };
  return std::ranges::any_of(steps, reads) && std::ranges::all_of(steps, is_known);
}

}  // namespace

InputAhead::InputAhead(ExecutionContext& context, const SubqueryNode& plan)
    : context_(context),
      input_(plan.OpenChild(context)),
      reads_ahead_(plan.numbers_rows && OnlyReadsGraph(*plan.children[0])),
      charge_(context) {}

txn::AsyncOr<bool> InputAhead::Next(Batch* out) {
  if (!reads_ahead_) co_return co_await input_->Next(out);
  if (ready_.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Fill());
  if (ready_.empty()) {
    out->Reset(0);
    co_return more_;
  }
  *out = std::move(ready_.front());
  ready_.pop_front();
  if (ready_.empty()) charge_.Clear();
  co_return true;
}

Task<absl::Status> InputAhead::Fill() {
  while (more_.value_or(false)) {
    Batch rows;
    more_ = co_await input_->Next(&rows);
    if (!more_.value_or(false)) break;
    const size_t bytes = rows.MemoryBytes();
    ready_.push_back(std::move(rows));
    // The caller would hold one batch anyway, so the last one is not charged.
    const bool has_room = charge_.bytes() + bytes <= context_.buffer_bytes() &&
                          context_.memory_used() + bytes <= context_.limits().memory_bytes_max / 8;
    if (ready_.size() == kBatchesAheadMax || !has_room || !charge_.Add(bytes).ok()) break;
  }
  const bool defers =
      MayDependOnRows(more_.status()) && !GRAPHDB_MUTANT("query.ahead-defers-error");
  co_return defers ? absl::OkStatus() : more_.status();
}

}  // namespace graphdb::cypher
