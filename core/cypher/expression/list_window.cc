#include "core/cypher/expression/list_window.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate_internal.h"
#include "core/cypher/expression/value_size.h"

// NOLINTBEGIN(misc-no-recursion): the depth of an expression is limited.
namespace graphdb::cypher {
namespace {

constexpr int64_t kWindowEndItems = 4;  // that a step can read at each end

bool CallsFunction(const Expr& expr, absl::string_view name) {
  return expr.kind == ExprKind::kFunction && expr.function->name == name;
}

bool CallsOnSlot(const Expr& expr, absl::string_view name, int slot) {
  return CallsFunction(expr, name) && IsVariableAt(*expr.args[0], slot);
}

std::optional<int64_t> SmallConstantOf(const Expr& expr) {
  const bool negated = expr.kind == ExprKind::kNegate;
  const Expr& number = negated ? *expr.args[0] : expr;
  if (number.kind != ExprKind::kLiteral || !number.literal.is_integer()) return std::nullopt;
  const int64_t value = number.literal.integer();
  if (value <= -kWindowEndItems || value >= kWindowEndItems) return std::nullopt;
  return negated ? -value : value;
}

// The k of size(accumulator) - k.
std::optional<int64_t> DistanceFromEnd(const Expr& expr, int slot) {
  if (CallsOnSlot(expr, "size", slot)) return 0;
  const bool subtracts =
      expr.kind == ExprKind::kArithmetic && expr.ops.size() == 1 && expr.ops[0] == Op::kSubtract;
  if (!subtracts || !CallsOnSlot(*expr.args[0], "size", slot)) return std::nullopt;
  return SmallConstantOf(*expr.args[1]);
}

// Whether its value stays the same if a long accumulator loses the items between its ends.
bool ReadsOnlyEnds(const Expr* expr, int slot) {
  if (expr == nullptr) return true;
  for (const absl::string_view name : {"head", "last", "isEmpty"}) {
    if (CallsOnSlot(*expr, name, slot)) return true;
  }
  const auto& args = expr->args;
  if (expr->kind == ExprKind::kIndex && IsVariableAt(*args[0], slot)) {
    return SmallConstantOf(*args[1]).has_value() || DistanceFromEnd(*args[1], slot).has_value();
  }
  if (expr->kind == ExprKind::kComparison && args.size() == 2 &&
      CallsOnSlot(*args[0], "size", slot)) {
    return SmallConstantOf(*args[1]).has_value();
  }
  return expr->slot != slot && std::ranges::all_of(args, [slot](const ExprPtr& arg) {
           return ReadsOnlyEnds(arg.get(), slot);
         });
}

// The operand of a sum to which the others are added.
size_t WindowOperandOf(const Expr& sum, int slot) {
  size_t at = 0;
  while (at + 1 < sum.args.size() && ReadsOnlyEnds(sum.args[at].get(), slot)) ++at;
  return at;
}

// Whether ListWindow::Apply can evaluate it. Sets `cuts` if it has a slice or tail() to apply.
bool IsWindowStep(const Expr& expr, int slot, bool* cuts) {
  if (IsVariableAt(expr, slot)) return true;
  if (expr.kind == ExprKind::kList) return ReadsOnlyEnds(&expr, slot);
  const bool is_cut = expr.kind == ExprKind::kSlice || CallsFunction(expr, "tail");
  if (!is_cut && !IsSum(expr) && !IsCase(expr)) return false;
  *cuts = *cuts || is_cut;
  const size_t operand = IsSum(expr) ? WindowOperandOf(expr, slot) : 0;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    const ExprPtr& arg = expr.args[i];
    if (IsCase(expr) ? IsBranch(expr, i) : i == operand) {
      if (!IsWindowStep(*arg, slot, cuts)) return false;
    } else if (!ReadsOnlyEnds(arg.get(), slot) &&
               !(is_cut && DistanceFromEnd(*arg, slot).has_value())) {
      return false;
    }
  }
  return true;
}

}  // namespace

bool ListWindow::Suits(const Expr& body, int slot) {
  bool cuts = false;
  return IsWindowStep(body, slot, &cuts) && cuts;
}

absl::Status ListWindow::Add(const Datum& value, bool in_front) {
  const auto more =
      value.is_list() ? absl::MakeConstSpan(value.list()) : absl::MakeConstSpan(&value, 1);
  if (items_.size() + more.size() > context_.limits->list_items_max) return TooLongAList();
  GRAPHDB_RETURN_IF_ERROR(CountWork(context_, more.size()));
  for (const Datum& item : more) GRAPHDB_RETURN_IF_ERROR(CountItem(item, context_, &bytes_));
  items_.insert(in_front ? items_.begin() : items_.end(), more.begin(), more.end());
  return absl::OkStatus();
}

