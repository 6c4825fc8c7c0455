// Expressions: names, kinds of operands, where aggregates and patterns may stand.
#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// Sets a flag for the time of a check and puts it back.
class Restore {
 public:
  Restore(bool& flag, bool value) : flag_(flag), old_(std::exchange(flag, value)) {}
  ~Restore() { flag_ = old_; }

 private:
  bool& flag_;
  const bool old_;
};

StaticType Union(const StaticType& a, const StaticType& b) {
  StaticType out;
  out.mask = a.mask | b.mask;
  out.element = ((a.mask & kListBit) != 0 ? a.element : KindMask{0}) |
                ((b.mask & kListBit) != 0 ? b.element : KindMask{0});
  return out;
}

// Numbers that have names, where no variable has taken them.
std::optional<double> NumberNamed(absl::string_view name) {
  if (absl::EqualsIgnoreCase(name, "nan")) return std::numeric_limits<double>::quiet_NaN();
  if (!absl::EqualsIgnoreCase(name, "inf") && !absl::EqualsIgnoreCase(name, "infinity")) {
    return std::nullopt;
  }
  return std::numeric_limits<double>::infinity();
}

bool IsFloatLiteral(const ExprPtr& expr) {
  const Expr& number = expr->kind == ExprKind::kNegate ? *expr->args[0] : *expr;
  return number.kind == ExprKind::kLiteral && number.literal.is_float();
}

constexpr StaticType kBooleanOrNull = TypeOf(kBooleanBit | kNullBit);

// Nodes, paths, or lists of those.
bool HoldsOnlyNodes(StaticType type) {
  const auto kinds = static_cast<KindMask>(type.mask & ~kNullBit);
  const auto held = kinds == kListBit ? static_cast<KindMask>(type.element & ~kNullBit) : kinds;
  return held == kNodeBit || held == kPathBit;
}

absl::StatusOr<StaticType> NoteIfNodes(const Expr& variable, absl::StatusOr<StaticType> type,
                                       ScopeFinder* finder) {
  if (type.ok() && HoldsOnlyNodes(*type)) finder->NoteNodes(variable);
  return type;
}

}  // namespace

bool HoldsSubquery(const Expr& expr) {
  bool holds = expr.subquery != nullptr;
  const auto look = [&holds](const Expr& part) { holds = holds || HoldsSubquery(part); };
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) look(*arg);
  }
  if (expr.pattern != nullptr) ForEachExpr(*expr.pattern, look);
  return holds;
}

bool HoldsPattern(const Expr& expr) {
  if (expr.pattern != nullptr || expr.subquery != nullptr) return true;
  return std::any_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg != nullptr && HoldsPattern(*arg); });
}

bool HasAggregate(const Expr& expr) {
  if (expr.kind == ExprKind::kCountStar) return true;
  if (expr.kind == ExprKind::kFunction) {
    const FunctionSpec* const function = FindFunction(expr.name);
    if (function != nullptr && function->kind == FunctionKind::kAggregate) return true;
  }
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr && HasAggregate(*arg)) return true;
  }
  return false;
}

absl::Status Analyzer::Require(const StaticType& type, KindMask kinds, const Expr& expr,
                               absl::string_view what) {
  if (type.Admits(kinds)) return absl::OkStatus();
  return SyntaxError("InvalidArgumentType", expr.begin, absl::StrCat("expected ", what));
}

absl::Status Analyzer::CheckPredicate(Expr& expr) {
  const Restore no_aggregates(aggregates_allowed_, false);
  const Restore predicate(predicate_position_, true);
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(expr));
  return Require(type, kBooleanBit, expr, "a boolean");
}

Analyzer::TypeOr Analyzer::Check(Expr& expr) {
  switch (expr.kind) {
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kXor:
    case ExprKind::kNot: {
      const Restore operands(predicate_position_, true);
      return CheckDispatch(expr);
    }
    case ExprKind::kPatternPredicate:
      return CheckDispatch(expr);
    case ExprKind::kFunction: {
      // exists((a)-->()), the one function that takes a pattern, is that predicate.
      if (expr.args.size() == 1 && FindFunction(expr.name) == FindFunction("exists") &&
          expr.args[0]->kind == ExprKind::kPatternPredicate) {
        const Restore here(predicate_position_, true);
        const ExprPtr predicate = std::move(expr.args[0]);
        expr = std::move(*predicate);
        return CheckDispatch(expr);
      }
      break;
    }
    default:
      break;
  }
  const Restore elsewhere(predicate_position_, false);
  return CheckDispatch(expr);
}

