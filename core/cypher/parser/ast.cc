#include "core/cypher/parser/ast.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::cypher {

Expr::Expr() = default;
Expr::Expr(Expr&&) noexcept = default;
Expr& Expr::operator=(Expr&&) noexcept = default;
Expr::~Expr() = default;
PathPattern::PathPattern() = default;
PathPattern::~PathPattern() = default;
PathPattern::PathPattern(PathPattern&&) noexcept = default;
PathPattern& PathPattern::operator=(PathPattern&&) noexcept = default;

namespace {

ExprPtr CloneOrNull(const ExprPtr& expr) { return expr ? Clone(*expr) : nullptr; }

bool SameOrBothNull(const ExprPtr& a, const ExprPtr& b) {
  if (a == nullptr || b == nullptr) return a == b;
  return SameExpr(*a, *b);
}

// Letters of either case make the same function.
bool SameName(const Expr& a, const Expr& b) {
  return a.kind == ExprKind::kFunction ? absl::EqualsIgnoreCase(a.name, b.name) : a.name == b.name;
}

std::unique_ptr<PathPattern> ClonePattern(const PathPattern& from) {
  auto to = std::make_unique<PathPattern>();
  to->begin = from.begin;
  to->shortest = from.shortest;
  to->variable = from.variable;
  to->slot = from.slot;
  for (const NodePattern& node : from.nodes) {
    NodePattern& copy = to->nodes.emplace_back();
    copy.begin = node.begin;
    copy.variable = node.variable;
    copy.slot = node.slot;
    copy.bound = node.bound;
    copy.labels = node.labels;
    for (const ExprPtr& test : node.label_tests) copy.label_tests.push_back(Clone(*test));
    copy.properties = CloneOrNull(node.properties);
    copy.where = CloneOrNull(node.where);
  }
  for (const RelationshipPattern& relationship : from.relationships) {
    RelationshipPattern& copy = to->relationships.emplace_back();
    copy.begin = relationship.begin;
    copy.variable = relationship.variable;
    copy.slot = relationship.slot;
    copy.bound = relationship.bound;
    copy.direction = relationship.direction;
    copy.both_arrows = relationship.both_arrows;
    copy.types = relationship.types;
    copy.properties = CloneOrNull(relationship.properties);
    copy.where = CloneOrNull(relationship.where);
    copy.variable_length = relationship.variable_length;
    copy.min = relationship.min;
    copy.max = relationship.max;
  }
  return to;
}

bool SamePattern(const PathPattern& a, const PathPattern& b) {
  if (a.variable != b.variable || a.shortest != b.shortest || a.nodes.size() != b.nodes.size())
    return false;
  for (size_t i = 0; i < a.nodes.size(); ++i) {
    if (a.nodes[i].variable != b.nodes[i].variable || a.nodes[i].labels != b.nodes[i].labels ||
        !SameOrBothNull(a.nodes[i].properties, b.nodes[i].properties) ||
        !SameOrBothNull(a.nodes[i].where, b.nodes[i].where) ||
        !std::equal(a.nodes[i].label_tests.begin(), a.nodes[i].label_tests.end(),
                    b.nodes[i].label_tests.begin(), b.nodes[i].label_tests.end(), SameOrBothNull)) {
      return false;
    }
  }
  for (size_t i = 0; i < a.relationships.size(); ++i) {
    const RelationshipPattern& x = a.relationships[i];
    const RelationshipPattern& y = b.relationships[i];
    if (x.repeated != nullptr || y.repeated != nullptr) return false;
    if (x.variable != y.variable || x.types != y.types || x.direction != y.direction ||
        x.variable_length != y.variable_length || x.min != y.min || x.max != y.max ||
        !SameOrBothNull(x.properties, y.properties) || !SameOrBothNull(x.where, y.where)) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::string HiddenName(absl::string_view name) { return absl::StrCat(kHiddenPrefix, name); }

bool IsUpdate(const Clause& clause) {
  const auto& body = clause.body;
  return std::holds_alternative<CreateClause>(body) || std::holds_alternative<MergeClause>(body) ||
         std::holds_alternative<SetClause>(body) || std::holds_alternative<RemoveClause>(body) ||
         std::holds_alternative<DeleteClause>(body) || std::holds_alternative<ForeachClause>(body);
}

ExprPtr Clone(const Expr& from) {
  GRAPHDB_CHECK(from.subquery == nullptr) << "a subquery is not cloned";
  auto to = std::make_unique<Expr>();
  to->kind = from.kind;
  to->distinct = from.distinct;
  to->has_subject = from.has_subject;
  to->has_else = from.has_else;
  to->local = from.local;
  to->depth = from.depth;
  to->begin = from.begin;
  to->end = from.end;
  to->slot = from.slot;
  to->slot2 = from.slot2;
  to->function = from.function;
  to->literal = from.literal;
  to->name = from.name;
  to->names = from.names;
  to->ops = from.ops;
  to->type = from.type;
  for (const ExprPtr& arg : from.args) to->args.push_back(CloneOrNull(arg));
  if (from.pattern != nullptr) to->pattern = ClonePattern(*from.pattern);
  return to;
}

bool SameExpr(const Expr& a, const Expr& b) {
  if (a.kind != b.kind || !SameName(a, b) || a.names != b.names || a.ops != b.ops ||
      a.distinct != b.distinct || a.has_subject != b.has_subject || a.has_else != b.has_else ||
      a.args.size() != b.args.size()) {
    return false;
  }
  if (a.subquery != nullptr || b.subquery != nullptr) return false;
  if ((a.pattern == nullptr) != (b.pattern == nullptr)) return false;
  if (a.pattern != nullptr && !SamePattern(*a.pattern, *b.pattern)) return false;
  if (a.kind == ExprKind::kSlot && a.slot != b.slot) return false;
  if (a.kind == ExprKind::kLiteral &&
      (a.literal.kind() != b.literal.kind() || a.literal.ToString() != b.literal.ToString())) {
    return false;
  }
  for (size_t i = 0; i < a.args.size(); ++i) {
    if (!SameOrBothNull(a.args[i], b.args[i])) return false;
  }
  return true;
}

bool IsCsvPosition(const Expr& expr) {
  return expr.kind == ExprKind::kFunction && expr.args.empty() &&
         (absl::EqualsIgnoreCase(expr.name, "linenumber") ||
          absl::EqualsIgnoreCase(expr.name, "file"));
}

const Expr* ListOfAllReduce(const Expr& expr) {
  const bool is_one = expr.kind == ExprKind::kIndex && expr.name == kAllReduce;
  return is_one && expr.args[0]->kind == ExprKind::kReduce ? expr.args[0]->args[1].get() : nullptr;
}

ExprPtr MakeExpr(ExprKind kind, uint32_t offset, std::string name) {
  auto expr = std::make_unique<Expr>();
  expr->kind = kind;
  expr->begin = expr->end = offset;
  expr->name = std::move(name);
  return expr;
}

ExprPtr MakeLiteral(Datum value, uint32_t offset) {
  ExprPtr expr = MakeExpr(ExprKind::kLiteral, offset);
  expr->literal = std::move(value);
  return expr;
}

ProjectionClause ImpliedWith(bool star) {
  ProjectionClause with;
  with.origin = ProjectionClause::Origin::kImplied;
  with.star = star;
  return with;
}

void AddItem(ExprPtr expr, std::string alias, ProjectionClause& projection) {
  const uint32_t begin = expr->begin;
  projection.items.push_back({std::move(expr), std::move(alias), /*has_alias=*/true, begin});
}

bool IsVariable(const Expr& expr) {
  return expr.kind == ExprKind::kVariable || expr.kind == ExprKind::kSlot;
}

}  // namespace graphdb::cypher
