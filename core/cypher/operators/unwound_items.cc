#include "core/cypher/operators/unwound_items.h"

#include <array>
#include <optional>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::StatusOr<UnwoundItems> UnwoundItems::Of(const Expr& expr, Datum* row, EvalContext& context) {
  UnwoundItems items;
  if (expr.kind == ExprKind::kFunction && expr.function->name == "range") {
    std::array<Datum, 3> args = {Datum(), Datum(), Datum::Integer(1)};
    for (size_t i = 0; i < expr.args.size(); ++i) {
      GRAPHDB_ASSIGN_OR_RETURN(args.at(i), Evaluate(*expr.args[i], row, context));
      if (args.at(i).is_null()) return items;
    }
    const std::optional<int64_t> start = IntegerArgument(args[0]);
    const std::optional<int64_t> end = IntegerArgument(args[1]);
    const int64_t step = IntegerArgument(args[2]).value_or(0);
    if (start.has_value() && end.has_value() && step != 0) return OfRange(*start, *end, step);
    // The function says what is wrong with its arguments.
    const absl::StatusOr<Datum> list =
        CallFunction(*expr.function, context, args.data(), expr.args.size());
    if (!list.ok()) return WithOffset(list.status(), expr.begin);
    items.list_ = *list;
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(items.list_, Evaluate(expr, row, context));
  }
  if (items.list_.is_null()) return items;
  items.list_ = CoerceToList(std::move(items.list_));
  items.empty_ = items.list_.list().empty();
  items.last_ = items.list_.list().size() - 1;
  return items;
}

UnwoundItems UnwoundItems::OfRange(int64_t start, int64_t end, int64_t step) {
  UnwoundItems items;
  items.empty_ = step > 0 ? start > end : start < end;
  items.start_ = static_cast<uint64_t>(start);
  items.step_ = static_cast<uint64_t>(step);
  const uint64_t span = static_cast<uint64_t>(end) - items.start_;
  items.last_ = step > 0 ? span / items.step_ : (0 - span) / (0 - items.step_);
  return items;
}

Datum UnwoundItems::Take() {
  empty_ = at_ == last_;
  const uint64_t at = at_++;
  if (list_.is_list()) return list_.list()[at];
  return Datum::Integer(static_cast<int64_t>(start_ + step_ * at));
}

}  // namespace graphdb::cypher
