#include "core/cypher/expression/evaluate.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate_internal.h"
#include "core/cypher/expression/list_index.h"
#include "core/cypher/expression/regex.h"
#include "core/cypher/expression/remembered.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/expression/value_size.h"
#include "core/cypher/value/error.h"
#include "core/cypher/value/value_type.h"
#include "core/graph/codec.h"
#include "core/graph/duration.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

absl::Status WrongType(absl::string_view message, const Datum& got) {
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat(message, ", got ", WithArticle(got.kind())));
}

// AND stops at the first false, OR at the first true; unknown goes on.
Result EvaluateAndOr(const Expr& expr, Datum* row, EvalContext& context) {
  const Ternary decisive = expr.kind == ExprKind::kAnd ? Ternary::kFalse : Ternary::kTrue;
  Ternary result = Not(decisive);
  for (const ExprPtr& arg : expr.args) {
    GRAPHDB_ASSIGN_OR_RETURN(const Ternary one, EvaluatePredicate(*arg, row, context));
    if (one == decisive) return ToDatum(decisive);
    if (one == Ternary::kUnknown) result = one;
  }
  return ToDatum(result);
}

Result EvaluateXor(const Expr& expr, Datum* row, EvalContext& context) {
  Ternary result = Ternary::kFalse;
  for (const ExprPtr& arg : expr.args) {
    GRAPHDB_ASSIGN_OR_RETURN(const Ternary one, EvaluatePredicate(*arg, row, context));
    if (one == Ternary::kUnknown || result == Ternary::kUnknown) {
      result = Ternary::kUnknown;
    } else {
      result = FromBool(one != result);
    }
  }
  return ToDatum(result);
}

// a < b < c is a < b AND b < c.
Result EvaluateComparison(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum left, Evaluate(*expr.args[0], row, context));
  Ternary all = Ternary::kTrue;
  for (size_t i = 0; i < expr.ops.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum right, Evaluate(*expr.args[i + 1], row, context));
    GRAPHDB_RETURN_IF_ERROR(CountComparison(context, left, 1, right));
    const Ternary one = CompareWith(expr.ops[i], left, right);
    if (one == Ternary::kFalse) return ToDatum(one);
    if (one == Ternary::kUnknown) all = one;
    left = std::move(right);
  }
  return ToDatum(all);
}

// Which numbers Neo4j folds into a constant at some position of an expression.
enum class Folds : uint8_t { kIntegers, kNumbers, kNegatedFloatsToo };

// Neo4j divides a float by the integer 0 only while it folds constants. It does not fold Infinity
// or NaN, and folds a negated float only as the right operand of `*`. Of a chain of operators,
// only the first `operands` operands are considered.
// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
bool IsFoldedByNeo4j(const Expr& expr, Folds folds, size_t operands = SIZE_MAX) {
  const bool floats = folds != Folds::kIntegers;
  if (expr.kind == ExprKind::kLiteral) {
    return expr.literal.is_integer() ||
           (floats && expr.literal.is_float() && std::isfinite(expr.literal.float_value()));
  }
  if (expr.kind == ExprKind::kUnaryPlus) return IsFoldedByNeo4j(*expr.args[0], folds);
  if (expr.kind == ExprKind::kNegate) {
    return IsFoldedByNeo4j(*expr.args[0], folds == Folds::kNumbers ? Folds::kIntegers : folds);
  }
  if (expr.kind != ExprKind::kArithmetic) return false;
  for (size_t i = 0; i < std::min(operands, expr.args.size()); ++i) {
    if (i > 0 && expr.ops[i - 1] == Op::kPower && !floats) return false;
    const bool factor = floats && i > 0 && expr.ops[i - 1] == Op::kMultiply;
    if (!IsFoldedByNeo4j(*expr.args[i], factor ? Folds::kNegatedFloatsToo : folds)) return false;
  }
  return true;
}

