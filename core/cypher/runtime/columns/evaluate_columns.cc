#include "core/cypher/runtime/columns/evaluate_columns.h"

#include <algorithm>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/remembered.h"
#include "core/cypher/runtime/columns/kernels.h"
#include "core/cypher/runtime/columns/list_sets.h"

namespace graphdb::cypher {
namespace {

// The intermediate columns of one expression are not accounted for, so they are kept small.
constexpr Threshold kIntermediatesMax{"column-intermediates", 256};
constexpr Threshold kCallResultBytesMax{"column-call-bytes", 512};

// The slot that holds the whole value of the expression, if there is one.
int SlotOf(const Expr& expr) {
  if (expr.planned) return expr.kind == ExprKind::kQuantifier ? kNoSlot : expr.result_slot;
  const bool in_slot = expr.kind == ExprKind::kVariable || expr.kind == ExprKind::kSlot ||
                       expr.pattern != nullptr || expr.subquery != nullptr;
  return in_slot ? expr.slot : kNoSlot;
}

void AppendSlots(const Expr& expr, std::vector<int>* slots) {
  const int own = expr.planned ? expr.result_slot : SlotOf(expr);
  if (own != kNoSlot) return slots->push_back(own);
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) AppendSlots(*arg, slots);
  }
}

// Whether it has the same value on all rows and needs no slot for a variable of its own.
bool IsSameOnAllRows(const Expr& expr) {
  if (expr.kind == ExprKind::kOuter) return true;
  if (expr.slot != kNoSlot || expr.kind == ExprKind::kCountStar) return false;
  if (expr.kind == ExprKind::kFunction && expr.function->random) return false;
  return std::all_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg == nullptr || IsSameOnAllRows(*arg); });
}

// Applies the kernels to an expression from its leaves up. A null column means that one declined.
class KernelEvaluator {
 public:
  KernelEvaluator(ExecutionContext& context, const Columns& rows)
      : context_(context), input_(rows), rows_(rows.rows) {}

  std::optional<Column> Run(const Expr& expr) {
    const Column* const values = Compute(expr);
    if (values == nullptr) return std::nullopt;
    if (!made_.empty() && values == &made_.back()) return std::move(made_.back());
    return *values;
  }

 private:
  const Column* Keep(kernels::Result result) {
    if (!result.has_value() || made_.size() == kIntermediatesMax()) return nullptr;
    return &made_.emplace_back(*std::move(result));
  }

  absl::StatusOr<Datum> Constant(const Expr& expr) {
    return context_.Postponable([&] { return Evaluate(expr, nullptr, context_.eval()); });
  }

  const Column* Compute(const Expr& expr) {
    if (SlotOf(expr) != kNoSlot) return &input_[SlotOf(expr)];
    if (IsSameOnAllRows(expr)) {
      const absl::StatusOr<Datum> value = Constant(expr);
      if (!value.ok()) return nullptr;
      const bool stays = expr.kind == ExprKind::kLiteral || expr.kind == ExprKind::kParameter;
      if (!stays && value->MemoryBytes() > image::kValueBytesMax) return nullptr;
      return Keep(kernels::Repeat(*value, stays, rows_, context_.image()));
    }
    if (expr.kind == ExprKind::kIn) return In(expr);
    const std::optional<size_t> operands = OperandsOf(expr);
    if (!operands.has_value()) return nullptr;
    std::vector<const Column*> args;
    while (args.size() < *operands) {
      if (args.emplace_back(Compute(*expr.args[args.size()])) == nullptr) return nullptr;
    }
    return Apply(expr, args);
  }

  static std::optional<size_t> OperandsOf(const Expr& expr) {
    switch (expr.kind) {
      case ExprKind::kHasLabels:
        return 1;
      case ExprKind::kAnd:
      case ExprKind::kOr:
      case ExprKind::kXor:
      case ExprKind::kNot:
      case ExprKind::kComparison:
      case ExprKind::kArithmetic:
      case ExprKind::kStartsWith:
      case ExprKind::kEndsWith:
      case ExprKind::kContains:
      case ExprKind::kIsNull:
      case ExprKind::kIsNotNull:
      case ExprKind::kProperty:
      case ExprKind::kCase:
      case ExprKind::kFunction:
        return expr.args.size();
      default:
        return std::nullopt;
    }
  }

  const Column& Visit(const Column& elements) {
    Visits* const visits = context_.visits();
    if (visits == nullptr || elements.type != Column::Type::kNode) return elements;
    for (size_t row = 0; row < rows_ && !GRAPHDB_MUTANT("rule-R3.visits-columns"); ++row) {
      if (!elements.IsNull(row)) visits->AddNode(elements.image->nodes.IdOf(elements.Number(row)));
    }
    return elements;
  }

