#include "core/cypher/planner/planner.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/check.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/planner/planner_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// Estimates for what the catalog says nothing about.
constexpr double kListItems = 10;
constexpr double kFilterShare = 0.5;

// Patterns and subqueries inside an expression, innermost not included: they
// are planned with the one that holds them.
void AppendSubqueries(const Expr& expr, std::vector<const Expr*>& to) {
  if (expr.kind == ExprKind::kPatternPredicate || expr.kind == ExprKind::kSubquery ||
      expr.kind == ExprKind::kPatternComprehension || expr.planned) {
    to.push_back(&expr);
    return;
  }
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) AppendSubqueries(*arg, to);
  }
}

bool HasProjection(const Query& query) {
  if (query.parts.size() != 1) return true;
  for (const Clause& clause : query.parts[0].clauses) {
    if (!std::holds_alternative<MatchClause>(clause.body)) return true;
  }
  return false;
}

ExprPtr SlotExpr(int slot) {
  auto expr = std::make_unique<Expr>();
  expr->kind = ExprKind::kSlot;
  expr->slot = slot;
  return expr;
}

// Rows that consist of these slots.
PlanPtr ColumnsOf(PlanPtr plan, const std::vector<int>& slots) {
  auto columns = std::make_unique<ProjectNode>();
  for (const int slot : slots) {
    columns->owned.push_back(SlotExpr(slot));
    columns->exprs.push_back(columns->owned.back().get());
    columns->slots.push_back(static_cast<int>(columns->slots.size()));
  }
  columns->width = columns->slots.size();
  columns->children.push_back(std::move(plan));
  return columns;
}

absl::StatusOr<PlanPtr> PlanOnce(const Statement& statement, const Analysis& analysis,
                                 const PrepareOptions& options, PathUses& uses) {
  Planner planner(analysis, options, uses);
  PlanPtr plan = planner.PlanQuery(statement.query, -1);
  if (!planner.status().ok()) return RenderError(planner.status(), statement.text);
  if (!options.optimize) return plan;
  const Statistics statistics(options.catalog);
  if (!statistics.of_image()) RewriteStart(plan, statistics, analysis.writes);
  NarrowHops(*plan, analysis.writes, statistics.of_image());
  if (statistics.of_image()) ChooseSplits(*plan, options.limits);
  return plan;
}

}  // namespace

absl::StatusOr<PlanPtr> MakePlan(const Statement& statement, const Analysis& analysis,
                                 const PrepareOptions& options) {
  PathUses uses;
  absl::StatusOr<PlanPtr> plan = PlanOnce(statement, analysis, options, uses);
  if (!plan.ok() || !options.optimize || !uses.WantsSearch()) return plan;
  uses.is_second_plan = true;
  return PlanOnce(statement, analysis, options, uses);
}

PlanPtr Planner::PlanQuery(const Query& query, int argument) {
  if (query.parts.size() == 1) return PlanSingle(query.parts[0], argument);
  auto all = std::make_unique<UnionNode>();
  all->columns = query.columns.size();
  const std::set<int> bound = bound_;
  const double rows_before = rows_;
  double rows = 0;
  for (const SingleQuery& part : query.parts) {
    bound_ = bound;
    rows_ = rows_before;
    PlanPtr plan = PlanSingle(part, argument);
    if (!part.column_slots.empty()) plan = ColumnsOf(std::move(plan), part.column_slots);
    all->children.push_back(std::move(plan));
    rows += rows_;
  }
  if (statistics_.known()) all->estimate = rows;
  all->width = all->columns;
  if (query.union_all) return all;
  auto distinct = std::make_unique<DistinctNode>();
  distinct->columns = distinct->width = all->columns;
  distinct->estimate = all->estimate;
  distinct->children.push_back(std::move(all));
  return distinct;
}

