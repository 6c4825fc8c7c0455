// SHORTEST and ANY in a plain plan, and of a pattern that a PathSearchNode cannot match. It
// enumerates all matches of one input row, and keeps the best for each pair of ends.
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/path_search.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kPairBytes = 256;

class SelectPaths : public Operator {
 public:
  SelectPaths(ExecutionContext& context, const SelectPathsNode& plan)
      : Operator(context),
        plan_(plan),
        selector_(plan.path->selector.value_or(PathSelector())),
        input_(plan.OpenChild(context)),
        held_(context),
        charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    while (best_.empty()) {
      if (row_ == rows_.rows()) {
        row_ = 0;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Select(rows_.row(row_++)));
    }
    out->Reset(plan_.width);
    while (!best_.empty() && out->rows() < context_.limits().batch_rows) {
      for (const auto& [length, rows] : best_.begin()->second.by_length) {
        for (const DatumList& row : rows) out->Add(row.data());
      }
      best_.erase(best_.begin());
    }
    co_return true;
  }

 private:
  struct Best {
    std::map<size_t, std::vector<DatumList>> by_length;
    uint64_t paths = 0;
  };

  static size_t BytesOf(const DatumList& row) {
    size_t bytes = row.size() * sizeof(Datum);
    for (const Datum& value : row) bytes += value.HeldBytes();
    return bytes;
  }

  Task<absl::Status> Select(const Datum* row) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(selector_.count, CountOf(selector_, *context_.eval().parameters));
    Batch one(plan_.width);
    one.Add(row);
    context_.SetArgument(plan_.argument, &one);
    const std::unique_ptr<Operator> matches = plan_.OpenChild(context_, 1);
    charge_.Clear();
    while (true) {
      Batch found;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await matches->Next(&found));
      if (!more) co_return co_await context_.Work(1);
      for (size_t i = 0; i < found.rows(); ++i) GRAPHDB_CO_RETURN_IF_ERROR(Offer(found.row(i)));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(found.rows()));
    }
  }

  absl::Status Offer(const Datum* row) {
    const PathPattern& path = *plan_.path;
    size_t length = 0;
    for (const RelationshipPattern& hop : path.relationships) {
      length += hop.variable_length ? row[hop.slot].list().size() : 1;
    }
    Best& best = best_[{row[path.nodes.front().slot].node()->node.id,
                        row[path.nodes.back().slot].node()->node.id}];
    const auto taken = [&] { return selector_.groups ? best.by_length.size() : best.paths; };
    if (taken() == selector_.count) {
      const auto longest = std::prev(best.by_length.end());
      if (length > longest->first || (length == longest->first && !selector_.groups)) {
        return absl::OkStatus();
      }
      if (!selector_.groups) {
        longest->second.pop_back();
        --best.paths;
      }
      if (selector_.groups ? !best.by_length.contains(length) : longest->second.empty()) {
        best.by_length.erase(longest);
      }
    }
    ++best.paths;
    return charge_.Add(kPairBytes +
                       BytesOf(best.by_length[length].emplace_back(row, row + plan_.width)));
  }

  const SelectPathsNode& plan_;
  PathSelector selector_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;    // of rows_
  MemoryCharge charge_;  // of best_, including the rows that better ones have replaced
  Batch rows_;
  size_t row_ = 0;
  std::map<std::pair<ElementId, ElementId>, Best> best_;
};

}  // namespace

std::unique_ptr<Operator> SelectPathsNode::Open(ExecutionContext& context) const {
  return std::make_unique<SelectPaths>(context, *this);
}

std::string SelectPathsNode::Describe() const {
  const PathSelector selector = path->selector.value_or(PathSelector());
  return absl::StrCat("SelectShortest ", DescribeCount(selector), " of all matches");
}

}  // namespace graphdb::cypher
