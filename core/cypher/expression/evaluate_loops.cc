// List comprehensions, quantifiers and reduce().
#include <optional>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/accumulator.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate_internal.h"
#include "core/cypher/expression/value_size.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kWantedAheadMax = 64u << 10;

// The list of a loop; nothing where it is null. Any other value counts as a list of one item.
absl::StatusOr<std::optional<Datum>> ListOfExpr(const Expr& expr, Datum* row,
                                                EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum list, Evaluate(expr, row, context));
  if (list.is_null()) return std::optional<Datum>();
  list = CoerceToList(std::move(list));
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, list.list().size()));
  return std::optional<Datum>(std::move(list));
}

// Calls step() with each item in the variable of `loop`. If an item needs a fetch, the loop will
// begin again, so try_out() finds out what the remaining items need, and one fetch serves them all.
template <typename Step, typename TryOut>
absl::Status ForEachItem(const DatumList& items, Datum& slot, EvalContext& context,
                         const Step& step, const TryOut& try_out) {
  LocalVariable variable(slot);
  absl::Status status;
  auto item = items.begin();
  for (; item != items.end() && status.ok(); ++item) {
    variable.Set(*item);
    status = step();
  }
  if (!IsNeedsFetch(status) || context.wanted == nullptr) return status;
  const size_t building = context.building;
  for (; item != items.end() && !context.postponed; ++item) {
    if (context.wanted->size() >= kWantedAheadMax) break;
    variable.Set(*item);
    const absl::Status later = try_out();
    context.building = building;
    // An error comes up again in its turn.
    if (!later.ok() && !IsNeedsFetch(later)) break;
  }
  return status;
}

// The value that a comprehension makes of its variable; nothing if its condition drops the item.
absl::StatusOr<std::optional<Datum>> MapItem(const Expr& expr, Datum* row, EvalContext& context) {
  if (expr.args[1] != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(const Ternary keep, EvaluatePredicate(*expr.args[1], row, context));
    if (keep != Ternary::kTrue) return std::optional<Datum>();
  }
  if (expr.args[2] == nullptr) return std::optional<Datum>(row[expr.slot]);
  GRAPHDB_ASSIGN_OR_RETURN(Datum mapped, Evaluate(*expr.args[2], row, context));
  return std::optional<Datum>(std::move(mapped));
}

Datum Quantify(const std::string& name, size_t trues, size_t falses, size_t unknowns) {
  const auto decide = [&](bool known, bool value) {
    return known ? Datum::Boolean(value) : unknowns > 0 ? Datum() : Datum::Boolean(!value);
  };
  if (name == "all") return decide(falses > 0, false);
  if (name == "any") return decide(trues > 0, true);
  if (name == "none") return decide(trues > 0, false);
  if (trues > 1) return Datum::Boolean(false);
  return unknowns > 0 ? Datum() : Datum::Boolean(trues == 1);
}

}  // namespace

absl::StatusOr<Datum> EvaluateListComprehension(const Expr& expr, Datum* row,
                                                EvalContext& context) {
  if (expr.planned) return row[expr.result_slot];
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> list,
                           ListOfExpr(*expr.args[0], row, context));
  if (!list.has_value()) return Datum();
  DatumList items;
  size_t bytes = 0;
  const auto step = [&]() -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<Datum> item, MapItem(expr, row, context));
    if (!item.has_value()) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(expr.args[2] == nullptr ? Reserve(context, sizeof(Datum))
                                                    : CountItem(*item, context, &bytes));
    items.push_back(*std::move(item));
    return absl::OkStatus();
  };
  const auto try_out = [&] { return MapItem(expr, row, context).status(); };
  GRAPHDB_RETURN_IF_ERROR(ForEachItem(list->list(), row[expr.slot], context, step, try_out));
  Datum result = Datum::List(std::move(items));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(result, context));
  return result;
}

absl::StatusOr<Datum> EvaluateQuantifier(const Expr& expr, Datum* row, EvalContext& context) {
  std::optional<Datum> list;
  if (expr.planned) {
    if (!row[expr.result_slot].is_null()) list = row[expr.result_slot];
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(list, ListOfExpr(*expr.args[0], row, context));
  }
  if (!list.has_value()) return Datum();
  size_t trues = 0;
  size_t unknowns = 0;
  const auto step = [&]() -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const Ternary one,
                             expr.planned ? TruthOfValue(row[expr.slot])
                                          : EvaluatePredicate(*expr.args[1], row, context));
    if (one == Ternary::kTrue) ++trues;
    if (one == Ternary::kUnknown) ++unknowns;
    return absl::OkStatus();
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachItem(list->list(), row[expr.slot], context, step, step));
  return Quantify(expr.name, trues, list->list().size() - trues - unknowns, unknowns);
}

absl::StatusOr<Datum> EvaluateReduce(const Expr& expr, Datum* row, EvalContext& context) {
  if (expr.planned) return row[expr.result_slot];
  GRAPHDB_ASSIGN_OR_RETURN(Datum initial, Evaluate(*expr.args[0], row, context));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> list,
                           ListOfExpr(*expr.args[1], row, context));
  if (!list.has_value()) return Datum();
  ReduceAccumulator accumulator(expr, std::move(initial), row, context);
  const auto step = [&] { return accumulator.Step(); };
  const auto try_out = [&] {
    row[expr.slot2] = Datum();  // so that nothing is copied
    return Evaluate(*expr.args[2], row, context).status();
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachItem(list->list(), row[expr.slot], context, step, try_out));
  return accumulator.Finish();
}

}  // namespace graphdb::cypher