PlanPtr Planner::PlanSingle(const SingleQuery& query, int argument) {
  layout_ = query.layout_in;
  PlanPtr plan;
  if (argument == kNoArgument) {
    plan = Make<SingleRowNode>(nullptr);
  } else {
    auto leaf = Make<ArgumentNode>(nullptr);
    leaf->id = argument;
    plan = std::move(leaf);
  }
  for (absl::Span<const Clause> rest = query.clauses; !rest.empty();) {
    if (statistics_.of_image() && std::holds_alternative<MatchClause>(rest.front().body)) {
      plan = PlanMatches(std::move(plan), &rest);
    } else {
      plan = PlanClause(std::move(plan), rest.front());
      const auto* const subquery = std::get_if<SubqueryClause>(&rest.front().body);
      rest.remove_prefix(1);
      if (subquery != nullptr && subquery->batches.has_value() && !rest.empty()) {
        plan = PlanAfterBatches(std::move(plan), subquery->batches->graph_reads);
      }
    }
  }
  const auto* call = std::get_if<CallClause>(&query.clauses.back().body);
  if (call == nullptr || !call->stands_alone) return plan;
  std::vector<int> slots;
  slots.reserve(call->yields.size());
  for (const CallClause::Yield& yield : call->yields) slots.push_back(yield.slot);
  return ColumnsOf(std::move(plan), slots);
}

PlanPtr Planner::PlanClause(PlanPtr plan, const Clause& clause) {
  return std::visit([&](const auto& body) { return Plan(std::move(plan), body); }, clause.body);
}

void Planner::BindPath(const PathPattern& path) {
  for (const NodePattern& node : path.nodes) bound_.insert(node.slot);
  for (const RelationshipPattern& relationship : path.relationships) {
    bound_.insert(relationship.slot);
  }
  if (path.slot != kNoSlot) bound_.insert(path.slot);
}

PlanPtr Planner::Plan(PlanPtr plan, const MatchClause& match) {
  if (!match.optional) return PlanPaths(std::move(plan), match);
  auto apply = Make<ApplyNode>(std::move(plan));
  apply->mode = ApplyNode::Mode::kOptional;
  apply->row_slot = match.row_slot;
  PlanPtr inner = ArgumentPlan(&apply->argument);
  const double rows = rows_;
  apply->children.push_back(PlanPaths(std::move(inner), match));
  rows_ = std::max(rows_, rows);
  if (statistics_.known()) apply->estimate = rows_;
  return apply;
}

PlanPtr Planner::ArgumentPlan(int* id) {
  *id = arguments_++;
  auto leaf = Make<ArgumentNode>(nullptr);
  leaf->id = *id;
  return leaf;
}

PlanPtr Planner::PlanSubqueries(PlanPtr plan, const std::vector<const Expr*>& exprs) {
  std::vector<const Expr*> found;
  for (const Expr* expr : exprs) AppendSubqueries(*expr, found);
  for (const Expr* expr : found) plan = PlanSubquery(std::move(plan), *expr);
  return plan;
}

PlanPtr Planner::PlanSubquery(PlanPtr plan, const Expr& expr) {
  if (expr.kind == ExprKind::kReduce) return PlanReduce(std::move(plan), expr);
  const std::set<int> bound = bound_;
  const int layout = layout_;
  const double rows = rows_;
  if (expr.planned) plan = PlanSubqueries(std::move(plan), {expr.args[0].get()});
  auto apply = Make<ApplyNode>(std::move(plan));
  apply->row_slot = expr.slot2;
  apply->result_slot = expr.slot;
  apply->mode = ApplyNode::Mode::kExists;
  PlanPtr inner;
  if (expr.planned) {
    inner = PlanComprehension(*apply, expr);
  } else if (expr.kind == ExprKind::kSubquery) {
    if (expr.name == "count") apply->mode = ApplyNode::Mode::kCount;
    if (expr.name == "collect") apply->mode = ApplyNode::Mode::kCollect;
    apply->argument = arguments_++;
    apply->query = expr.subquery.get();
    apply->row_by_row = HasProjection(*expr.subquery);
    if (!apply->row_by_row && expr.subquery->parts[0].clauses.size() == 1) {
      counted_except_.emplace();
    }
    inner = PlanQuery(*expr.subquery, apply->argument);
  } else {
    inner = ArgumentPlan(&apply->argument);
    const bool comprehension = expr.kind == ExprKind::kPatternComprehension;
    if (!comprehension) counted_except_.emplace();
    inner = PlanPattern(std::move(inner),
                        {{{expr.pattern.get()}, comprehension ? expr.args[0].get() : nullptr}});
    if (comprehension) {
      apply->mode = ApplyNode::Mode::kCollect;
      apply->item = expr.args[1].get();
      inner = PlanSubqueries(std::move(inner), {apply->item});
    }
  }
  apply->children.push_back(std::move(inner));
  bound_ = bound;
  layout_ = layout;
  rows_ = rows;
  return apply;
}

