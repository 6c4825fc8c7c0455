// CALL, FOREACH, LOAD CSV, and reduce() and items of SET with a pattern inside.
#include <algorithm>
#include <utility>

#include "core/cypher/library/builtin_procedures.h"
#include "core/cypher/operators/after_batches.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/planner/planner_internal.h"

namespace graphdb::cypher {
namespace {

std::vector<const Expr*> ExprsOf(std::span<const SetItem> items) {
  std::vector<const Expr*> exprs;
  AppendExprs(items, exprs);
  return exprs;
}

bool HasPatterns(std::span<const SetItem> items) {
  return std::ranges::any_of(ExprsOf(items), [](const Expr* expr) { return NeedsPlan(*expr); });
}

// A pattern must see what the earlier items have changed, so each run that has one begins a stage.
std::vector<std::span<const SetItem>> StagesOf(std::span<const SetItem> items, bool remove) {
  std::vector<std::span<const SetItem>> stages;
  while (!items.empty()) {
    size_t length = LengthOfRun(items, remove);
    while (length < items.size()) {
      const size_t next = LengthOfRun(items.subspan(length), remove);
      if (HasPatterns(items.subspan(length, next))) break;
      length += next;
    }
    stages.push_back(items.first(length));
    items = items.subspan(length);
  }
  return stages;
}

}  // namespace

PlanPtr Planner::PlanInner(const Query& query, int argument) {
  const std::set<int> bound = bound_;
  const int layout = layout_;
  const double rows = std::exchange(rows_, 1);
  PlanPtr inner = PlanQuery(query, argument);
  if (argument == kNoArgument && options_.optimize && !statistics_.of_image()) {
    RewriteStart(inner, statistics_, analysis_.writes);
  }
  bound_ = bound;
  layout_ = layout;
  rows_ = rows;
  return inner;
}

PlanPtr Planner::Plan(PlanPtr plan, const SubqueryClause& call) {
  const Query& query = *call.query;
  auto node = Make<SubqueryNode>(std::move(plan));
  node->query = &query;
  node->argument = arguments_++;
  node->numbers_rows =
      options_.optimize && !query.imports.empty() && (call.writes || call.batches.has_value());
  const bool numbers_rows = std::exchange(numbers_rows_, numbers_rows_ || node->numbers_rows);
  node->body_width = static_cast<size_t>(Width());
  // One that imports nothing begins like a statement, so the shards can compute its start.
  node->children.push_back(PlanInner(query, query.imports.empty() ? kNoArgument : node->argument));
  numbers_rows_ = numbers_rows;
  node->optional = call.optional;
  node->writes = call.writes;
  for (size_t i = 0; i < call.slots.size(); ++i) node->outputs.emplace_back(i, call.slots[i]);
  bound_.insert(call.slots.begin(), call.slots.end());
  if (call.batches.has_value()) {
    node->batches = &*call.batches;
    bound_.insert(call.batches->status_slot);
    after_batches_ = true;
  }
  return node;
}

PlanPtr Planner::PlanAfterBatches(PlanPtr plan, int graph_reads) {
  auto node = Make<AfterBatchesNode>(std::move(plan));
  node->graph_read_later = analysis_.graph_reads > graph_reads;
  return node;
}

PlanPtr Planner::Plan(PlanPtr plan, const CallClause& call) {
  std::vector<const Expr*> exprs;
  exprs.reserve(call.arguments.size());
  for (const ExprPtr& argument : call.arguments) exprs.push_back(argument.get());
  auto node = Make<CallNode>(PlanSubqueries(std::move(plan), exprs));
  if (call.builtin == nullptr) node->procedure = options_.procedures->Find(call.procedure);
  node->call = &call;
  for (const CallClause::Yield& yield : call.yields) bound_.insert(yield.slot);
  plan = std::move(node);
  if (call.builtin != nullptr && call.builtin->Has(kOwnTransactions) &&
      (!call.stands_alone || call.graph_reads < analysis_.graph_reads)) {
    plan = PlanAfterBatches(std::move(plan), call.graph_reads);
  }
  return PlanWhere(std::move(plan), call.where.get());
}

PlanPtr Planner::Plan(PlanPtr plan, const ForeachClause& loop) {
  auto node = Make<ForeachNode>(PlanSubqueries(std::move(plan), {loop.list.get()}));
  node->loop = &loop;
  node->argument = arguments_++;
  bound_.insert(loop.slot);
  node->numbers_rows = options_.optimize && !numbers_rows_;
  const bool numbers_rows = std::exchange(numbers_rows_, numbers_rows_ || node->numbers_rows);
  node->body_width = static_cast<size_t>(Width());
  node->children.push_back(PlanInner(*loop.body, node->argument));
  numbers_rows_ = numbers_rows;
  return node;
}

PlanPtr Planner::Plan(PlanPtr plan, const LoadCsvClause& load) {
  constexpr double kRowsPerFile = 10'000;
  plan = PlanSubqueries(std::move(plan), {load.url.get()});
  rows_ = std::min(rows_ * kRowsPerFile, kRowsMax);
  auto node = Make<LoadCsvNode>(std::move(plan));
  node->load = &load;
  bound_.insert(load.slot);
  if (load.line_slot != kNoSlot) bound_.insert({load.line_slot, load.file_slot});
  return node;
}

PlanPtr Planner::PlanReduce(PlanPtr plan, const Expr& reduce) {
  plan = PlanSubqueries(std::move(plan), {reduce.args[0].get(), reduce.args[1].get()});
  auto node = Make<ReduceNode>(std::move(plan));
  node->reduce = &reduce;
  const std::set<int> bound = bound_;
  bound_.insert({reduce.slot, reduce.slot2});
  node->children.push_back(PlanSubqueries(ArgumentPlan(&node->argument), {reduce.args[2].get()}));
  bound_ = bound;
  return node;
}

PlanPtr Planner::PlanItems(PlanPtr plan, std::span<const SetItem> items, bool remove) {
  for (const std::span<const SetItem> stage : StagesOf(items, remove)) {
    auto node = Make<SetNode>(PlanSubqueries(std::move(plan), ExprsOf(stage)));
    node->items = stage;
    node->remove = remove;
    node->numbered = numbers_rows_;
    plan = std::move(node);
  }
  return plan;
}

// The items may name what the MERGE binds, so their patterns are computed after it has matched.
std::vector<MergeNode::Stage> Planner::PlanMergeItems(MergeNode& merge,
                                                      std::span<const SetItem> items) {
  std::vector<MergeNode::Stage> stages;
  for (const std::span<const SetItem> part : StagesOf(items, /*remove=*/false)) {
    MergeNode::Stage& stage = stages.emplace_back();
    stage.items = part;
    if (!HasPatterns(part)) continue;
    stage.child = merge.children.size();
    merge.children.push_back(PlanSubqueries(ArgumentPlan(&stage.argument), ExprsOf(part)));
  }
  return stages;
}

}  // namespace graphdb::cypher