Result EvaluateArithmetic(const Expr& expr, Datum* row, EvalContext& context) {
  const size_t before = context.building;
  GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*expr.args[0], row, context));
  for (size_t i = 0; i < expr.ops.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum right, Evaluate(*expr.args[i + 1], row, context));
    GRAPHDB_ASSIGN_OR_RETURN(value, Arithmetic(expr.ops[i], value, right, context));
    if (expr.ops[i] == Op::kDivide && right.is_integer() && right.integer() == 0 &&
        !IsFoldedByNeo4j(expr, Folds::kNumbers, i + 2)) {
      Warn(context, RefusedByNeo4j("a division by the integer 0"));
    }
    KeepOnly(value, before, context);
  }
  return value;
}

Result EvaluateNegate(const Datum& value) {
  if (value.is_null()) return value;
  if (value.is_float()) return Datum::Float(-value.float_value());
  if (value.is_duration()) return TemporalResult(graph::NegateDuration(value.temporal()));
  if (!value.is_integer()) return WrongType("'-' takes a number", value);
  if (value.integer() == INT64_MIN) {
    return RuntimeError("ArithmeticError", "IntegerOverflow", "'-' needs more than 64 bits");
  }
  return Datum::Integer(-value.integer());
}

Result EvaluateIn(const Datum& item, const Datum& list, EvalContext& context) {
  if (list.is_null()) return list;
  if (list.is_bytes()) {
    GRAPHDB_RETURN_IF_ERROR(CountCopy(context, list));
    const std::optional<std::string> byte = BytesOfList({item});
    if (item.is_null() && !list.bytes().empty()) return item;
    return Datum::Boolean(byte.has_value() && absl::StrContains(list.bytes(), *byte));
  }
  if (!list.is_list()) return ToDatum(Equals(item, list));  // it counts as a list of one item
  GRAPHDB_ASSIGN_OR_RETURN(const Ternary found, ListContains(list, item, context));
  return ToDatum(found);
}

// What isn't a string gives null, not an error.
Result EvaluateTextPredicate(ExprKind kind, const Datum& text, const Datum& part,
                             EvalContext& context) {
  if (!text.is_string() || part.is_null()) return Datum();
  if (!part.is_string()) {
    if (kind == ExprKind::kRegex) {
      Warn(context, RefusedByNeo4j("a regular expression that is not a string"));
    }
    return Datum();
  }
  GRAPHDB_RETURN_IF_ERROR(CountCopy(context, text));
  if (kind == ExprKind::kRegex) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool matches,
                             MatchesRegex(text.string(), part.string(), context));
    return Datum::Boolean(matches);
  }
  if (kind == ExprKind::kStartsWith) {
    return Datum::Boolean(absl::StartsWith(text.string(), part.string()));
  }
  if (kind == ExprKind::kEndsWith) {
    return Datum::Boolean(absl::EndsWith(text.string(), part.string()));
  }
  return Datum::Boolean(FindText(text.string(), part.string()) != std::string::npos);
}

// A test of labels; `has` tells of one whether it is there.
template <typename F>
bool PassesLabels(const Expr& test, const F& has) {
  const auto passes = [&has](const ExprPtr& part) { return PassesLabels(*part, has); };
  if (test.kind == ExprKind::kNot) return !passes(test.args[0]);
  if (test.kind == ExprKind::kOr) return std::any_of(test.args.begin(), test.args.end(), passes);
  return std::all_of(test.names.begin(), test.names.end(), has) &&
         std::all_of(test.args.begin() + 1, test.args.end(), passes);
}

Result EvaluateHasLabels(const Expr& expr, const Datum& element, EvalContext& context) {
  if (element.is_null()) return element;
  // The test of a pattern's bound variable has its error text as its name.
  if (!expr.name.empty() && !element.is_node()) return WrongType(expr.name, element);
  if (expr.names.empty() && expr.args.size() == 1) return Datum::Boolean(true);
  if (element.is_relationship()) {
    const std::string& type = element.relationship()->relationship.type;
    return Datum::Boolean(
        PassesLabels(expr, [&](const std::string& name) { return name == type; }));
  }
  if (!element.is_node()) return WrongType("a label predicate takes a node", element);
  if (element.node()->deleted) return Datum::Boolean(PassesLabelTest(expr, {}));
  if (const std::optional<uint32_t> number = NumberInImage(context, *element.node())) {
    const image::NodeTable& nodes = context.image->nodes;
    return Datum::Boolean(PassesLabelTest(expr, nodes.set(nodes.SetOf(*number)).labels));
  }
  if (!element.node()->fetched) {
    const std::string& stored = element.node()->stored;
    if (stored.empty()) return NeedsRecord(context, element.node());
    bool damaged = false;  // the fetch reports it
    const bool passes = PassesLabels(expr, [&](const std::string& name) {
      const absl::StatusOr<bool> has = graph::NodeHasLabel(stored, name);
      damaged = damaged || !has.ok();
      return has.value_or(false);
    });
    if (damaged) return NeedsFetch(context, element.node());
    return Datum::Boolean(passes);
  }
  return Datum::Boolean(PassesLabelTest(expr, element.node()->node.labels));
}