absl::StatusOr<bool> ListWindow::Step(const Expr& body) {
  size_before_ = std::ssize(items_);
  const int64_t first = std::min(size_before_, kWindowEndItems);
  const int64_t last = std::min(size_before_ - first, kWindowEndItems);
  DatumList ends(items_.begin(), items_.begin() + first);
  ends.insert(ends.end(), items_.end() - last, items_.end());
  LocalVariable accumulator(row_[slot_]);
  accumulator.Set(Datum::List(std::move(ends)));
  return Apply(body);
}

absl::StatusOr<Datum> ListWindow::Finish() {
  GRAPHDB_RETURN_IF_ERROR(CountWork(context_, items_.size()));
  Datum list = Datum::List(
      DatumList(std::make_move_iterator(items_.begin()), std::make_move_iterator(items_.end())));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(list, context_));
  return list;
}

absl::StatusOr<bool> ListWindow::Apply(const Expr& expr) {
  GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1));
  if (IsVariableAt(expr, slot_)) return true;
  if (IsSum(expr)) return ApplySum(expr);
  if (expr.kind == ExprKind::kSlice) return ApplySlice(expr);
  if (IsCase(expr)) {
    GRAPHDB_ASSIGN_OR_RETURN(const Expr* const branch, ChooseBranch(expr, row_, context_));
    return branch == nullptr ? absl::StatusOr<bool>(false) : Apply(*branch);
  }
  if (expr.kind == ExprKind::kList) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum list, Evaluate(expr, row_, context_));
    GRAPHDB_RETURN_IF_ERROR(Keep(0, 0));
    GRAPHDB_RETURN_IF_ERROR(Add(list, /*in_front=*/false));
    return true;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool is_list, Apply(*expr.args[0]));  // of tail()
  GRAPHDB_RETURN_IF_ERROR(Keep(1, std::ssize(items_)));
  return is_list;
}

absl::StatusOr<bool> ListWindow::ApplySum(const Expr& sum) {
  const size_t operand = WindowOperandOf(sum, slot_);
  Datum front = Datum::List({});
  if (operand > 0) {
    GRAPHDB_ASSIGN_OR_RETURN(front, Evaluate(*sum.args[0], row_, context_));
  }
  for (size_t i = 1; i < operand; ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum right, Evaluate(*sum.args[i], row_, context_));
    GRAPHDB_ASSIGN_OR_RETURN(front, Arithmetic(Op::kAdd, front, right, context_));
  }
  GRAPHDB_ASSIGN_OR_RETURN(bool is_list, Apply(*sum.args[operand]));
  is_list = is_list && !front.is_null();
  if (is_list) GRAPHDB_RETURN_IF_ERROR(Add(front, /*in_front=*/true));
  for (size_t i = operand + 1; i < sum.args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum back, Evaluate(*sum.args[i], row_, context_));
    is_list = is_list && !back.is_null();
    if (is_list) GRAPHDB_RETURN_IF_ERROR(Add(back, /*in_front=*/false));
  }
  return is_list;
}

absl::StatusOr<bool> ListWindow::ApplySlice(const Expr& slice) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool is_list, Apply(*slice.args[0]));
  if (!is_list) return false;
  int64_t bounds[2] = {0, std::ssize(items_)};
  for (size_t i = 0; i < 2; ++i) {
    const Expr* const given = slice.args[i + 1].get();
    if (given == nullptr) continue;
    Datum bound;
    if (const std::optional<int64_t> distance = DistanceFromEnd(*given, slot_)) {
      bound = Datum::Integer(size_before_ - *distance);
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(bound, Evaluate(*given, row_, context_));
    }
    if (bound.is_null()) return false;
    GRAPHDB_ASSIGN_OR_RETURN(bounds[i], PlaceOfBound(bound, std::ssize(items_)));
  }
  GRAPHDB_RETURN_IF_ERROR(Keep(bounds[0], bounds[1]));
  return true;
}

absl::Status ListWindow::Keep(int64_t begin, int64_t end) {
  const auto kept = static_cast<size_t>(std::max<int64_t>(end - begin, 0));
  GRAPHDB_RETURN_IF_ERROR(CountWork(context_, items_.size() - kept));
  while (items_.size() > kept) {
    const bool at_back = std::ssize(items_) > end;
    const Datum& item = at_back ? items_.back() : items_.front();
    // The record of an element may have grown since it was added.
    bytes_ -= std::min(bytes_, sizeof(Datum) + item.MemoryBytes());
    at_back ? items_.pop_back() : items_.pop_front();
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
