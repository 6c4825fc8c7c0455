// Quantified paths and the selectors of shortest paths.
#include <utility>

#include "core/cypher/planner/planner_internal.h"

// NOLINTBEGIN(misc-no-recursion): the nesting of a statement is limited.
namespace graphdb::cypher {

PlanPtr Planner::PlanPaths(PlanPtr plan, const MatchClause& match) {
  if (match.search != nullptr) plan = Plan(std::move(plan), *match.search);
  std::vector<const PathPattern*> paths;
  paths.reserve(match.paths.size());
  for (const PathPattern& path : match.paths) paths.push_back(&path);
  if (!paths[0]->selector.has_value())
    return PlanPattern(std::move(plan), {{paths, match.where.get()}});
  counted_except_.reset();
  std::vector<PatternPart> parts = {{paths, nullptr}};
  if (match.where == nullptr || !IsPerMatch(*match.where)) {
    return PlanWhere(PlanSelection(std::move(plan), parts), match.where.get());
  }
  // The WHERE follows the selector, except for the guards that do not depend on the match.
  Match after{DescribePattern({{{}, match.where.get()}}, /*derives=*/false), {}};
  for (Conjunct* guard : GuardsOn(after, GivenBy(*plan))) {
    guard->done = true;
    parts.push_back({{}, guard->expr});
  }
  return TestReady(PlanSelection(std::move(plan), parts), after, /*all=*/true);
}

PlanPtr Planner::PlanSelection(PlanPtr plan, const std::vector<PatternPart>& parts) {
  const PathPattern& path = *parts[0].paths[0];
  if (SearchesFor(path)) return PlanPattern(std::move(plan), parts);
  auto node = Make<SelectPathsNode>(std::move(plan));
  node->path = &path;
  node->children.push_back(PlanPattern(ArgumentPlan(&node->argument), parts));
  return node;
}

void Planner::PlanRepetition(const RepeatedPattern& repeated, RepeatNode& node) {
  const std::set<int> bound = bound_;
  const double rows = rows_;
  const std::vector<NodePattern>& nodes = repeated.path.nodes;
  bound_.insert((node.reversed ? nodes.back() : nodes.front()).slot);
  node.children.push_back(PlanPattern(ArgumentPlan(&node.argument), {{{&repeated.path}, nullptr}}));
  bound_ = bound;
  rows_ = rows;
  for (const RepeatedPattern::Variable& variable : repeated.variables)
    bound_.insert(variable.list_slot);
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