// From the end where it is below zero; none: the list is shorter.
std::optional<size_t> PlaceOf(int64_t index, size_t size) {
  if (index < 0) index += static_cast<int64_t>(size);
  if (index < 0 || index >= static_cast<int64_t>(size)) return std::nullopt;
  return static_cast<size_t>(index);
}

Result EvaluateIndex(const Datum& base, const Datum& index, EvalContext& context) {
  if (base.is_null() || index.is_null()) return Datum();
  if (base.is_list()) {
    if (!index.is_integer()) return WrongType("the index of a list is an integer", index);
    const std::optional<size_t> place = PlaceOf(index.integer(), base.list().size());
    return place.has_value() ? base.list()[*place] : Datum();
  }
  if (base.is_bytes() && index.is_integer()) {
    const std::optional<size_t> place = PlaceOf(index.integer(), base.bytes().size());
    return place.has_value() ? ListOfBytes(base.bytes().substr(*place, 1))[0] : Datum();
  }
  if (!base.is_map() && !base.is_node() && !base.is_relationship()) {
    return WrongType("[...] takes a list, a map, a node or a relationship", base);
  }
  if (!index.is_string()) {
    return RuntimeError(
        "TypeError", "MapElementAccessByNonString",
        absl::StrCat("the key of a map is a string, not ", WithArticle(index.kind())));
  }
  return PropertyOf(base, index.string(), context);
}

// n.list[i]: a copy of the item, where one of the list would make a loop over it quadratic.
Result EvaluatePropertyIndex(const Expr& expr, Datum* row, EvalContext& context) {
  const Expr& property = *expr.args[0];
  GRAPHDB_ASSIGN_OR_RETURN(const Datum base, Evaluate(*property.args[0], row, context));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum index, Evaluate(*expr.args[1], row, context));
  // A node of the image is fetched only where records may be, and decoded otherwise.
  const bool whole = base.is_node() && (base.node()->fetched || context.wanted != nullptr);
  if ((whole || base.is_relationship()) && index.is_integer()) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value* stored,
                             StoredProperty(base, property.name, context));
    if (stored != nullptr && stored->is_list()) {
      const std::optional<size_t> place = PlaceOf(index.integer(), stored->list().size());
      return place.has_value() ? CopyOf(context, stored->list()[*place]) : Datum();
    }
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Datum value, PropertyOf(base, property.name, context));
  return EvaluateIndex(value, index, context);
}

Result EvaluateSlice(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum base, Evaluate(*expr.args[0], row, context));
  if (base.is_null()) return base;
  base = CoerceToList(std::move(base));
  int64_t bounds[2] = {0, std::ssize(base.list())};
  for (int i = 0; i < 2; ++i) {
    if (expr.args[static_cast<size_t>(i + 1)] == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const Datum bound,
                             Evaluate(*expr.args[static_cast<size_t>(i + 1)], row, context));
    if (bound.is_null()) return bound;
    GRAPHDB_ASSIGN_OR_RETURN(bounds[i], PlaceOfBound(bound, std::ssize(base.list())));
  }
  if (bounds[0] >= bounds[1]) return Datum::List({});
  const auto items = static_cast<size_t>(bounds[1] - bounds[0]);
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, items));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, items * sizeof(Datum)));
  return Datum::List(DatumList(base.list().begin() + bounds[0], base.list().begin() + bounds[1]));
}

