#include "core/cypher/runtime/demand.h"

#include <utility>

#include "core/cypher/expression/functions.h"
#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {
namespace {

// Whether it reads no properties of the relationships in its arguments, nor passes them on.
bool ReadsOnlyShape(const Expr& expr) {
  static constexpr absl::string_view kFunctions[] = {
      "count", "elementId", "endNode", "id", "length", "nodes", "size", "startNode", "type"};
  if (expr.kind != ExprKind::kFunction) {
    return expr.kind == ExprKind::kComparison || expr.kind == ExprKind::kIsNull ||
           expr.kind == ExprKind::kIsNotNull || expr.kind == ExprKind::kHasLabels;
  }
  return std::find(std::begin(kFunctions), std::end(kFunctions), expr.function->name) !=
         std::end(kFunctions);
}

void NoteReadLater(PlanNode& node, const Demand& demand) {
  node.read_later.emplace();
  for (const auto& [slot, use] : demand.slots) {
    if (static_cast<size_t>(slot) < node.width) node.read_later->push_back(slot);
  }
}

}  // namespace

void DemandWalk::Walk(PlanNode& plan, Demand demand) {
  const NodeVisit outer = visit_;
  for (PlanNode* node = &plan;; node = node->children[0].get()) {
    visit_ = {.may_weigh = std::exchange(demand.weights, false) && !draws_};
    if (of_image_) NoteReadLater(*node, demand);
    if (node->observed != nullptr) *node->observed = {demand.slots, Counts(demand)};
    node->DeclareReads(*this, demand);
    if (node->children.empty() || visit_.children_walked) break;
  }
  visit_ = outer;
}

void DemandWalk::Read(const Expr* expr, Demand& demand, Use use) {
  if (expr == nullptr) return;
  if (IsVariable(*expr)) return demand.Add(expr->slot, use);
  // The Apply that computes it reads what it needs.
  if (expr->pattern != nullptr || expr->subquery != nullptr) {
    return demand.Add(expr->slot, Use::kFull);
  }
  if (expr->planned) demand.Add(expr->result_slot, Use::kFull);
  draws_ = draws_ || (expr->kind == ExprKind::kFunction && expr->function->random);
  const Use of_arguments = ReadsOnlyShape(*expr) ? Use::kShape : Use::kFull;
  for (const ExprPtr& arg : expr->args) Read(arg.get(), demand, of_arguments);
}

void DemandWalk::ReadAll(const std::vector<const Expr*>& exprs, Demand& demand) {
  for (const Expr* expr : exprs) Read(expr, demand);
}

void DemandWalk::WalkInner(PlanNode& node, int argument, Demand inner, Demand& outer) {
  Walk(*node.children[1], std::move(inner));
  TakeArgument(argument, outer);
}

void DemandWalk::TakeArgument(int argument, Demand& outer) {
  for (const auto& [slot, use] : std::exchange(arguments_[argument], {}).slots) {
    outer.Add(slot, use);
  }
}

void DemandWalk::ReadArgument(int argument, const Demand& demand) {
  for (const auto& [slot, use] : demand.slots) arguments_[argument].Add(slot, use);
}

void DemandWalk::WalkChildren(PlanNode& node, const Demand& demand) {
  for (const PlanPtr& child : node.children) Walk(*child, demand);
  visit_.children_walked = true;
}

}  // namespace graphdb::cypher