  const Column* Apply(const Expr& expr, const std::vector<const Column*>& args) {
    switch (expr.kind) {
      case ExprKind::kHasLabels:
        return Keep(kernels::HasLabels(expr, Visit(*args[0]), rows_));
      case ExprKind::kProperty:
        return Keep(kernels::Property(Visit(*args[0]), expr.name, rows_));
      case ExprKind::kNot:
        return Keep(kernels::Not(*args[0], rows_));
      case ExprKind::kIsNull:
      case ExprKind::kIsNotNull:
        return Keep(kernels::IsNull(*args[0], expr.kind == ExprKind::kIsNotNull, rows_));
      case ExprKind::kStartsWith:
      case ExprKind::kEndsWith:
      case ExprKind::kContains:
        return Keep(kernels::MatchText(expr.kind, *args[0], *args[1], rows_));
      case ExprKind::kComparison:
        return Comparisons(expr, args);
      case ExprKind::kCase:
        return Case(expr, args);
      case ExprKind::kFunction:
        return Function(*expr.function, args);
      default:
        return Fold(expr, args);
    }
  }

  const Column* Fold(const Expr& expr, const std::vector<const Column*>& args) {
    const Column* value = args[0];
    for (size_t i = 1; i < args.size() && value != nullptr; ++i) {
      value = Keep(expr.kind == ExprKind::kArithmetic
                       ? kernels::Arithmetic(expr.ops[i - 1], *value, *args[i], rows_)
                       : kernels::Connect(expr.kind, *value, *args[i], rows_));
    }
    return value;
  }

  const Column* Comparisons(const Expr& expr, const std::vector<const Column*>& args) {
    const Column* all = nullptr;
    for (size_t i = 0; i < expr.ops.size(); ++i) {
      const Column* const one = Keep(kernels::Compare(expr.ops[i], *args[i], *args[i + 1], rows_));
      if (one == nullptr) return nullptr;
      all = i == 0 ? one : Keep(kernels::Connect(ExprKind::kAnd, *all, *one, rows_));
      if (all == nullptr) return nullptr;
    }
    return all;
  }

  const Column* In(const Expr& expr) {
    const Column* const items = Compute(*expr.args[0]);
    if (items == nullptr) return nullptr;
    if (IsSameOnAllRows(*expr.args[1])) {
      const absl::StatusOr<Datum> list = context_.Postponable(
          [&] { return EvaluateRemembered(*expr.args[1], nullptr, context_.eval()); });
      return list.ok() ? Keep(context_.list_sets().In(*items, *list, rows_)) : nullptr;
    }
    const Column* const lists = Compute(*expr.args[1]);
    return lists != nullptr ? Keep(context_.list_sets().In(*items, *lists, rows_)) : nullptr;
  }

  const Column* Case(const Expr& expr, const std::vector<const Column*>& args) {
    std::vector<const Column*> conditions;
    std::vector<const Column*> values;
    for (size_t i = expr.has_subject ? 1 : 0; i + 1 < args.size(); i += 2) {
      conditions.push_back(expr.has_subject
                               ? Keep(kernels::Compare(Op::kEqual, *args[0], *args[i], rows_))
                               : args[i]);
      if (conditions.back() == nullptr) return nullptr;
      values.push_back(args[i + 1]);
    }
    const Column null;
    values.push_back(expr.has_else ? args.back() : &null);
    return Keep(kernels::Choose(conditions, values, rows_));
  }

  const Column* Function(const FunctionSpec& function, const std::vector<const Column*>& args) {
    if (function.random || args.empty()) return nullptr;
    if (function.first_value) {
      std::vector<const Column*> known;
      for (size_t i = 0; i + 1 < args.size(); ++i) {
        if (known.emplace_back(Keep(kernels::IsNull(*args[i], true, rows_))) == nullptr) {
          return nullptr;
        }
      }
      return Keep(kernels::Choose(known, args, rows_));
    }
    if (args[0]->type == Column::Type::kNode || args[0]->type == Column::Type::kRelationship) {
      return Keep(kernels::OfElement(function.name, *args[0], rows_));
    }
    return Keep(context_.Postponable([&] { return CallForEachRow(function, args); }));
  }

  kernels::Result CallForEachRow(const FunctionSpec& function,
                                 const std::vector<const Column*>& args) {
    Column out = Column::Of(Column::Type::kDatum, rows_);
    DatumList values(args.size());
    for (size_t row = 0; row < rows_; ++row) {
      bool has_null = false;
      for (size_t i = 0; i < args.size(); ++i) {
        values[i] = args[i]->At(row);
        has_null = has_null || values[i].is_null();
        if (values[i].is_string() && !CountCopy(context_.eval(), values[i]).ok()) return {};
      }
      if (has_null && !function.takes_null) continue;
      absl::StatusOr<Datum> result =
          CallFunction(function, context_.eval(), values.data(), values.size());
      if (!result.ok() || result->MemoryBytes() > kCallResultBytesMax()) return {};
      out.datums[row] = *std::move(result);
    }
    out.Pack(context_.image());
    return out;
  }