Result EvaluateList(const Expr& expr, Datum* row, EvalContext& context) {
  DatumList items;
  items.reserve(expr.args.size());
  size_t bytes = 0;
  for (const ExprPtr& arg : expr.args) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum item, Evaluate(*arg, row, context));
    GRAPHDB_RETURN_IF_ERROR(CountItem(item, context, &bytes));
    items.push_back(std::move(item));
  }
  Datum list = Datum::List(std::move(items));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(list, context));
  return list;
}

Result EvaluateMap(const Expr& expr, Datum* row, EvalContext& context) {
  DatumMap entries;
  size_t bytes = 0;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*expr.args[i], row, context));
    GRAPHDB_RETURN_IF_ERROR(CountEntry(value, context, &bytes));
    entries[expr.names[i]] = std::move(value);
  }
  Datum map = Datum::Map(std::move(entries));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(map, context));
  return map;
}

// Entries that are named win over those of `.*`, wherever that stands.
Result EvaluateMapProjection(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum base, Evaluate(*expr.args[0], row, context));
  if (base.is_null()) return base;
  const bool deleted = base.is_node() ? base.node()->deleted
                                      : base.is_relationship() && base.relationship()->deleted;
  DatumMap entries;
  size_t bytes = 0;
  if (std::find(expr.args.begin(), expr.args.end(), nullptr) != expr.args.end()) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum all, AllProperties(context, base));
    GRAPHDB_RETURN_IF_ERROR(CountCopy(context, all));
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, all.map().size() * kMapEntryBytes));
    entries = all.map();
  }
  for (size_t i = 1; i < expr.args.size(); ++i) {
    if (expr.args[i] == nullptr) continue;
    const Expr& entry = *expr.args[i];
    if (deleted && entry.kind == ExprKind::kProperty && SameExpr(*entry.args[0], *expr.args[0])) {
      return Datum();
    }
    GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(entry, row, context));
    GRAPHDB_RETURN_IF_ERROR(CountEntry(value, context, &bytes));
    entries[expr.names[i - 1]] = std::move(value);
  }
  Datum map = Datum::Map(std::move(entries));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(map, context));
  return map;
}

Result EvaluateFunction(const Expr& expr, Datum* row, EvalContext& context) {
  const FunctionSpec& spec = *expr.function;
  constexpr size_t kFew = 4;
  Datum few[kFew];
  DatumList many;
  Datum* args = few;
  if (expr.args.size() > kFew) {
    many.resize(expr.args.size());
    args = many.data();
  }
  for (size_t i = 0; i < expr.args.size(); ++i) {
    const Expr& arg = *expr.args[i];
    // A stored list is copied each time that it is read.
    const bool remembers = arg.kind == ExprKind::kProperty || (i == 0 && spec.searches);
    GRAPHDB_ASSIGN_OR_RETURN(
        args[i], remembers ? EvaluateRemembered(arg, row, context) : Evaluate(arg, row, context));
    if (args[i].is_null() && !spec.takes_null) return Datum();
    if (!args[i].is_null() && spec.first_value) return std::move(args[i]);
    // Texts are read to their end, lists are not: size() or head().
    if (args[i].is_string()) GRAPHDB_RETURN_IF_ERROR(CountCopy(context, args[i]));
  }
  return CallAndCount(spec, args, expr.args.size(), context);
}

Result EvaluateCase(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(const Expr* const branch, ChooseBranch(expr, row, context));
  return branch != nullptr ? Evaluate(*branch, row, context) : Result(Datum());
}

Result EvaluateParameter(const Expr& expr, const EvalContext& context) {
  const auto it = context.parameters->find(expr.name);
  GRAPHDB_CHECK(it != context.parameters->end()) << "$" << expr.name << " was there at the start";
  return it->second;
}

Result EvaluateBinary(const Expr& expr, Datum* row, EvalContext& context) {
  if (expr.kind == ExprKind::kIndex && expr.args[0]->kind == ExprKind::kProperty) {
    return EvaluatePropertyIndex(expr, row, context);
  }
  const auto operand = [&](size_t i, ExprKind remembered_by) {
    return expr.kind == remembered_by ? EvaluateRemembered(*expr.args[i], row, context)
                                      : Evaluate(*expr.args[i], row, context);
  };
  GRAPHDB_ASSIGN_OR_RETURN(const Datum left, operand(0, ExprKind::kIndex));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum right, operand(1, ExprKind::kIn));
  if (expr.kind == ExprKind::kIn) return EvaluateIn(left, right, context);
  if (expr.kind == ExprKind::kIndex) return EvaluateIndex(left, right, context);
  return EvaluateTextPredicate(expr.kind, left, right, context);
}

