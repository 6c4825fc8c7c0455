// An OR as one index seek for each of its branches.
//
// A node belongs to the first branch that it satisfies, so no set of the nodes found is needed.
#include <memory>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

class UnionSeek : public Operator {
 public:
  UnionSeek(ExecutionContext& context, const UnionSeekNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), held_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->rows() < context_.limits().batch_rows) {
      Branch* const next = Earliest();
      if (next != nullptr && next->at < next->rows.rows()) {
        out->Add(next->rows.row(next->at++));
      } else if (next != nullptr) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Refill(static_cast<size_t>(next - branches_.data())));
      } else {
        if (!out->empty()) break;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await TakeInput());
        if (!more) co_return false;
      }
    }
    co_return true;
  }

 private:
  struct Branch {
    std::unique_ptr<Operator> seek;  // null after its end
    Batch rows;
    size_t at = 0;
  };

  // The branch whose next row may belong to the earliest input row. Null if all have ended.
  Branch* Earliest() {
    Branch* earliest = nullptr;
    int64_t least = INT64_MAX;
    for (Branch& branch : branches_) {
      if (branch.seek == nullptr) continue;
      const int64_t number =
          branch.at < branch.rows.rows() ? branch.rows.row(branch.at)[plan_.width].integer() : 0;
      if (number >= least) continue;
      least = number;
      earliest = &branch;
    }
    return earliest;
  }

  txn::AsyncOr<bool> TakeInput() {
    Batch rows;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows));
    if (!more) co_return false;
    GRAPHDB_COVER("query.union_of_seeks");
    numbered_.Reset(plan_.width + 1);
    for (size_t i = 0; i < rows.rows(); ++i) {
      *std::move(rows.row(i), rows.row(i) + plan_.width, numbered_.Add()) =
          Datum::Integer(static_cast<int64_t>(i));
    }
    branches_.clear();
    for (size_t i = 1; i < plan_.children.size(); ++i) {
      branches_.push_back({plan_.OpenChild(context_, i), Batch()});
    }
    co_return true;
  }

  Task<absl::Status> Refill(size_t number) {
    Branch& branch = branches_[number];
    branch.at = 0;
    context_.SetArgument(plan_.argument, &numbered_);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await branch.seek->Next(&branch.rows));
    if (!more) {
      branch.seek.reset();
      co_return absl::OkStatus();
    }
    std::vector<bool> own(branch.rows.rows());
    const auto test = [&](size_t row) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(own[row], BelongsTo(number, branch.rows.row(row)));
      return absl::OkStatus();
    };
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, own.size(), test));
    branch.rows.Keep(own);
    co_return co_await context_.Work(own.size());
  }

  absl::StatusOr<bool> BelongsTo(size_t number, Datum* row) {
    for (size_t i = GRAPHDB_MUTANT("query.or-finds-once") ? number : 0; i <= number; ++i) {
      GRAPHDB_ASSIGN_OR_RETURN(const Ternary truth,
                               EvaluatePredicate(*plan_.branches[i], row, context_.eval()));
      if (truth == Ternary::kTrue) return i == number;
    }
    return false;
  }

  const UnionSeekNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of numbered_
  Batch numbered_;
  std::vector<Branch> branches_;
};

}  // namespace

std::unique_ptr<Operator> UnionSeekNode::Open(ExecutionContext& context) const {
  return std::make_unique<UnionSeek>(context, *this);
}

std::string UnionSeekNode::Describe() const { return "UnionSeek"; }

}  // namespace graphdb::cypher
