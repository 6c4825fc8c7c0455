#include "core/cypher/expression/accumulator.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate_internal.h"
#include "core/cypher/expression/value_size.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// It is faster to copy a smaller accumulator.
constexpr size_t kGrowsInPlaceBytesMin = 512;

bool SetsMapKey(const Expr& expr) {
  return expr.kind == ExprKind::kFunction &&
         (expr.function->name == "apoc.map.setKey" || expr.function->name == "apoc.map.setEntry");
}

bool IsDoublePipe(const Expr& expr) {
  return expr.kind == ExprKind::kFunction && expr.function->name == "graphdb.concatenate";
}

bool MergesMaps(const Expr& expr) {
  return expr.kind == ExprKind::kFunction && expr.function->name == "apoc.map.merge";
}

// The expression that gives the value after any CASE has been decided. Null stands for null.
absl::StatusOr<const Expr*> DecideCases(const Expr& expr, Datum* row, EvalContext& context) {
  const Expr* chosen = &expr;
  while (chosen != nullptr && IsCase(*chosen)) {
    GRAPHDB_ASSIGN_OR_RETURN(chosen, ChooseBranch(*chosen, row, context));
  }
  return chosen;
}

// left + right. What exceeds a limit is left to Arithmetic, which reports it.
absl::StatusOr<Datum> AddInPlace(Datum left, const Datum& right, EvalContext& context) {
  if (!left.IsSoleHolder() || right.is_null()) return Arithmetic(Op::kAdd, left, right, context);
  if (left.is_list()) {
    const auto more =
        right.is_list() ? absl::MakeConstSpan(right.list()) : absl::MakeConstSpan(&right, 1);
    if (left.list().size() + more.size() <= context.limits->list_items_max) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context, more.size()));
      GRAPHDB_RETURN_IF_ERROR(Reserve(context, more.size() * sizeof(Datum)));
      for (const Datum& item : more) left.AppendItem(item);
      GRAPHDB_RETURN_IF_ERROR(CheckValue(left, context));
      return left;
    }
  } else if (left.is_string() && !right.is_list()) {
    // Arithmetic decides what can be joined to a string, and how it is written.
    const absl::StatusOr<Datum> more =
        right.is_string() ? right : Arithmetic(Op::kAdd, Datum::String(""), right, context);
    GRAPHDB_RETURN_IF_ERROR(more.status());
    if (left.string().size() + more->string().size() <= context.limits->string_bytes_max) {
      GRAPHDB_RETURN_IF_ERROR(CountCopy(context, *more));
      GRAPHDB_RETURN_IF_ERROR(Reserve(context, more->string().size()));
      left.AppendToString(more->string());
      return left;
    }
  }
  return Arithmetic(Op::kAdd, left, right, context);
}

// A value, or an operation whose operands have been evaluated.
struct Deferred {
  const Expr* operation = nullptr;
  std::vector<Deferred> operands;
  Datum value;
};

// NOLINTBEGIN(misc-no-recursion): the depth of an expression is limited.
absl::Status Defer(const Expr& whole, Datum* row, EvalContext& context, Deferred& out) {
  GRAPHDB_ASSIGN_OR_RETURN(const Expr* const expr, DecideCases(whole, row, context));
  if (expr == nullptr) return absl::OkStatus();
  const bool is_literal = expr->kind == ExprKind::kList || expr->kind == ExprKind::kMap;
  if (!is_literal && !IsSum(*expr) && !IsDoublePipe(*expr) && !SetsMapKey(*expr) &&
      !MergesMaps(*expr)) {
    GRAPHDB_ASSIGN_OR_RETURN(out.value, Evaluate(*expr, row, context));
    return absl::OkStatus();
  }
  out.operation = expr;
  out.operands.resize(expr->args.size());
  for (size_t i = 0; i < expr->args.size(); ++i) {
    GRAPHDB_RETURN_IF_ERROR(Defer(*expr->args[i], row, context, out.operands[i]));
  }
  return CountWork(context, 1);
}

absl::StatusOr<Datum> CombineDeferred(Deferred& deferred, EvalContext& context);

absl::StatusOr<Datum> CombineSum(Deferred& sum, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum value, CombineDeferred(sum.operands[0], context));
  for (size_t i = 1; i < sum.operands.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum right, CombineDeferred(sum.operands[i], context));
    GRAPHDB_ASSIGN_OR_RETURN(value, AddInPlace(std::move(value), right, context));
  }
  return value;
}

