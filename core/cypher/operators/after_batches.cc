#include "core/cypher/operators/after_batches.h"

#include <deque>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/rebinder.h"

namespace graphdb::cypher {
namespace {

// Limits::memory_bytes_max divided by this is query.held_rows_bytes_max.
constexpr size_t kHeldRowsDivisor = 4;

// The cells of a batch that contain nodes or relationships. A value that a row shares with
// the row above it is visited only once.
struct ElementCells {
  explicit ElementCells(Batch& rows) {
    for (size_t i = 0; i < rows.rows(); ++i) {
      for (size_t slot = 0; slot < rows.width(); ++slot) {
        Datum& cell = rows.row(i)[slot];
        if (!cell.HoldsElements()) continue;
        if (i > 0 && cell.SharesWith(rows.row(i - 1)[slot])) {
          repeated.emplace_back(&cell, &rows.row(i - 1)[slot]);
        } else {
          distinct.push_back(&cell);
        }
      }
    }
  }

  std::vector<Datum*> distinct;
  std::vector<std::pair<Datum*, const Datum*>> repeated;  // with the cell above, from the top
};

class AfterBatches : public Operator {
 public:
  AfterBatches(ExecutionContext& context, const AfterBatchesNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        charge_(context),
        before_(context.snapshot),
        after_(context.snapshot) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (held_.empty() && more_) GRAPHDB_CO_RETURN_IF_ERROR(co_await Fill());
    const bool found = !held_.empty();
    if (found) {
      *out = std::move(held_.front());
      held_.pop_front();
      if (waits_) GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadAgain(*out));
    }
    context_.snapshot = after_;
    co_return found;
  }

 private:
  // Takes one batch of rows that the transactions cannot affect, or else as many as there are.
  Task<absl::Status> Fill() {
    charge_.Clear();
    context_.snapshot = before_;
    waits_ = plan_.graph_read_later;
    for (bool goes_on = true; goes_on;) {
      Batch rows;
      GRAPHDB_CO_ASSIGN_OR_RETURN(more_, co_await input_->Next(&rows));
      goes_on = more_ && Hold(std::move(rows));
    }
    before_ = context_.snapshot;  // an earlier operator of this kind may have changed it
    if (!waits_ || !context_.host().RunsTransactions()) {
      after_ = before_;
      co_return absl::OkStatus();
    }
    if (!GRAPHDB_MUTANT("query.snapshot-after-batches")) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(after_, co_await context_.host().NewSnapshot());
    }
    co_return absl::OkStatus();
  }

  // Returns whether to wait for further rows.
  bool Hold(Batch batch) {
    Batch& rows = held_.emplace_back(std::move(batch));
    for (size_t i = 0; i < rows.rows(); ++i) {
      for (const int slot : plan_.unread) rows.row(i)[slot] = Datum();
    }
    waits_ = waits_ || !ElementCells(rows).distinct.empty();
    if (!waits_) return false;
    const size_t bytes = rows.MemoryBytes(held_.size() > 1 ? &held_[held_.size() - 2] : nullptr);
    const size_t bytes_max = context_.limits().memory_bytes_max / kHeldRowsDivisor;
    if (charge_.bytes() + bytes <= bytes_max && charge_.Add(bytes).ok()) return true;
    context_.host().Notify(
        {"BatchesNotAwaited", "Clauses ran before the last batch had committed",
         "the rows of the batches exceed limit query.held_rows_bytes_max, so the clauses that "
         "follow may not have seen the writes of later batches; run those clauses in a statement "
         "of their own"});
    return false;
  }

  Task<absl::Status> ReadAgain(Batch& rows) {
    const ElementCells cells(rows);
    if (cells.distinct.empty()) co_return absl::OkStatus();
    context_.snapshot = after_;
    ExecutionContext current(context_.transaction(), *context_.eval().parameters, /*writes=*/true,
                             context_.options());
    Rebinder rebinder(current, Rebinder::Missing::kKeep);
    for (const Datum* cell : cells.distinct) (void)rebinder.Rebind(*cell);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rebinder.Read());
    for (Datum* cell : cells.distinct) {
      *cell = rebinder.Rebind(*cell);
      context_.WantAll(*cell);
    }
    for (const auto& [cell, above] : cells.repeated) *cell = *above;
    // What is still unread has been deleted, and only the earlier snapshot has it.
    context_.snapshot = before_;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    co_return co_await context_.Work(rows.rows());
  }

  const AfterBatchesNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  // ExecutionContext::snapshot for the input, and for the later operators.
  txn::GraphTransaction* before_;
  txn::GraphTransaction* after_;
  std::deque<Batch> held_;
  bool waits_ = false;  // the transactions may affect what becomes of held_
  bool more_ = true;
};

}  // namespace

std::unique_ptr<Operator> AfterBatchesNode::Open(ExecutionContext& context) const {
  return std::make_unique<AfterBatches>(context, *this);
}

void AfterBatchesNode::DeclareReads(DemandWalk&, Demand& demand) {
  unread.clear();
  for (int slot = 0; slot < static_cast<int>(width); ++slot) {
    if (!demand.slots.contains(slot)) unread.push_back(slot);
  }
}

}  // namespace graphdb::cypher
