// The operators that match a pattern on an image of the graph.
#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/planner/planner_internal.h"

namespace graphdb::cypher {
namespace {

// They bound the time of planning.
constexpr Threshold kClausesJoinedMax{"joined-clauses", 8};
constexpr Threshold kClausesAheadMax{"clauses-ahead", 8};

// Whether it may be matched in any order with another such clause: no condition can fail on a row
// that the other clause would have removed, and nothing depends on a whole path or relationship.
bool MayBeJoined(const MatchClause& match) {
  bool may = !match.optional && (match.where == nullptr || !MayFail(*match.where));
  for (const PathPattern& path : match.paths) {
    may =
        may && path.slot == kNoSlot && path.shortest == Shortest::kNo && !path.selector.has_value();
    for (const RelationshipPattern& hop : path.relationships) {
      may = may && !hop.bound && !hop.variable_length;
    }
    ForEachExpr(path, [&may](const Expr& expr) {
      const auto is_constant = [](const ExprPtr& value) {
        return value->kind == ExprKind::kLiteral || value->kind == ExprKind::kParameter;
      };
      may = may && (expr.kind == ExprKind::kMap
                        ? std::all_of(expr.args.begin(), expr.args.end(), is_constant)
                        : !MayFail(expr));
    });
  }
  return may;
}

// If the clauses lead to a projection that only counts equal rows: the slots that they read. It is
// for estimates; NarrowHops decides what is counted.
std::optional<std::set<int>> ReadBeforeCounting(absl::Span<const Clause> clauses) {
  std::set<int> slots;
  for (const Clause& clause : clauses.first(std::min(clauses.size(), kClausesAheadMax()))) {
    if (const auto* match = std::get_if<MatchClause>(&clause.body)) {
      if (match->where != nullptr) AppendNeeds(*match->where, slots);
      for (const PathPattern& path : match->paths) {
        for (const NodePattern& node : path.nodes) slots.insert(node.slot);
        ForEachExpr(path, [&slots](const Expr& expr) { AppendNeeds(expr, slots); });
      }
      continue;
    }
    const auto* projection = std::get_if<ProjectionClause>(&clause.body);
    if (projection == nullptr || !(projection->aggregates || projection->distinct)) break;
    for (const ExprPtr& key : projection->keys) AppendNeeds(*key, slots);
    for (const ExprPtr& call : projection->aggregations) {
      if (!TakesWeights(*call)) return std::nullopt;
      if (call->kind == ExprKind::kCountStar) continue;
      const bool counts_variable =
          !call->distinct && IsVariable(*call->args[0]) && call->function->name == "count";
      if (!counts_variable) AppendNeeds(*call, slots);
    }
    for (const ReturnItem& item : projection->items) {
      if (!projection->aggregates) AppendNeeds(*item.expr, slots);
    }
    return slots;
  }
  return std::nullopt;
}

// The labels of the conditions that only test labels of the node, which are then done.
std::vector<std::string> TakeLabels(std::vector<Conjunct>& conjuncts, int slot) {
  std::vector<std::string> labels;
  for (Conjunct& conjunct : conjuncts) {
    const Expr& test = *conjunct.expr;
    if (conjunct.done || test.kind != ExprKind::kHasLabels || test.args.size() != 1 ||
        !IsVariable(*test.args[0]) || test.args[0]->slot != slot) {
      continue;
    }
    labels.insert(labels.end(), test.names.begin(), test.names.end());
    conjunct.done = true;
  }
  return labels;
}

}  // namespace

PlanPtr Planner::PlanMatches(PlanPtr plan, absl::Span<const Clause>* clauses) {
  const MatchClause& first = std::get<MatchClause>(clauses->front().body);
  std::vector<PatternPart> parts;
  for (const Clause& clause : clauses->first(std::min(clauses->size(), kClausesJoinedMax()))) {
    const auto* const match = std::get_if<MatchClause>(&clause.body);
    if (match == nullptr || !MayBeJoined(*match)) break;
    PatternPart& part = parts.emplace_back(PatternPart{{}, match->where.get()});
    for (const PathPattern& path : match->paths) part.paths.push_back(&path);
  }
  clauses->remove_prefix(std::max<size_t>(parts.size(), 1));
  if (!clauses->empty()) counted_except_ = ReadBeforeCounting(*clauses);
  return parts.empty() ? Plan(std::move(plan), first) : PlanPattern(std::move(plan), parts);
}

PlanPtr Planner::PlanImageStart(PlanPtr plan, Match& match, const Step& step) {
  const int slot = match.pattern.nodes[step.index].slot;
  std::vector<Conjunct>& conjuncts = match.pattern.conjuncts;
  auto scan = Make<ImageScanNode>(nullptr);
  scan->slot = slot;
  scan->labels = TakeLabels(conjuncts, slot);
  scan->estimate = statistics_.Nodes(RarestLabel(match.pattern.nodes[step.index], statistics_));
  if (As<SingleRowNode>(plan.get()) != nullptr) {
    bound_.insert(slot);
    return scan;
  }
  return PlanJoin(std::move(plan), std::move(scan), match, step);
}

void Planner::AddImageTests(Match& match, const Step& step, ImageExpandNode& node) {
  if (node.into) return;
  node.end_labels = TakeLabels(match.pattern.conjuncts, node.to_slot);
  if (!step.meets.has_value()) return;
  const PatternHop& later = match.pattern.hops[*step.meets];
  const bool from_left = match.pattern.nodes[later.right].slot == node.to_slot;
  node.meeting = {match.pattern.nodes[from_left ? later.left : later.right].slot,
                  DirectionFrom(*later.relationship, from_left), later.relationship->types};
  node.estimate = std::min(node.estimate, step.flow);
}

PlanPtr Planner::PlanCombine(PlanPtr plan, const Step& step) {
  const bool combines = step.combine != Step::Combine::kNo ||
                        (statistics_.of_image() && GRAPHDB_BUGGIFY("query.needless_combine"));
  if (!combines) return plan;
  auto combine = Make<CombineNode>(std::move(plan));
  combine->hashes = step.combine != Step::Combine::kNeighbors;
  combine->distinct_rows = std::max(step.flow, 1.0);
  combine->hidden = true;  // until NarrowHops allows it
  return combine;
}

}  // namespace graphdb::cypher