Analyzer::TypeOr Analyzer::CheckDispatch(Expr& expr) {
  AcceptNumbersAsElementIds(expr);
  finder_.NoteExpression(expr);
  switch (expr.kind) {
    case ExprKind::kLiteral:
      return TypeOf(Bit(expr.literal.kind()));
    case ExprKind::kParameter:
    case ExprKind::kSlot:
    case ExprKind::kOuter:
    case ExprKind::kCaseSubject:
      return StaticType();
    case ExprKind::kVariable:
      return NoteIfNodes(expr, CheckVariable(expr), &finder_);
    case ExprKind::kProperty:
      return CheckProperty(expr);
    case ExprKind::kIndex:
    case ExprKind::kSlice: {
      GRAPHDB_ASSIGN_OR_RETURN(const StaticType base, CheckChildren(expr, StaticType()));
      return expr.kind == ExprKind::kSlice ? TypeOf(kListBit | kNullBit) : base;
    }
    case ExprKind::kList:
      return CheckList(expr);
    case ExprKind::kMap:
      return CheckChildren(expr, TypeOf(kMapBit));
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kXor:
    case ExprKind::kNot:
      return CheckBooleans(expr);
    case ExprKind::kArithmetic:
    case ExprKind::kNegate:
    case ExprKind::kUnaryPlus:
      return CheckArithmetic(expr);
    case ExprKind::kComparison:
    case ExprKind::kStartsWith:
    case ExprKind::kEndsWith:
    case ExprKind::kContains:
    case ExprKind::kRegex:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
    case ExprKind::kIsTyped:
      return CheckChildren(expr, kBooleanOrNull);
    case ExprKind::kIn:
    case ExprKind::kHasLabels:
      return CheckOperand(expr);
    case ExprKind::kFunction:
      return CheckFunction(expr);
    case ExprKind::kCountStar:
      return CheckAggregate(expr);
    case ExprKind::kCase:
    case ExprKind::kExtendedCase:
      return CheckCase(expr);
    case ExprKind::kListComprehension:
    case ExprKind::kQuantifier:
      return CheckComprehension(expr);
    case ExprKind::kReduce:
      return CheckReduce(expr);
    case ExprKind::kPatternPredicate:
      return CheckPatternPredicate(expr);
    case ExprKind::kPatternComprehension:
      return CheckPatternComprehension(expr);
    case ExprKind::kSubquery:
      return CheckSubquery(expr);
    case ExprKind::kMapProjection:
      return CheckOperand(expr);
  }
  return StaticType();
}

// IN, label predicates and map projections, which restrict the kind of one operand.
Analyzer::TypeOr Analyzer::CheckOperand(Expr& expr) {
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType first, Check(*expr.args[0]));
  if (expr.kind == ExprKind::kMapProjection) {
    GRAPHDB_RETURN_IF_ERROR(Require(first, kMapBit | kNodeBit | kRelationshipBit, *expr.args[0],
                                    "a map, a node or a relationship"));
    return CheckChildren(expr, TypeOf(kMapBit | kNullBit));
  }
  if (expr.kind == ExprKind::kHasLabels) {
    GRAPHDB_RETURN_IF_ERROR(
        Require(first, kNodeBit | kRelationshipBit, *expr.args[0], "a node or a relationship"));
    advisor_.NoteAccess(expr, first);
    return kBooleanOrNull;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType list, Check(*expr.args[1]));
  GRAPHDB_RETURN_IF_ERROR(Require(list, kListBit, *expr.args[1], "a list"));
  return kBooleanOrNull;
}

// Checks the children and gives `result`; of an index, what its list holds.
Analyzer::TypeOr Analyzer::CheckChildren(Expr& expr, StaticType result) {
  for (size_t i = 0; i < expr.args.size(); ++i) {
    if (expr.args[i] == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*expr.args[i]));
    if (i == 0 && expr.kind == ExprKind::kIndex && type.mask == kListBit && type.element != 0) {
      result.mask = type.element | kNullBit;
    }
  }
  return result;
}

absl::Status Analyzer::Undefined(const Expr& variable) {
  return SyntaxError("UndefinedVariable", variable.begin,
                     absl::StrCat("variable '", variable.name, "' is not defined"));
}

void Analyzer::PlanComprehensions() {
  for (Expr* comprehension : comprehensions_) comprehension->planned = true;
}

