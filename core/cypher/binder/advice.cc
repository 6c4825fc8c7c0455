#include "core/cypher/binder/advice.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

namespace graphdb::cypher {
namespace {

void AppendVariables(const PathPattern& path, std::vector<absl::string_view>& to);

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
void AppendPatternVariables(const Expr& expr, std::vector<absl::string_view>& to) {
  if (expr.pattern != nullptr) AppendVariables(*expr.pattern, to);
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) AppendPatternVariables(*arg, to);
  }
  if (expr.subquery == nullptr) return;
  for (const SingleQuery& part : expr.subquery->parts) {
    for (const Clause& clause : part.clauses) {
      const auto* const match = std::get_if<MatchClause>(&clause.body);
      if (match == nullptr) continue;
      for (const PathPattern& path : match->paths) AppendVariables(path, to);
      if (match->where != nullptr) AppendPatternVariables(*match->where, to);
    }
  }
}

// As in Neo4j, the variables of the patterns within its properties and conditions count too.
// NOLINTNEXTLINE(misc-no-recursion)
void AppendVariables(const PathPattern& path, std::vector<absl::string_view>& to) {
  std::vector<const Expr*> exprs;
  ForEachExpr(path, [&exprs](const Expr& expr) { exprs.push_back(&expr); });
  for (const Expr* expr : exprs) AppendPatternVariables(*expr, to);
  for (const NodePattern& node : path.nodes) to.push_back(node.variable);
  for (const RelationshipPattern& hop : path.relationships) to.push_back(hop.variable);
}

// The number of groups of paths that share no variable with each other.
size_t CountComponents(const std::vector<PathPattern>& paths) {
  std::vector<size_t> parents(paths.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto root = [&parents](size_t path) {
    while (parents[path] != path) path = parents[path] = parents[parents[path]];
    return path;
  };
  size_t components = paths.size();
  std::map<absl::string_view, size_t> first_paths;
  for (size_t path = 0; path < paths.size(); ++path) {
    std::vector<absl::string_view> variables;
    AppendVariables(paths[path], variables);
    for (const absl::string_view variable : variables) {
      if (variable.empty()) continue;
      const size_t other = root(first_paths.emplace(variable, path).first->second);
      if (std::exchange(parents[root(path)], other) != other) --components;
    }
  }
  return components;
}

}  // namespace

void Advisor::Add(Notification notification) {
  const auto is_alike = [&](const Notification& other) { return other.code == notification.code; };
  if (std::ranges::none_of(advice_.notifications, is_alike)) {
    advice_.notifications.push_back(std::move(notification));
  }
}

void Advisor::NoteMatch(const MatchClause& match) {
  if (match.paths.size() < 2 || CountComponents(match.paths) < 2) return;
  Add({"CartesianProduct", "The statement builds a cartesian product",
       "the patterns of this MATCH share no variable, so each match of one is combined with each "
       "match of the others; connect them, unless that is intended",
       match.paths[0].begin});
}

void Advisor::NotePath(const PathPattern& path) {
  for (const NodePattern& node : path.nodes) {
    for (const std::string& label : node.labels) {
      NoteName(GraphName::Kind::kLabel, label, node.begin);
    }
    for (const ExprPtr& test : node.label_tests) NoteLabelTest(GraphName::Kind::kLabel, *test);
    NoteKeys(node.properties.get());
  }
  for (const RelationshipPattern& relationship : path.relationships) {
    for (const std::string& type : relationship.types) {
      NoteName(GraphName::Kind::kType, type, relationship.begin);
    }
    NoteKeys(relationship.properties.get());
  }
}

void Advisor::NoteAccess(const Expr& access, const StaticType& owner) {
  const auto kinds = static_cast<KindMask>(owner.mask & ~kNullBit);
  if (kinds != kNodeBit && kinds != kRelationshipBit) return;
  if (access.kind == ExprKind::kProperty) {
    return NoteName(GraphName::Kind::kPropertyKey, access.name, access.args[0]->end);
  }
  NoteLabelTest(kinds == kNodeBit ? GraphName::Kind::kLabel : GraphName::Kind::kType, access);
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
void Advisor::NoteLabelTest(GraphName::Kind kind, const Expr& test) {
  const bool has_names = test.kind == ExprKind::kHasLabels;
  if (!has_names && test.kind != ExprKind::kNot && test.kind != ExprKind::kOr) return;
  for (const std::string& name : test.names) NoteName(kind, name, test.begin);
  for (size_t i = has_names ? 1 : 0; i < test.args.size(); ++i) NoteLabelTest(kind, *test.args[i]);
}

void Advisor::NoteKeys(const Expr* properties) {
  if (properties == nullptr) return;
  for (const std::string& key : properties->names) {
    NoteName(GraphName::Kind::kPropertyKey, key, properties->begin);
  }
}

// The syntax tree has the position of what encloses a name, so the name is sought from there.
void Advisor::NoteName(GraphName::Kind kind, const std::string& name, uint32_t from) {
  const auto is_it = [&](const GraphName& known) {
    return known.kind == kind && known.name == name;
  };
  if (advice_.names.size() == kGraphNamesMax || std::ranges::any_of(advice_.names, is_it)) return;
  const size_t found = text_.find(name, from);
  const uint32_t offset = found == absl::string_view::npos ? from : static_cast<uint32_t>(found);
  advice_.names.push_back({kind, name, offset});
}

}  // namespace graphdb::cypher