absl::StatusOr<Datum> CombineDoublePipe(Deferred& call, EvalContext& context) {
  Datum args[2];
  GRAPHDB_ASSIGN_OR_RETURN(args[0], CombineDeferred(call.operands[0], context));
  GRAPHDB_ASSIGN_OR_RETURN(args[1], CombineDeferred(call.operands[1], context));
  if (args[0].is_null() || args[1].is_null()) return Datum();
  if (args[0].kind() == args[1].kind() && (args[0].is_list() || args[0].is_string())) {
    return AddInPlace(std::move(args[0]), args[1], context);
  }
  return CallAndCount(*call.operation->function, args, 2, context);
}

absl::StatusOr<Datum> CombineLiteral(Deferred& literal, EvalContext& context) {
  const bool is_list = literal.operation->kind == ExprKind::kList;
  Datum whole = is_list ? Datum::List({}) : Datum::Map({});
  size_t bytes = 0;
  for (size_t i = 0; i < literal.operands.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum part, CombineDeferred(literal.operands[i], context));
    if (is_list) {
      GRAPHDB_RETURN_IF_ERROR(CountItem(part, context, &bytes));
      whole.AppendItem(std::move(part));
    } else {
      GRAPHDB_RETURN_IF_ERROR(CountEntry(part, context, &bytes));
      whole.SetEntry(literal.operation->names[i], std::move(part));
    }
  }
  GRAPHDB_RETURN_IF_ERROR(CheckValue(whole, context));
  return whole;
}

absl::Status SetInPlace(Datum& map, const std::string& key, Datum value, EvalContext& context) {
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + key.size() / sizeof(Datum)));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, kMapEntryBytes + key.size()));
  map.SetEntry(key, std::move(value));
  return CheckValue(map, context);
}

absl::StatusOr<Datum> CombineMapUpdate(Deferred& call, EvalContext& context) {
  DatumList args(call.operands.size());
  GRAPHDB_ASSIGN_OR_RETURN(args[0], CombineDeferred(call.operands[0], context));
  GRAPHDB_ASSIGN_OR_RETURN(args[1], CombineDeferred(call.operands[1], context));
  const bool in_place = args[0].is_map() && args[0].IsSoleHolder();
  if (in_place && MergesMaps(*call.operation) && args[1].is_map()) {
    for (const auto& [key, value] : args[1].map()) {
      GRAPHDB_RETURN_IF_ERROR(SetInPlace(args[0], key, value, context));
    }
    return std::move(args[0]);
  }
  if (in_place && SetsMapKey(*call.operation) && args[1].is_string()) {
    // The old value of the key may be what grows.
    args[0].SetEntry(args[1].string(), Datum());
    GRAPHDB_ASSIGN_OR_RETURN(Datum value, CombineDeferred(call.operands[2], context));
    GRAPHDB_RETURN_IF_ERROR(SetInPlace(args[0], args[1].string(), std::move(value), context));
    return std::move(args[0]);
  }
  for (size_t i = 2; i < args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(args[i], CombineDeferred(call.operands[i], context));
  }
  return CallAndCount(*call.operation->function, args.data(), args.size(), context);
}

absl::StatusOr<Datum> CombineDeferred(Deferred& deferred, EvalContext& context) {
  if (deferred.operation == nullptr) return std::exchange(deferred.value, Datum());
  const ExprKind kind = deferred.operation->kind;
  absl::StatusOr<Datum> value = kind == ExprKind::kArithmetic ? CombineSum(deferred, context)
                                : IsDoublePipe(*deferred.operation)
                                    ? CombineDoublePipe(deferred, context)
                                : kind == ExprKind::kFunction ? CombineMapUpdate(deferred, context)
                                                              : CombineLiteral(deferred, context);
  if (value.ok()) return value;
  return WithOffset(value.status(), deferred.operation->begin);
}

bool ReadsSlot(const ExprPtr& expr, int slot) {
  return expr != nullptr &&
         (expr->slot == slot || std::ranges::any_of(expr->args, [slot](const ExprPtr& arg) {
            return ReadsSlot(arg, slot);
          }));
}

// Whether every branch is the accumulator or a sum that ends with it, and nothing else reads it.
bool OnlyPrepends(const Expr& expr, int slot) {
  if (IsVariableAt(expr, slot)) return true;
  const bool is_sum = IsSum(expr) && IsVariableAt(*expr.args.back(), slot);
  if (!is_sum && !(IsCase(expr) && expr.has_else)) return false;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    const bool is_branch = is_sum ? i + 1 == expr.args.size() : IsBranch(expr, i);
    if (is_branch ? !OnlyPrepends(*expr.args[i], slot) : ReadsSlot(expr.args[i], slot))
      return false;
  }
  return true;
}
// NOLINTEND(misc-no-recursion)

}  // namespace