absl::StatusOr<int> Analyzer::Use(Symbol& symbol, uint32_t offset) {
  if (symbol.local && static_cast<size_t>(&symbol - scope_.data()) < local_barrier_) {
    PlanComprehensions();
  }
  if (used_names_ != nullptr) used_names_->insert(symbol.name);
  if (symbol.carry) {
    GRAPHDB_ASSIGN_OR_RETURN(symbol.slot, Carry(symbol, *carrying_, offset));
    symbol.carry = false;
  }
  return symbol.slot;
}

Analyzer::TypeOr Analyzer::CheckVariable(Expr& expr) {
  Symbol* symbol = Find(expr.name);
  if (symbol == nullptr) {
    const std::optional<double> number = NumberNamed(expr.name);
    if (!number.has_value()) return Undefined(expr);
    expr.kind = ExprKind::kLiteral;
    expr.literal = Datum::Float(*number);
    return TypeOf(kFloatBit);
  }
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot, Use(*symbol, expr.begin));
  expr.local = symbol->local;
  return symbol->type;
}

Analyzer::TypeOr Analyzer::CheckProperty(Expr& expr) {
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType base, Check(*expr.args[0]));
  advisor_.NoteAccess(expr, base);
  if (base.Admits(kMapBit | kNodeBit | kRelationshipBit | kTemporalBit | kPointBit)) {
    return StaticType();
  }
  Error error;
  error.type = base.mask == kPathBit ? "SyntaxError" : "TypeError";
  error.detail = "InvalidArgumentType";
  error.message =
      absl::StrCat("only nodes, relationships and maps have properties such as '", expr.name, "'");
  error.offset = expr.begin;
  return MakeError(error);
}

Analyzer::TypeOr Analyzer::CheckList(Expr& expr) {
  StaticType list = ListOf(0);
  for (ExprPtr& arg : expr.args) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType item, Check(*arg));
    list.element |= item.mask;
  }
  return list;
}

Analyzer::TypeOr Analyzer::CheckBooleans(Expr& expr) {
  for (ExprPtr& arg : expr.args) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*arg));
    GRAPHDB_RETURN_IF_ERROR(Require(type, kBooleanBit, *arg, "a boolean"));
  }
  return kBooleanOrNull;
}

Analyzer::TypeOr Analyzer::CheckArithmetic(Expr& expr) {
  bool only_numbers = true;
  bool lists = false;
  StaticType all = TypeOf(0);
  for (size_t i = 0; i < expr.args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*expr.args[i]));
    // `+` also joins strings and lists, and a list with anything.
    const Op op = expr.ops.empty() ? Op::kSubtract : expr.ops[i == 0 ? 0 : i - 1];
    if (op != Op::kAdd) {
      const bool durations = op != Op::kModulo && op != Op::kPower;
      GRAPHDB_RETURN_IF_ERROR(Require(type, durations ? kNumberBits | kTemporalBit : kNumberBits,
                                      *expr.args[i], "a number"));
    }
    only_numbers = only_numbers && (type.mask & ~(kNumberBits | kNullBit)) == 0;
    lists = lists || type.mask == kListBit;
    all.mask |= type.mask;
  }
  if (only_numbers) return TypeOf(kNumberBits | (all.mask & kNullBit));
  if (lists) return TypeOf(kListBit | kNullBit);
  return StaticType();
}

