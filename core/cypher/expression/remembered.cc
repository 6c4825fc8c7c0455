#include "core/cypher/expression/remembered.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/lookup_map.h"
#include "core/cypher/expression/evaluate.h"

namespace graphdb::cypher {
namespace {

constexpr uint64_t kRememberedWorkMin = 64;

bool IsInput(const Expr& expr) {
  switch (expr.kind) {
    case ExprKind::kParameter:
    case ExprKind::kVariable:
    case ExprKind::kSlot:
    case ExprKind::kOuter:
    case ExprKind::kPatternPredicate:
    case ExprKind::kPatternComprehension:
    case ExprKind::kSubquery:
      return true;
    default:
      return expr.planned;
  }
}

const Datum& ValueOfInput(const Expr& input, const Datum* row, const EvalContext& context) {
  if (input.kind == ExprKind::kParameter) return context.parameters->at(input.name);
  if (input.kind == ExprKind::kOuter) return context.outer_rows.at(input.slot2)[input.slot];
  return row[input.planned ? input.result_slot : input.slot];
}

// Adds the parts that read a value from outside. Returns false if they do not determine the result.
// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
bool CollectInputs(const Expr& expr, std::vector<int>& own_slots,
                   std::vector<const Expr*>& inputs) {
  if (IsInput(expr)) {
    const bool is_own = expr.kind == ExprKind::kVariable &&
                        std::ranges::find(own_slots, expr.slot) != own_slots.end();
    if (!is_own) inputs.push_back(&expr);
    return true;
  }
  if (expr.kind == ExprKind::kCaseSubject) return false;
  if (expr.kind == ExprKind::kFunction && expr.function->random) return false;
  const size_t outer = own_slots.size();
  own_slots.insert(own_slots.end(), {expr.slot, expr.slot2});
  const bool determined = std::ranges::all_of(expr.args, [&](const ExprPtr& arg) {
    return arg == nullptr || CollectInputs(*arg, own_slots, inputs);
  });
  own_slots.resize(outer);
  return determined;
}

// Recognizes a value in constant time, without holding it. It may miss an equal one.
class ValueMark {
 public:
  ValueMark(const Datum& value, const EvalContext& context)
      : kind_(value.kind()), word_(WordOf(value)), address_(AddressOf(value, context)) {
    if (value.is_node()) {
      pin_ = value.node();
    } else if (value.is_relationship()) {
      pin_ = value.relationship();
    } else {
      pin_ = value.PinAddress();
    }
  }

  bool Matches(const Datum& value, const EvalContext& context) const {
    return word_.has_value() && kind_ == value.kind() && address_ == AddressOf(value, context) &&
           word_ == WordOf(value);
  }

 private:
  // Two records of one element may come from different transactions, unless an image has made them.
  static const void* AddressOf(const Datum& value, const EvalContext& context) {
    if (context.image != nullptr) return value.address();
    if (value.is_node()) return value.node().get();
    return value.is_relationship() ? value.relationship().get() : value.address();
  }

  static std::optional<uint64_t> WordOf(const Datum& value) {
    if (value.is_null() || value.address() != nullptr) return value.revision();
    if (value.is_boolean()) return value.boolean() ? 1 : 0;
    if (value.is_integer()) return static_cast<uint64_t>(value.integer());
    if (value.is_float()) return std::bit_cast<uint64_t>(value.float_value());
    if (value.is_node()) return value.node()->node.id.value();
    if (value.is_relationship()) return value.relationship()->relationship.id.value();
    return std::nullopt;
  }

  Datum::Kind kind_;
  std::optional<uint64_t> word_;
  const void* address_;
  std::weak_ptr<const void> pin_;
};

class LastEvaluation {
 public:
  explicit LastEvaluation(const Expr& expr) {
    std::vector<int> own_slots;
    determined_ = CollectInputs(expr, own_slots, inputs_);
  }

  bool HadSameInputs(const Datum* row, const EvalContext& context) const {
    if (!determined_ || marks_.size() != inputs_.size()) return false;
    const bool may_have_changed = (context.writes || context.virtual_elements > 0) &&
                                  (context.evaluation == 0 || context.evaluation != evaluation_);
    for (size_t i = 0; i < inputs_.size(); ++i) {
      const Datum& input = ValueOfInput(*inputs_[i], row, context);
      if (!marks_[i].Matches(input, context) || (may_have_changed && input.HoldsElements()))
        return false;
    }
    return true;
  }

  void NoteInputs(const Datum* row, EvalContext& context) {
    (void)context.resize_caches(context.owner, -std::exchange(bytes_, 0));
    value_.reset();
    marks_.clear();
    for (size_t i = 0; determined_ && i < inputs_.size(); ++i) {
      marks_.emplace_back(ValueOfInput(*inputs_[i], row, context), context);
    }
    evaluation_ = context.evaluation;
  }

  void Keep(const Datum& value, EvalContext& context) {
    const auto bytes = static_cast<int64_t>(value.MemoryBytes());
    if (!context.resize_caches(context.owner, bytes)) return;
    bytes_ = bytes;
    value_ = value;
  }
  const std::optional<Datum>& value() const { return value_; }

 private:
  bool determined_ = false;
  std::vector<const Expr*> inputs_;
  std::vector<ValueMark> marks_;
  uint64_t evaluation_ = 0;
  std::optional<Datum> value_;
  int64_t bytes_ = 0;
};

}  // namespace

class RememberedValues {
 public:
  LastEvaluation* Find(const Expr& expr) { return by_operand_.Find(&expr); }
  LastEvaluation& FindOrAdd(const Expr& expr) {
    if (Find(expr) == nullptr) by_operand_.Insert(&expr, LastEvaluation(expr));
    return *Find(expr);
  }

 private:
  LookupMap<const Expr*, LastEvaluation> by_operand_;
};

absl::StatusOr<Datum> EvaluateRemembered(const Expr& expr, Datum* row, EvalContext& context) {
  if (IsInput(expr) || context.resize_caches == nullptr) return Evaluate(expr, row, context);
  const LastEvaluation* const last =
      context.remembered != nullptr ? context.remembered->Find(expr) : nullptr;
  const bool repeats = last != nullptr && last->HadSameInputs(row, context);
  if (repeats && last->value().has_value()) return *last->value();
  const uint64_t before = context.spent;
  absl::StatusOr<Datum> value = Evaluate(expr, row, context);
  if (!value.ok() || context.spent - before < kRememberedWorkMin) return value;
  // The evaluation may have moved or dropped `last`.
  if (context.remembered == nullptr) context.remembered = std::make_shared<RememberedValues>();
  LastEvaluation& now = context.remembered->FindOrAdd(expr);
  now.NoteInputs(row, context);
  if (repeats) now.Keep(*value, context);
  return value;
}

}  // namespace graphdb::cypher
