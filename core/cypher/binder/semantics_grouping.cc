// GROUP BY. The keys and the aggregations move into a WITH before the projection:
//
//   RETURN n.a + 1 AS x, count(*) AS c GROUP BY n.a, n.b
//   WITH n.a AS k0, n.b AS k1, count(*) AS k2 RETURN k0 + 1 AS x, k2 AS c
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): the depth of an expression is limited.
namespace graphdb::cypher {
namespace {

bool IsOwnName(const ReturnItem& item) {
  return item.expr->kind == ExprKind::kVariable && item.expr->name == item.alias;
}

// The variables of the patterns inside an expression. Unlike other uses of a name, a pattern would
// declare it anew if it were out of scope.
class PatternNames {
 public:
  void Add(const Expr* expr) {
    if (expr == nullptr) return;
    if (expr->pattern != nullptr) Add(*expr->pattern);
    if (expr->subquery != nullptr) Add(*expr->subquery);
    for (const ExprPtr& arg : expr->args) Add(arg.get());
  }

  std::set<std::string> names;

 private:
  void Add(const PathPattern& path) {
    for (const NodePattern& node : path.nodes) names.insert(node.variable);
    for (const RelationshipPattern& hop : path.relationships) names.insert(hop.variable);
    ForEachExpr(path, [this](const Expr& inner) { Add(&inner); });
  }

  void Add(const Query& query) {
    for (const SingleQuery& part : query.parts) {
      for (const Clause& clause : part.clauses) Add(clause);
    }
  }

  void Add(const Clause& clause) {
    if (const auto* match = std::get_if<MatchClause>(&clause.body)) {
      for (const PathPattern& path : match->paths) Add(path);
      Add(match->where.get());
    } else if (const auto* projection = std::get_if<ProjectionClause>(&clause.body)) {
      for (const ReturnItem& item : projection->items) Add(item.expr.get());
      for (const SortItem& item : projection->order_by) Add(item.expr.get());
      Add(projection->where.get());
    } else if (const auto* unwind = std::get_if<UnwindClause>(&clause.body)) {
      Add(unwind->list.get());
    } else if (const auto* call = std::get_if<SubqueryClause>(&clause.body)) {
      Add(*call->query);
    }
  }
};

class Grouping {
 public:
  Grouping(ProjectionClause& projection, const Scope& scope)
      : projection_(projection), scope_(scope) {}

  absl::StatusOr<ProjectionClause> Split() && {
    std::vector<std::string> renamed;
    for (const ReturnItem& item : projection_.items) {
      if (!IsOwnName(item)) renamed.push_back(item.alias);
    }
    std::vector<ExprPtr> keys = *std::exchange(projection_.group_by, std::nullopt);
    for (ExprPtr& key : keys) GRAPHDB_RETURN_IF_ERROR(AddKey(key));
    keys_ = with_.items.size();
    for (ReturnItem& item : projection_.items) GRAPHDB_RETURN_IF_ERROR(Replace(item.expr, {}));
    for (SortItem& item : projection_.order_by) {
      // As without GROUP BY, a whole expression may mean what the name of a column was before.
      if (item.expr->kind != ExprKind::kVariable && ReplaceKey(item.expr, {})) continue;
      GRAPHDB_RETURN_IF_ERROR(Replace(item.expr, renamed));
    }
    if (projection_.where != nullptr) GRAPHDB_RETURN_IF_ERROR(Replace(projection_.where, renamed));
    if (with_.items.size() == keys_) {
      ExprPtr rows = MakeExpr(ExprKind::kCountStar, 0);
      MoveToColumn(rows, with_);
    }
    return std::move(with_);
  }

 private:
  // The name of a column stands for its expression.
  absl::Status AddKey(ExprPtr& key) {
    ExprPtr* expr = &key;
    for (ReturnItem& item : projection_.items) {
      if (key->kind == ExprKind::kVariable && item.alias == key->name) expr = &item.expr;
    }
    if (HasAggregate(**expr)) {
      return SyntaxError("InvalidAggregation", key->begin, "a key of GROUP BY cannot aggregate");
    }
    MoveToColumn(*expr, with_);
    return absl::OkStatus();
  }

  // `inner` are the names that mean something else here than in the keys.
  bool ReplaceKey(ExprPtr& expr, const std::vector<std::string>& inner) const {
    for (size_t i = 0; i < keys_; ++i) {
      const ReturnItem& key = with_.items[i];
      const auto is_in_key = [&key](const std::string& name) { return Mentions(*key.expr, name); };
      if (!SameExpr(*key.expr, *expr) || std::ranges::any_of(inner, is_in_key)) continue;
      expr = MakeExpr(ExprKind::kVariable, expr->begin, key.alias);
      return true;
    }
    return false;
  }

  absl::Status Replace(ExprPtr& expr, const std::vector<std::string>& inner) {
    if (IsAggregate(*expr)) {
      MoveToColumn(expr, with_);
      return absl::OkStatus();
    }
    if (ReplaceKey(expr, inner)) return absl::OkStatus();
    PatternNames used;
    if (expr->pattern != nullptr || expr->subquery != nullptr) used.Add(expr.get());
    if (expr->kind == ExprKind::kVariable) used.names.insert(expr->name);
    for (const std::string& name : used.names) {
      if (!IsLost(name) || std::ranges::find(inner, name) != inner.end()) continue;
      return SyntaxError(
          "AmbiguousAggregationExpression", expr->begin,
          absl::StrCat("'", name, "' is used outside an aggregation but is no key of GROUP BY"));
    }
    // The tests of a label expression have no operand of their own.
    const size_t count = expr->kind == ExprKind::kHasLabels ? 1 : expr->args.size();
    for (size_t i = 0; i < count; ++i) {
      if (expr->args[i] == nullptr) continue;
      std::vector<std::string> names = NamesInside(*expr, i);
      names.insert(names.end(), inner.begin(), inner.end());
      GRAPHDB_RETURN_IF_ERROR(Replace(expr->args[i], names));
    }
    return absl::OkStatus();
  }

  // Whether the variable ends at the WITH.
  bool IsLost(const std::string& name) const {
    return std::ranges::find(with_.items, name, &ReturnItem::alias) == with_.items.end() &&
           std::ranges::any_of(scope_, [&name](const Symbol& symbol) {
             return symbol.name == name && !symbol.pinned;
           });
  }

  ProjectionClause& projection_;
  const Scope& scope_;
  ProjectionClause with_ = ImpliedWith(/*star=*/false);
  size_t keys_ = 0;  // the first items of with_
};

}  // namespace

absl::StatusOr<ProjectionClause> SplitOffGrouping(ProjectionClause& projection,
                                                  const Scope& scope) {
  return Grouping(projection, scope).Split();
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
