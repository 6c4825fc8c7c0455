// Rewrites that move a part of a clause to a place where a plan can compute it.
#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

ExprPtr SlotAt(int slot, uint32_t offset) {
  ExprPtr expr = MakeExpr(ExprKind::kSlot, offset);
  expr->slot = slot;
  return expr;
}

// Turns {key: value} into `element.key = value` in `where`, if a value holds a pattern.
void MoveProperties(ExprPtr& properties, const Expr& element, ExprPtr& where) {
  if (properties == nullptr || !HoldsPattern(*properties)) return;
  ExprPtr all = MakeExpr(ExprKind::kAnd, properties->begin);
  for (size_t i = 0; i < properties->args.size(); ++i) {
    Expr& test = *all->args.emplace_back(MakeExpr(ExprKind::kComparison, all->begin));
    test.ops = {Op::kEqual};
    test.args.push_back(MakeExpr(ExprKind::kProperty, all->begin, properties->names[i]));
    test.args[0]->args.push_back(Clone(element));
    test.args.push_back(std::move(properties->args[i]));
  }
  if (where != nullptr) all->args.push_back(std::move(where));
  where = std::move(all);
  properties = nullptr;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
bool HoldsPatternOutsideAggregates(const Expr& expr) {
  if (IsAggregate(expr)) return false;
  if (expr.pattern != nullptr || expr.subquery != nullptr) return true;
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr && HoldsPatternOutsideAggregates(*arg)) return true;
  }
  return false;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
void MoveAggregates(ExprPtr& expr, ProjectionClause& with) {
  if (IsAggregate(*expr)) return MoveToColumn(expr, with);
  for (ExprPtr& arg : expr->args) {
    if (arg != nullptr) MoveAggregates(arg, with);
  }
}

absl::Status CheckLet(const ProjectionClause& let, const Scope& scope) {
  for (const ReturnItem& item : let.items) {
    if (HasAggregate(*item.expr)) {
      return SyntaxError("InvalidAggregation", item.expr->begin, "LET cannot aggregate; use WITH");
    }
    if (std::ranges::find(scope, item.alias, &Symbol::name) == scope.end()) continue;
    return SyntaxError("VariableAlreadyBound", item.begin,
                       absl::StrCat("variable '", item.alias, "' is already bound"));
  }
  return absl::OkStatus();
}

}  // namespace

bool IsAggregate(const Expr& expr) {
  const FunctionSpec* const function =
      expr.kind == ExprKind::kFunction ? FindFunction(expr.name) : nullptr;
  return expr.kind == ExprKind::kCountStar ||
         (function != nullptr && function->kind == FunctionKind::kAggregate);
}

void MoveToColumn(ExprPtr& expr, ProjectionClause& with) {
  const bool variable = expr->kind == ExprKind::kVariable;
  const std::string name = variable ? expr->name : HiddenName(absl::StrCat(with.items.size()));
  const uint32_t begin = expr->begin;
  const auto same = [&name](const ReturnItem& item) { return item.alias == name; };
  if (!(variable && with.star) && std::none_of(with.items.begin(), with.items.end(), same)) {
    with.items.push_back({std::move(expr), name, true, begin});
  }
  expr = MakeExpr(ExprKind::kVariable, begin, name);
}

void MoveConditionsToWhere(PathPattern& path) {
  for (NodePattern& node : path.nodes) {
    MoveProperties(node.properties, *SlotAt(node.slot, node.begin), node.where);
  }
  for (RelationshipPattern& hop : path.relationships) {
    ExprPtr slot = SlotAt(hop.slot, hop.begin);
    if (!hop.variable_length) {
      MoveProperties(hop.properties, *slot, hop.where);
      continue;
    }
    const std::string each = hop.variable.empty() ? HiddenName("hop") : hop.variable;
    MoveProperties(hop.properties, *MakeExpr(ExprKind::kVariable, hop.begin, each), hop.where);
    if (hop.where == nullptr) continue;
    hop.variable = each;
    ExprPtr all = MakeExpr(ExprKind::kQuantifier, hop.begin, "all");
    all->names = {each};
    all->args.push_back(std::move(slot));
    all->args.push_back(std::move(hop.where));
    hop.where = std::move(all);
  }
}