Result EvaluateUnary(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*expr.args[0], row, context));
  switch (expr.kind) {
    case ExprKind::kProperty:
      return PropertyOf(value, expr.name, context);
    case ExprKind::kNot: {
      GRAPHDB_ASSIGN_OR_RETURN(const Ternary truth, TruthOfValue(value));
      return ToDatum(Not(truth));
    }
    case ExprKind::kNegate:
      return EvaluateNegate(value);
    case ExprKind::kUnaryPlus:
      return value;  // As in Neo4j, only the type known before the run is checked.
    case ExprKind::kIsNull:
      return Datum::Boolean(value.is_null());
    case ExprKind::kIsNotNull:
      return Datum::Boolean(!value.is_null());
    case ExprKind::kIsTyped: {
      const size_t items = value.is_list() ? value.MemoryBytes() / sizeof(Datum) : 0;
      GRAPHDB_RETURN_IF_ERROR(CountWork(context, items * (1 + expr.name.size() / sizeof(Datum))));
      return Datum::Boolean(expr.type->Matches(value));
    }
    default:
      return EvaluateHasLabels(expr, value, context);
  }
}

Result Dispatch(const Expr& expr, Datum* row, EvalContext& context) {
  switch (expr.kind) {
    case ExprKind::kLiteral:
      return expr.literal;
    case ExprKind::kParameter:
      return EvaluateParameter(expr, context);
    case ExprKind::kVariable:
    case ExprKind::kSlot:
    case ExprKind::kPatternPredicate:
    case ExprKind::kPatternComprehension:
    case ExprKind::kSubquery:
      return row[expr.slot];
    case ExprKind::kSlice:
      return EvaluateSlice(expr, row, context);
    case ExprKind::kList:
      return EvaluateList(expr, row, context);
    case ExprKind::kMap:
      return EvaluateMap(expr, row, context);
    case ExprKind::kAnd:
    case ExprKind::kOr:
      return EvaluateAndOr(expr, row, context);
    case ExprKind::kXor:
      return EvaluateXor(expr, row, context);
    case ExprKind::kComparison:
      return EvaluateComparison(expr, row, context);
    case ExprKind::kArithmetic:
      return EvaluateArithmetic(expr, row, context);
    case ExprKind::kIndex:
    case ExprKind::kStartsWith:
    case ExprKind::kEndsWith:
    case ExprKind::kContains:
    case ExprKind::kRegex:
    case ExprKind::kIn:
      return EvaluateBinary(expr, row, context);
    case ExprKind::kProperty:
    case ExprKind::kNot:
    case ExprKind::kNegate:
    case ExprKind::kUnaryPlus:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
    case ExprKind::kIsTyped:
    case ExprKind::kHasLabels:
      return EvaluateUnary(expr, row, context);
    case ExprKind::kFunction:
      return EvaluateFunction(expr, row, context);
    case ExprKind::kCase:
    case ExprKind::kExtendedCase:
      return EvaluateCase(expr, row, context);
    case ExprKind::kCaseSubject:
      return *context.case_subject;
    case ExprKind::kListComprehension:
      return EvaluateListComprehension(expr, row, context);
    case ExprKind::kQuantifier:
      return EvaluateQuantifier(expr, row, context);
    case ExprKind::kReduce:
      return EvaluateReduce(expr, row, context);
    case ExprKind::kMapProjection:
      return EvaluateMapProjection(expr, row, context);
    case ExprKind::kOuter:
      return context.outer_rows.at(expr.slot2)[expr.slot];
    case ExprKind::kCountStar:
      break;
  }
  GRAPHDB_CHECK(false) << "an expression of kind " << static_cast<int>(expr.kind)
                       << " reached evaluation";
  __builtin_unreachable();
}

}  // namespace