// [x IN list WHERE p | e] as rows: one per item, so that patterns inside are
// matched for all items at once.
PlanPtr Planner::PlanComprehension(ApplyNode& apply, const Expr& expr) {
  const bool quantifier = expr.kind == ExprKind::kQuantifier;
  apply.mode = ApplyNode::Mode::kCollect;
  apply.result_slot = expr.result_slot;
  apply.list = expr.args[0].get();
  apply.item = quantifier ? expr.args[1].get() : expr.args[2].get();
  if (apply.item == nullptr) {
    apply.owned_item = SlotExpr(expr.slot);
    apply.item = apply.owned_item.get();
  }
  PlanPtr inner = ArgumentPlan(&apply.argument);
  auto unwind = Make<UnwindNode>(std::move(inner));
  unwind->list = expr.args[0].get();
  unwind->slot = expr.slot;
  bound_.insert(expr.slot);
  inner = PlanWhere(std::move(unwind), quantifier ? nullptr : expr.args[1].get());
  return PlanSubqueries(std::move(inner), {apply.item});
}

PlanPtr Planner::PlanWhere(PlanPtr plan, const Expr* where) {
  if (where == nullptr) return plan;
  plan = PlanSubqueries(std::move(plan), {where});
  rows_ = std::max(1.0, rows_ * kFilterShare);
  auto filter = Make<FilterNode>(std::move(plan));
  filter->predicates.push_back(where);
  return filter;
}

PlanPtr Planner::Plan(PlanPtr plan, const UnwindClause& unwind) {
  plan = PlanSubqueries(std::move(plan), {unwind.list.get()});
  const size_t items = unwind.list->kind == ExprKind::kList ? unwind.list->args.size() : 0;
  rows_ = std::min(rows_ * (items > 0 ? static_cast<double>(items) : kListItems), kRowsMax);
  auto node = Make<UnwindNode>(std::move(plan));
  node->list = unwind.list.get();
  node->slot = unwind.slot;
  bound_.insert(unwind.slot);
  return node;
}

PlanPtr Planner::Plan(PlanPtr plan, const CreateClause& create) {
  std::vector<const Expr*> exprs;
  for (const PathPattern& path : create.paths) AppendExprs(path, exprs);
  plan = PlanSubqueries(std::move(plan), exprs);
  auto node = Make<CreateNode>(std::move(plan));
  for (const PathPattern& path : create.paths) {
    node->paths.push_back(&path);
    BindPath(path);
  }
  return node;
}

PlanPtr Planner::Plan(PlanPtr plan, const SetClause& set) {
  return PlanItems(std::move(plan), set.items, /*remove=*/false);
}

PlanPtr Planner::Plan(PlanPtr plan, const RemoveClause& remove) {
  return PlanItems(std::move(plan), remove.items, /*remove=*/true);
}

PlanPtr Planner::Plan(PlanPtr plan, const MergeClause& merge) {
  for (const UnwindClause& value : merge.hoisted) plan = Plan(std::move(plan), value);
  auto node = Make<MergeNode>(std::move(plan));
  node->merge = &merge;
  const Expr* properties = merge.path.nodes[0].properties.get();
  node->batched = options_.optimize && merge.path.nodes.size() == 1 && merge.path.slot == kNoSlot &&
                  properties != nullptr && !Draws(*properties) &&
                  merge.path.nodes[0].dynamic_labels == nullptr;
  if (merge.path.relationships.size() == 1 && merge.path.relationships[0].dynamic_type == nullptr) {
    // What one row sets could change the properties that a later row asks for.
    const Expr* const asked = merge.path.relationships[0].properties.get();
    const bool stable =
        asked == nullptr || (!Draws(*asked) && merge.on_create.empty() && merge.on_match.empty());
    node->by_pairs = options_.optimize && stable && IsBound(merge.path.nodes[0].slot) &&
                     IsBound(merge.path.nodes[1].slot);
  }
  const double rows = rows_;
  PlanPtr inner = ArgumentPlan(&node->argument);
  node->children.push_back(
      PlanPattern(std::move(inner), {{{&merge.path}, nullptr}}, /*keys_first=*/true));
  rows_ = rows;
  BindPath(merge.path);
  node->on_create = PlanMergeItems(*node, merge.on_create);
  node->on_match = PlanMergeItems(*node, merge.on_match);
  return node;
}