ReduceAccumulator::ReduceAccumulator(const Expr& reduce, Datum initial, Datum* row,
                                     EvalContext& context)
    : body_(*reduce.args[2]),
      slot_(reduce.slot2),
      row_(row),
      context_(context),
      building_before_(context.building),
      value_(row[reduce.slot2]) {
  value_ = std::move(initial);
}

absl::Status ReduceAccumulator::Step() {
  const bool is_small = value_.address() == nullptr || value_.MemoryBytes() < kGrowsInPlaceBytesMin;
  if (is_small && !window_.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(value_, Evaluate(body_, row_, context_));
  } else if (const absl::Status status = StepWithoutCopy(); !status.ok()) {
    return WithOffset(status, body_.begin);
  }
  if (context_.building > building_before_) {
    const size_t aside = window_.has_value() ? window_->bytes() : front_bytes_;
    context_.building =
        std::min(context_.building, building_before_ + value_.MemoryBytes() + aside);
  }
  return absl::OkStatus();
}

absl::Status ReduceAccumulator::StepWithoutCopy() {
  if (!shape_.has_value()) {
    shape_ = OnlyPrepends(body_, slot_)        ? Shape::kPrepends
             : ListWindow::Suits(body_, slot_) ? Shape::kCuts
                                               : Shape::kOther;
  }
  if (shape_ == Shape::kPrepends) return Prepend();
  if (shape_ == Shape::kOther || !(window_.has_value() || value_.is_list())) return Grow();
  if (!window_.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(window_.emplace(slot_, row_, context_).Add(value_, /*in_front=*/false));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool is_list, window_->Step(body_));
  if (!is_list) window_.reset();
  return absl::OkStatus();
}

absl::StatusOr<Datum> ReduceAccumulator::Finish() {
  if (window_.has_value()) return window_->Finish();
  const absl::Status joined = JoinFront();
  if (!joined.ok()) return WithOffset(joined, body_.begin);
  return std::move(value_);
}

absl::Status ReduceAccumulator::Grow() {
  Deferred next;
  GRAPHDB_RETURN_IF_ERROR(Defer(body_, row_, context_, next));
  value_ = Datum();
  GRAPHDB_ASSIGN_OR_RETURN(value_, CombineDeferred(next, context_));
  return absl::OkStatus();
}

absl::Status ReduceAccumulator::Prepend() {
  GRAPHDB_ASSIGN_OR_RETURN(const Expr* const sum, DecideCases(body_, row_, context_));
  if (IsVariableAt(*sum, slot_)) return CountWork(context_, 1);
  GRAPHDB_ASSIGN_OR_RETURN(Datum piece, Evaluate(*sum->args[0], row_, context_));
  for (size_t i = 1; i + 1 < sum->args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum right, Evaluate(*sum->args[i], row_, context_));
    GRAPHDB_ASSIGN_OR_RETURN(piece, Arithmetic(Op::kAdd, piece, right, context_));
  }
  if (value_.is_string() && !piece.is_string() && !piece.is_list() && !piece.is_null()) {
    GRAPHDB_ASSIGN_OR_RETURN(piece, Arithmetic(Op::kAdd, piece, Datum::String(""), context_));
  }
  const bool keeps_kind =
      value_.is_list() ? !piece.is_null() : value_.is_string() && piece.is_string();
  if (!keeps_kind) {
    GRAPHDB_RETURN_IF_ERROR(JoinFront());
    GRAPHDB_ASSIGN_OR_RETURN(value_, Arithmetic(Op::kAdd, piece, value_, context_));
    return absl::OkStatus();
  }
  GRAPHDB_RETURN_IF_ERROR(Reserve(context_, sizeof(Datum)));
  front_bytes_ += sizeof(Datum) + piece.MemoryBytes();
  front_.push_back(std::move(piece));
  return front_bytes_ < value_.MemoryBytes() ? absl::OkStatus() : JoinFront();
}

absl::Status ReduceAccumulator::JoinFront() {
  if (front_.empty()) return absl::OkStatus();
  Datum joined = value_.is_list() ? Datum::List({}) : Datum::String("");
  for (; !front_.empty(); front_.pop_back()) {
    GRAPHDB_ASSIGN_OR_RETURN(joined, AddInPlace(std::move(joined), front_.back(), context_));
  }
  front_bytes_ = 0;
  GRAPHDB_ASSIGN_OR_RETURN(value_, AddInPlace(std::move(joined), value_, context_));
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