Analyzer::TypeOr Analyzer::CheckFunction(Expr& expr) {
  if (IsCsvPosition(expr)) {
    expr.name = HiddenName(absl::AsciiStrToLower(expr.name));
    expr.kind = Find(expr.name) != nullptr ? ExprKind::kVariable : ExprKind::kLiteral;
    return Check(expr);
  }
  expr.function = FindFunction(expr.name);
  if (expr.function == nullptr) {
    return UnknownName("SyntaxError", "function", expr.name, expr.begin);
  }
  const FunctionSpec& spec = *expr.function;
  GRAPHDB_RETURN_IF_ERROR(WithOffset(
      CheckArgumentCount(spec.signature, expr.args.size(), spec.first_value), expr.begin));
  if (spec.body == nullptr && spec.kind == FunctionKind::kScalar && !expr.distinct) {
    return SyntaxError("UnexpectedSyntax", expr.begin,
                       absl::StrCat(spec.name, "() has a syntax of its own. ", spec.description));
  }
  if (spec.kind == FunctionKind::kAggregate) return CheckAggregate(expr);
  if (expr.distinct) {
    return SyntaxError(
        "UnexpectedSyntax", expr.begin,
        absl::StrCat("DISTINCT is for aggregating functions, ", expr.name, "() is none"));
  }
  if (spec.name == "exists") {
    advisor_.Add(RefusedByNeo4j("exists() of a value; write IS NOT NULL", expr.begin));
  }
  if (spec.makes_elements) analysis_.makes_elements = true;
  if (inside_aggregate_ && spec.random && !spec.binds) {
    return SyntaxError("NonConstantExpression", expr.begin,
                       absl::StrCat(expr.name, "() can't be aggregated"));
  }
  StaticType first;
  StaticType last;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*expr.args[i]));
    if (i == 0) first = type;
    last = type;
    // A function that does not bind checks its further arguments when it is evaluated.
    if (spec.late_types || spec.first_value || (i > 0 && !spec.binds)) continue;
    const Field& field = spec.signature.arguments[i];
    if (type.Admits(spec.binds ? AcceptedKinds(field) : field.kinds.mask)) continue;
    return SyntaxError(
        "InvalidArgumentType", expr.args[i]->begin,
        absl::StrCat("argument ", i + 1, " of ", expr.name, "() must be of the type ", field.type));
  }
  if (spec.name == "range" && std::ranges::any_of(expr.args, IsFloatLiteral)) {
    expr.function = FindFunction("graphdb.rangeOfIntegers");
  }
  if (spec.random || MayReadClock(expr, last))
    analysis_.is_repeatable = analysis_.reads_repeat = false;
  StaticType result = spec.result;
  result.mask |= kNullBit;
  if (spec.name == "tail" || spec.name == "reverse") result.element = first.element;
  return result;
}

bool Analyzer::MayReadClock(const Expr& call, const StaticType& last) {
  const FunctionSpec& spec = *call.function;
  if (spec.clock != ClockUse::kByDefault) return spec.clock == ClockUse::kAlways;
  if (call.args.size() == spec.signature.required) return true;
  const Expr& argument = *call.args.back();
  if (argument.kind == ExprKind::kMap) {
    return std::any_of(argument.names.begin(), argument.names.end(), [](const std::string& key) {
      return absl::EqualsIgnoreCase(key, "timezone");
    });
  }
  if (argument.kind == ExprKind::kProperty && argument.args[0]->kind == ExprKind::kVariable) {
    // A stored property is never a map.
    const Symbol* const owner = Find(argument.args[0]->name);
    return owner == nullptr || (owner->type.mask & kMapBit) != 0;
  }
  return (last.mask & kMapBit) != 0;
}

Analyzer::TypeOr Analyzer::CheckAggregate(Expr& expr) {
  if (inside_aggregate_) {
    return SyntaxError("NestedAggregation", expr.begin,
                       "an aggregating function can't be inside another");
  }
  if (!aggregates_allowed_) {
    return SyntaxError("InvalidAggregation", expr.begin,
                       "aggregating functions can stand in WITH and RETURN only");
  }
  const Restore inside(inside_aggregate_, true);
  StaticType argument;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*expr.args[i]));
    if (i == 0) argument = type;
  }
  if (expr.kind == ExprKind::kCountStar) return TypeOf(kIntegerBit);
  const FunctionSpec& spec = *expr.function;
  // The others depend on the order of the rows, if only through the rounding of floats.
  const bool sums_integers =
      spec.name == "sum" && (argument.mask | kNullBit) == (kIntegerBit | kNullBit);
  if (spec.name != "count" && spec.name != "min" && spec.name != "max" && !sums_integers) {
    analysis_.is_repeatable = false;
    const auto is_it = [&expr](const ReturnItem& item) { return item.expr.get() == &expr; };
    if (result_ == nullptr || std::none_of(result_->items.begin(), result_->items.end(), is_it)) {
      analysis_.reads_repeat = false;
    }
  }
  StaticType result = spec.result;
  if (spec.name == "collect") result.element = argument.mask;
  return result;
}