std::vector<UnwindClause> HoistPatterns(PathPattern& merged) {
  std::vector<UnwindClause> hoisted;
  const auto hoist = [&hoisted](const ExprPtr& properties) {
    for (size_t i = 0; properties != nullptr && i < properties->args.size(); ++i) {
      ExprPtr& value = properties->args[i];
      if (!HoldsPattern(*value)) continue;
      const uint32_t begin = value->begin;
      UnwindClause& one = hoisted.emplace_back();
      one.variable = HiddenName(absl::StrCat("value at ", begin));
      one.list = MakeExpr(ExprKind::kList, begin);
      one.list->args.push_back(
          std::exchange(value, MakeExpr(ExprKind::kVariable, begin, one.variable)));
    }
  };
  for (const NodePattern& node : merged.nodes) hoist(node.properties);
  for (const RelationshipPattern& hop : merged.relationships) hoist(hop.properties);
  return hoisted;
}

std::optional<ProjectionClause> SplitOffAggregation(ProjectionClause& projection) {
  const auto mixes = [](const ReturnItem& item) {
    return HasAggregate(*item.expr) && HoldsPatternOutsideAggregates(*item.expr);
  };
  if (std::none_of(projection.items.begin(), projection.items.end(), mixes)) return std::nullopt;
  ProjectionClause with;
  with.star = projection.star;
  for (ReturnItem& item : projection.items) {
    if (HasAggregate(*item.expr)) {
      MoveAggregates(item.expr, with);
    } else {
      MoveToColumn(item.expr, with);
    }
  }
  for (SortItem& item : projection.order_by) MoveAggregates(item.expr, with);
  return with;
}

void AcceptNumbersAsElementIds(Expr& expr) {
  static constexpr absl::string_view kConversion = "graphdb.asElementId";
  const bool equality = expr.kind == ExprKind::kComparison && expr.ops.size() == 1 &&
                        (expr.ops[0] == Op::kEqual || expr.ops[0] == Op::kNotEqual);
  if (!equality && expr.kind != ExprKind::kIn) return;
  const auto calls = [](const ExprPtr& side, absl::string_view function) {
    return side->kind == ExprKind::kFunction && absl::EqualsIgnoreCase(side->name, function);
  };
  const bool on_left = calls(expr.args[0], "elementId");
  if (on_left == calls(expr.args[1], "elementId")) return;
  ExprPtr& other = expr.args[on_left ? 1 : 0];
  if (calls(other, kConversion) || other->literal.is_string()) return;
  auto call = std::make_unique<Expr>();
  call->kind = ExprKind::kFunction;
  call->name = std::string(kConversion);
  call->begin = other->begin;
  call->end = other->end;
  call->depth = static_cast<uint16_t>(other->depth + 1);
  call->args.push_back(std::move(other));
  other = std::move(call);
}

absl::StatusOr<std::optional<ProjectionClause>> SplitOff(Clause& clause, const Scope& scope,
                                                         bool is_first) {
  // The first clause has only one row.
  auto* const call = std::get_if<SubqueryClause>(&clause.body);
  if (call != nullptr && call->role == SubqueryClause::Role::kAllRows && !is_first) {
    return SplitOffRows(*call, scope);
  }
  auto* const projection = std::get_if<ProjectionClause>(&clause.body);
  if (projection == nullptr) return std::nullopt;
  if (projection->origin == ProjectionClause::Origin::kLet)
    GRAPHDB_RETURN_IF_ERROR(CheckLet(*projection, scope));
  if (!projection->group_by.has_value()) return SplitOffAggregation(*projection);
  return SplitOffGrouping(*projection, scope);
}

void CompareWithFound(CallClause& search) {
  std::string& variable = search.yields[0].variable;
  search.where = MakeExpr(ExprKind::kComparison, search.begin);
  search.where->ops = {Op::kEqual};
  search.where->args.push_back(MakeExpr(ExprKind::kVariable, search.begin, variable));
  variable = HiddenName(absl::StrCat("found at ", search.begin));
  search.where->args.push_back(MakeExpr(ExprKind::kVariable, search.begin, variable));
}

}  // namespace graphdb::cypher
