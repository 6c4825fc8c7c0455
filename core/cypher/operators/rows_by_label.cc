#include "core/cypher/operators/rows_by_label.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/graph/codec.h"

namespace graphdb::cypher {
namespace {

std::string FirstLabelOf(const Datum& value) {
  absl::StatusOr<std::vector<std::string>> names = DynamicNames(value);
  const bool usable =
      names.ok() && !names->empty() && names->front().size() <= graph::kNameBytesMax;
  return usable ? std::move(names->front()) : "";
}

}  // namespace

txn::AsyncOr<bool> RowsByLabel::Next(ExecutionContext& context, const Expr& names, Operator& input,
                                     MemoryCharge& held, Batch* run) {
  while (next_ == rows_.rows()) {
    next_ = 0;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(input, held, &rows_));
    if (!more) co_return false;
    labels_.assign(rows_.rows(), "");
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context, rows_.rows(), [&](size_t i) {
      const absl::StatusOr<Datum> value = Evaluate(names, rows_.row(i), context.eval());
      if (value.ok()) labels_[i] = FirstLabelOf(*value);
      return IsNeedsFetch(value.status()) ? value.status() : absl::OkStatus();
    }));
  }
  run->Reset(rows_.width());
  do {
    run->Add(rows_.row(next_++));
  } while (next_ < rows_.rows() && labels_[next_] == label());
  co_return true;
}

}  // namespace graphdb::cypher