Analyzer::TypeOr Analyzer::CheckComprehension(Expr& expr) {
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType list, Check(*expr.args[0]));
  GRAPHDB_RETURN_IF_ERROR(Require(list, kListBit, *expr.args[0], "a list"));
  const Restore no_aggregates(aggregates_allowed_, false);
  const bool quantifier = expr.kind == ExprKind::kQuantifier;
  StaticType item;
  if (list.mask == kListBit && list.element != 0) item.mask = list.element;
  const size_t scope_size = scope_.size();
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot,
                           Declare(quantifier ? expr.names[0] : expr.name, item, expr.begin, true));
  StaticType mapped = item;
  comprehensions_.push_back(&expr);
  if (expr.args[1] != nullptr) GRAPHDB_RETURN_IF_ERROR(CheckPredicate(*expr.args[1]));
  if (!quantifier && expr.args[2] != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(mapped, Check(*expr.args[2]));
  }
  comprehensions_.pop_back();
  scope_.resize(scope_size);
  if (expr.planned) {
    GRAPHDB_ASSIGN_OR_RETURN(expr.slot2, NewSlot(expr.begin));
    GRAPHDB_ASSIGN_OR_RETURN(expr.result_slot, NewSlot(expr.begin));
  }
  return quantifier ? kBooleanOrNull : StaticType{kListBit | kNullBit, mapped.mask};
}

Analyzer::TypeOr Analyzer::CheckReduce(Expr& expr) {
  GRAPHDB_RETURN_IF_ERROR(Check(*expr.args[0]).status());
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType list, Check(*expr.args[1]));
  GRAPHDB_RETURN_IF_ERROR(Require(list, kListBit, *expr.args[1], "a list"));
  const Restore no_aggregates(aggregates_allowed_, false);
  const size_t scope_size = scope_.size();
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot2, Declare(expr.names[0], StaticType(), expr.begin, true));
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot, Declare(expr.names[1], StaticType(), expr.begin, true));
  comprehensions_.push_back(&expr);
  GRAPHDB_RETURN_IF_ERROR(Check(*expr.args[2]).status());
  comprehensions_.pop_back();
  scope_.resize(scope_size);
  if (expr.planned) {
    GRAPHDB_ASSIGN_OR_RETURN(expr.result_slot, NewSlot(expr.begin));
  }
  return StaticType();
}

Analyzer::TypeOr Analyzer::CheckCase(Expr& expr) {
  size_t at = 0;
  if (expr.has_subject) GRAPHDB_RETURN_IF_ERROR(Check(*expr.args[at++]).status());
  const size_t end = expr.args.size() - (expr.has_else ? 1 : 0);
  StaticType result = StaticType{expr.has_else ? KindMask{0} : kNullBit, 0};
  for (; at < end; at += 2) {
    if (expr.has_subject) {
      GRAPHDB_RETURN_IF_ERROR(Check(*expr.args[at]).status());
    } else {
      const Restore predicate(predicate_position_, true);
      GRAPHDB_RETURN_IF_ERROR(Check(*expr.args[at]).status());
    }
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType then, Check(*expr.args[at + 1]));
    result = Union(result, then);
  }
  if (expr.has_else) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType otherwise, Check(*expr.args[end]));
    result = Union(result, otherwise);
  }
  return result;
}

Analyzer::TypeOr Analyzer::CheckPatternPredicate(Expr& expr) {
  if (!predicate_position_) {
    return SyntaxError("UnexpectedSyntax", expr.begin,
                       "a pattern can be used as a predicate only, or inside [ ... | ... ]");
  }
  const Restore no_aggregates(aggregates_allowed_, false);
  const size_t barrier = std::exchange(local_barrier_, scope_.size());
  const size_t scope_size = scope_.size();
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot, NewSlot(expr.begin));
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot2, NewSlot(expr.begin));
  GRAPHDB_RETURN_IF_ERROR(CheckPath(*expr.pattern, PatternMode::kPredicate));
  GRAPHDB_RETURN_IF_ERROR(CheckMatchConditions(*expr.pattern));
  scope_.resize(scope_size);
  local_barrier_ = barrier;
  return TypeOf(kBooleanBit);
}

Analyzer::TypeOr Analyzer::CheckPatternComprehension(Expr& expr) {
  const Restore no_aggregates(aggregates_allowed_, false);
  const size_t barrier = std::exchange(local_barrier_, scope_.size());
  const size_t scope_size = scope_.size();
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot, NewSlot(expr.begin));
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot2, NewSlot(expr.begin));
  GRAPHDB_RETURN_IF_ERROR(CheckPath(*expr.pattern, PatternMode::kComprehension));
  GRAPHDB_RETURN_IF_ERROR(CheckMatchConditions(*expr.pattern));
  if (expr.args[0] != nullptr) GRAPHDB_RETURN_IF_ERROR(CheckPredicate(*expr.args[0]));
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType item, Check(*expr.args[1]));
  scope_.resize(scope_size);
  local_barrier_ = barrier;
  return ListOf(item.mask);
}

}  // namespace graphdb::cypher