PlanPtr Planner::Plan(PlanPtr plan, const DeleteClause& clause) {
  std::vector<const Expr*> exprs;
  for (const ExprPtr& target : clause.targets) exprs.push_back(target.get());
  plan = PlanSubqueries(std::move(plan), exprs);
  auto node = Make<DeleteNode>(std::move(plan));
  node->detach = clause.detach;
  node->targets = std::move(exprs);
  node->offset = clause.targets[0]->begin;
  return node;
}

// It is the first clause and has no input.
PlanPtr Planner::Plan(PlanPtr, const CommandClause& command) {
  auto node = Make<CommandNode>(nullptr);
  node->command = &command;
  bound_.insert(command.slots.begin(), command.slots.end());
  return node;
}

// Rows of the new layout: groups where there are aggregations, then columns.
PlanPtr Planner::PlanProjected(PlanPtr plan, const ProjectionClause& projection) {
  std::vector<const Expr*> before;
  if (projection.aggregates) {
    for (const ExprPtr& key : projection.keys) before.push_back(key.get());
    for (const ExprPtr& call : projection.aggregations) before.push_back(call.get());
  } else {
    for (const ReturnItem& item : projection.items) before.push_back(item.expr.get());
  }
  plan = PlanSubqueries(std::move(plan), before);
  if (projection.aggregates) {
    layout_ = projection.layout_groups;
    rows_ = projection.keys.empty() ? 1 : std::sqrt(rows_);
    auto aggregate = Make<AggregateNode>(std::move(plan));
    for (const ExprPtr& key : projection.keys) aggregate->keys.push_back(key.get());
    for (const ExprPtr& call : projection.aggregations) aggregate->calls.push_back(call.get());
    plan = std::move(aggregate);
  }
  layout_ = projection.layout_out;
  auto project = Make<ProjectNode>(std::move(plan));
  bound_.clear();
  for (const ReturnItem& item : projection.items) {
    project->slots.push_back(static_cast<int>(project->exprs.size()));
    project->exprs.push_back(item.expr.get());
  }
  for (size_t i = 0; i < projection.hidden.size(); ++i) {
    project->exprs.push_back(projection.hidden[i].get());
    project->slots.push_back(projection.hidden_slots[i]);
  }
  bound_.insert(project->slots.begin(), project->slots.end());
  return project;
}

PlanPtr Planner::Plan(PlanPtr plan, const ProjectionClause& projection) {
  plan = PlanProjected(std::move(plan), projection);
  if (projection.distinct) {
    auto distinct = Make<DistinctNode>(std::move(plan));
    distinct->columns = projection.items.size();
    plan = std::move(distinct);
  }
  if (!projection.order_by.empty()) {
    std::vector<const Expr*> keys;
    for (const SortItem& item : projection.order_by) keys.push_back(item.expr.get());
    plan = PlanSubqueries(std::move(plan), keys);
    auto sort = Make<SortNode>(std::move(plan));
    sort->keys = std::move(keys);
    for (const SortItem& item : projection.order_by) sort->descending.push_back(item.descending);
    plan = std::move(sort);
  }
  if (projection.skip != nullptr || projection.limit != nullptr) {
    if (projection.limit != nullptr && projection.limit->literal.is_integer()) {
      rows_ = std::clamp(projection.limit->literal.number(), 1.0, std::max(rows_, 1.0));
    }
    auto paginate = Make<PaginateNode>(std::move(plan));
    paginate->skip = projection.skip.get();
    paginate->limit = projection.limit.get();
    paginate->drains = after_batches_;
    plan = std::move(paginate);
  }
  return PlanWhere(std::move(plan), projection.where.get());
}

}  // namespace graphdb::cypher
