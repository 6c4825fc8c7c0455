#include "core/cypher/planner/point_write.h"

#include <algorithm>
#include <string>
#include <variant>

#include "absl/strings/match.h"

namespace graphdb::cypher {
namespace {

std::optional<NamedNode::Operand> KnownOperand(const Expr& expr) {
  if (expr.kind == ExprKind::kParameter) return NamedNode::Operand{expr.name, {}};
  if (expr.kind == ExprKind::kLiteral) return NamedNode::Operand{"", expr.literal};
  return std::nullopt;
}

void NoteEquality(const Expr& subject, const Expr& value, const std::string& variable,
                  NamedNode* node) {
  const std::optional<NamedNode::Operand> operand = KnownOperand(value);
  const bool is_id =
      subject.kind == ExprKind::kFunction && (absl::EqualsIgnoreCase(subject.name, "id") ||
                                              absl::EqualsIgnoreCase(subject.name, "elementId"));
  if (!operand.has_value() || (!is_id && subject.kind != ExprKind::kProperty)) return;
  if (subject.args.size() != 1 || subject.args[0]->kind != ExprKind::kVariable ||
      subject.args[0]->name != variable) {
    return;
  }
  if (is_id) {
    node->id = operand;
  } else {
    node->properties.emplace_back(subject.name, *operand);
  }
}

void NoteEqualities(const Expr* where, const std::string& variable, NamedNode* node) {
  const auto note = [&](const Expr& test) {
    if (test.kind != ExprKind::kComparison || test.ops.size() != 1 || test.ops[0] != Op::kEqual) {
      return;
    }
    NoteEquality(*test.args[0], *test.args[1], variable, node);
    NoteEquality(*test.args[1], *test.args[0], variable, node);
  };
  if (where == nullptr) return;
  if (where->kind != ExprKind::kAnd) return note(*where);
  for (const ExprPtr& conjunct : where->args) note(*conjunct);
}

std::optional<NamedNode> NodeNamedIn(const PathPattern& path, const Expr* where) {
  if (path.nodes.size() != 1) return std::nullopt;
  const NodePattern& pattern = path.nodes[0];
  NamedNode node{.id = {}, .labels = pattern.labels, .properties = {}};
  if (pattern.properties != nullptr && pattern.properties->kind == ExprKind::kMap) {
    for (size_t i = 0; i < pattern.properties->names.size(); ++i) {
      if (const auto operand = KnownOperand(*pattern.properties->args[i])) {
        node.properties.emplace_back(pattern.properties->names[i], *operand);
      }
    }
  }
  NoteEqualities(pattern.where.get(), pattern.variable, &node);
  NoteEqualities(where, pattern.variable, &node);
  if (!node.id.has_value() && (node.labels.empty() || node.properties.empty())) return std::nullopt;
  return node;
}

bool StaysAtNode(const Clause& clause) {
  if (const auto* const deletion = std::get_if<DeleteClause>(&clause.body)) {
    return !deletion->detach;
  }
  return std::holds_alternative<SetClause>(clause.body) ||
         std::holds_alternative<RemoveClause>(clause.body) ||
         std::holds_alternative<ProjectionClause>(clause.body);
}

}  // namespace

std::optional<NamedNode> NodeOfPointWrite(const Statement& statement) {
  if (statement.explain || statement.profile || statement.query.parts.size() != 1) {
    return std::nullopt;
  }
  const std::vector<Clause>& clauses = statement.query.parts[0].clauses;
  if (clauses.empty() || !std::all_of(clauses.begin() + 1, clauses.end(), StaysAtNode) ||
      std::ranges::none_of(clauses, IsUpdate)) {
    return std::nullopt;
  }
  if (const auto* const merge = std::get_if<MergeClause>(&clauses[0].body)) {
    return NodeNamedIn(merge->path, nullptr);
  }
  const auto* const match = std::get_if<MatchClause>(&clauses[0].body);
  if (match == nullptr || match->paths.size() != 1 || match->search != nullptr) return std::nullopt;
  return NodeNamedIn(match->paths[0], match->where.get());
}

}  // namespace graphdb::cypher