  ExecutionContext& context_;
  const Columns& input_;
  const size_t rows_;
  std::list<Column> made_;
};

std::optional<Column> ByKernels(ExecutionContext& context, const Expr& expr, const Columns& rows) {
  if (context.image() == nullptr) return std::nullopt;
  const uint64_t work = context.eval().work;
  std::optional<Column> values = KernelEvaluator(context, rows).Run(expr);
  if (values.has_value()) return values;
  GRAPHDB_COVER("query.kernels_declined");
  context.eval().work = work;
  return std::nullopt;
}

// One row at a time, with the slots that an expression reads.
class RowWindow {
 public:
  RowWindow(const Expr& expr, const Columns& rows) : rows_(rows), row_(rows.slots.size()) {
    AppendSlots(expr, &slots_);
    std::sort(slots_.begin(), slots_.end());
    slots_.erase(std::unique(slots_.begin(), slots_.end()), slots_.end());
    // A record that waits for a fetch must be the same one when its row is evaluated again.
    for (size_t i = 0; i < slots_.size(); ++i) {
      if (rows[slots_[i]].type != Column::Type::kNode) continue;
      nodes_.resize(slots_.size());
      nodes_[i] = rows[slots_[i]];
      nodes_[i].ToDatums(rows.rows);
    }
  }

  Datum* At(size_t row) {
    for (size_t i = 0; i < slots_.size(); ++i) {
      const Column& column = rows_[slots_[i]];
      row_[static_cast<size_t>(slots_[i])] =
          (column.type == Column::Type::kNode ? nodes_[i] : column).At(row);
    }
    return row_.data();
  }

 private:
  const Columns& rows_;
  std::vector<int> slots_;
  std::vector<Column> nodes_;
  DatumList row_;
};

}  // namespace

Task<absl::Status> EvaluateColumn(ExecutionContext& context, const Expr& expr, const Columns& rows,
                                  MemoryCharge& charge, Column* values) {
  std::optional<Column> computed =
      SlotOf(expr) != kNoSlot ? rows[SlotOf(expr)] : ByKernels(context, expr, rows);
  if (computed.has_value()) {
    *values = *std::move(computed);
    co_return values->datums.empty() ? absl::OkStatus() : charge.Add(values->ValueBytes());
  }
  *values = Column::Of(Column::Type::kDatum, rows.rows);
  RowWindow window(expr, rows);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context, rows.rows, [&](size_t i) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(values->datums[i], Evaluate(expr, window.At(i), context.eval()));
    // A value that many rows share, such as a parameter, takes its memory once.
    if (i > 0 && values->datums[i].SharesWith(values->datums[i - 1])) return absl::OkStatus();
    const size_t bytes = values->datums[i].MemoryBytes();
    return bytes == 0 ? absl::OkStatus() : charge.Add(bytes);
  }));
  if (context.image() != nullptr) values->Pack(context.image());
  co_return absl::OkStatus();
}

Task<absl::Status> ComputedColumns::Compute(const std::vector<const Expr*>& exprs,
                                            const Columns& rows) {
  made_.resize(exprs.size());
  for (size_t i = 0; i < exprs.size(); ++i) {
    const int slot = SlotOf(*exprs[i]);
    columns_.push_back(slot != kNoSlot ? &rows[slot] : &made_[i]);
    if (slot != kNoSlot) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await EvaluateColumn(context_, *exprs[i], rows, charge_, &made_[i]));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SelectRows(ExecutionContext& context, const Expr& predicate, const Columns& rows,
                              Picks* passed) {
  std::optional<Column> truths = ByKernels(context, predicate, rows);
  if (!truths.has_value() || truths->type > Column::Type::kBoolean) {
    truths = Column::Of(Column::Type::kBoolean, rows.rows);
    RowWindow window(predicate, rows);
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await ForEachRow(context, rows.rows, [&](size_t i) -> absl::Status {
          GRAPHDB_ASSIGN_OR_RETURN(const Ternary truth,
                                   EvaluatePredicate(predicate, window.At(i), context.eval()));
          truths->words[i] = truth == Ternary::kTrue;
          return absl::OkStatus();
        }));
  }
  std::vector<uint64_t>& words = truths->words;
  for (size_t row = 0; row < truths->nulls.size(); ++row) {
    words[row] = truths->nulls[row] != 0 ? 0 : words[row];
  }
  passed->resize(words.size());
  uint32_t* const out = passed->data();
  size_t count = 0;
  for (uint32_t row = 0; row < words.size(); ++row) {
    out[count] = row;
    count += words[row];
  }
  passed->resize(count);
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