absl::StatusOr<Ternary> TruthOfValue(const Datum& value) {
  if (value.is_null()) return Ternary::kUnknown;
  if (value.is_boolean()) return FromBool(value.boolean());
  if (value.is_list()) return FromBool(!value.list().empty());
  return WrongType("expected a boolean", value);
}

absl::StatusOr<int64_t> PlaceOfBound(const Datum& bound, int64_t size) {
  const std::optional<int64_t> place = IntegerArgument(bound);
  if (!place.has_value()) return WrongType("the bounds of a slice are integers", bound);
  return std::clamp<int64_t>(*place < 0 ? *place + size : *place, 0, size);
}

absl::StatusOr<const Expr*> ChooseBranch(const Expr& expr, Datum* row, EvalContext& context) {
  size_t at = 0;
  Datum subject;
  if (expr.has_subject) {
    GRAPHDB_ASSIGN_OR_RETURN(subject, Evaluate(*expr.args[at++], row, context));
  }
  const size_t end = expr.args.size() - (expr.has_else ? 1 : 0);
  for (; at < end; at += 2) {
    Ternary taken = Ternary::kFalse;
    if (expr.kind == ExprKind::kExtendedCase) {
      const Datum* const outer = std::exchange(context.case_subject, &subject);
      const absl::StatusOr<Ternary> passes = EvaluatePredicate(*expr.args[at], row, context);
      context.case_subject = outer;
      GRAPHDB_ASSIGN_OR_RETURN(taken, passes);
    } else if (expr.has_subject) {
      GRAPHDB_ASSIGN_OR_RETURN(const Datum when, Evaluate(*expr.args[at], row, context));
      GRAPHDB_RETURN_IF_ERROR(CountComparison(context, subject, 1, when));
      taken = Equals(subject, when);
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(taken, EvaluatePredicate(*expr.args[at], row, context));
    }
    if (taken == Ternary::kTrue) return expr.args[at + 1].get();
  }
  return expr.has_else ? expr.args[end].get() : nullptr;
}

Result CallAndCount(const FunctionSpec& spec, const Datum* args, size_t count,
                    EvalContext& context) {
  const size_t before = context.building;
  GRAPHDB_ASSIGN_OR_RETURN(Datum result, CallFunction(spec, context, args, count));
  if (spec.shares) return result;
  GRAPHDB_RETURN_IF_ERROR(CountCopy(context, result));
  GRAPHDB_RETURN_IF_ERROR(ReserveRest(result, before, context));
  return result;
}

Ternary CompareWith(Op op, const Datum& left, const Datum& right) {
  switch (op) {
    case Op::kEqual:
      return Equals(left, right);
    case Op::kNotEqual:
      return Not(Equals(left, right));
    case Op::kLess:
      return Compare(Comparison::kLess, left, right);
    case Op::kLessEqual:
      return Compare(Comparison::kLessEqual, left, right);
    case Op::kGreater:
      return Compare(Comparison::kGreater, left, right);
    default:
      return Compare(Comparison::kGreaterEqual, left, right);
  }
}

bool PassesLabelTest(const Expr& test, const std::vector<std::string>& labels) {
  return PassesLabels(test, [&](const std::string& name) {
    return std::binary_search(labels.begin(), labels.end(), name);
  });
}

Result Evaluate(const Expr& expr, Datum* row, EvalContext& context) {
  if (++context.spent >= context.interrupt_at) [[unlikely]] {
    context.work += context.limits->interrupt_work;
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 0));
  }
  const size_t before = context.building;
  Result result = Dispatch(expr, row, context);
  if (result.ok()) {
    KeepOnly(*result, before, context);
    return result;
  }
  context.building = before;
  if (!IsNeedsFetch(result.status())) result = WithOffset(result.status(), expr.begin);
  return result;
}

absl::StatusOr<Ternary> EvaluatePredicate(const Expr& expr, Datum* row, EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum value, Evaluate(expr, row, context));
  absl::StatusOr<Ternary> truth = TruthOfValue(value);
  if (!truth.ok()) return WithOffset(truth.status(), expr.begin);
  return truth;
}

}  // namespace graphdb::cypher
