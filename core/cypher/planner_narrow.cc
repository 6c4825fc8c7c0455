// NarrowHops walks from the result to the leaves and carries what is still to be read.
#include <algorithm>
#include <map>
#include <utility>

#include "core/cypher/functions.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/planner_passes.h"

namespace graphdb::cypher {
namespace {

// What the operators after a point of the plan need of its rows.
struct Demand {
  std::map<int, Use> slots;
  bool counts = true;  // false: it does not matter how often a row occurs

  void Add(int slot, Use use) {
    if (slot != kNoSlot && use != Use::kNone) slots[slot] = std::max(slots[slot], use);
  }
  void AddAll(const std::vector<int>& several, Use use) {
    for (const int slot : several) Add(slot, use);
  }
  void AddFirst(size_t count, Use use) {
    for (size_t slot = 0; slot < count; ++slot) Add(static_cast<int>(slot), use);
  }
  // For the operator that fills the slot.
  Use Take(int slot) {
    const auto entry = slots.extract(slot);
    return entry.empty() ? Use::kNone : entry.mapped();
  }
};

// Whether it reads no properties of the relationships in its arguments, nor passes them on.
bool ReadsOnlyShape(const Expr& expr) {
  static constexpr absl::string_view kFunctions[] = {
      "count", "elementid", "endnode", "id", "length", "nodes", "size", "startnode", "type"};
  if (expr.kind != ExprKind::kFunction) {
    return expr.kind == ExprKind::kComparison || expr.kind == ExprKind::kIsNull ||
           expr.kind == ExprKind::kIsNotNull || expr.kind == ExprKind::kHasLabels;
  }
  return std::find(std::begin(kFunctions), std::end(kFunctions), FunctionAt(expr.function).name) !=
         std::end(kFunctions);
}

bool IgnoresRepeats(const Expr* call) {
  if (call->kind == ExprKind::kCountStar) return false;
  const absl::string_view name = FunctionAt(call->function).name;
  return call->distinct || name == "min" || name == "max";
}

class Narrower {
 public:
  explicit Narrower(bool writes) : writes_(writes) {}

  void Walk(PlanNode* node, Demand demand) {
    while (true) {
      if (auto* all = As<UnionNode>(node)) {
        for (const PlanPtr& part : all->children) Walk(part.get(), demand);
        return;
      }
      if (!VisitRows(node, demand) && !VisitHop(node, demand) && !VisitWrite(node, demand) &&
          !VisitInner(node, demand)) {
        VisitSource(node, demand);
      }
      if (node->children.empty()) return;
      node = node->children[0].get();
    }
  }

 private:
  // `use` is what is read of the value of the expression.
  void Read(const Expr* expr, Demand& demand, Use use = Use::kFull) {
    if (expr == nullptr) return;
    if (IsVariable(*expr)) return demand.Add(expr->slot, use);
    // The Apply that computes it reads what it needs.
    if (expr->pattern != nullptr || expr->subquery != nullptr) return;
    draws_ = draws_ || (expr->kind == ExprKind::kFunction && FunctionAt(expr->function).random);
    const Use of_arguments = ReadsOnlyShape(*expr) ? Use::kShape : Use::kFull;
    for (const ExprPtr& arg : expr->args) Read(arg.get(), demand, of_arguments);
  }

  void ReadAll(const std::vector<const Expr*>& exprs, Demand& demand) {
    for (const Expr* expr : exprs) Read(expr, demand);
  }

  // Adds what an inner plan reads of its argument.
  void WalkInner(PlanNode& node, int argument, Demand inner, Demand& outer) {
    Walk(node.children[1].get(), std::move(inner));
    for (const auto& [slot, use] : std::exchange(arguments_[argument], {}).slots) {
      outer.Add(slot, use);
    }
  }

  bool VisitRows(PlanNode* node, Demand& demand) {
    if (const auto* filter = As<FilterNode>(node)) {
      ReadAll(filter->predicates, demand);
    } else if (const auto* project = As<ProjectNode>(node)) {
      Demand after = std::exchange(demand, {{}, demand.counts});
      for (size_t i = 0; i < project->exprs.size(); ++i) {
        Read(project->exprs[i], demand, after.Take(project->slots[i]));
      }
    } else if (const auto* aggregate = As<AggregateNode>(node)) {
      Demand after = std::exchange(demand, {});
      demand.counts =
          !std::all_of(aggregate->calls.begin(), aggregate->calls.end(), IgnoresRepeats);
      for (size_t i = 0; i < aggregate->keys.size(); ++i) {
        Read(aggregate->keys[i], demand, std::max(Use::kShape, after.Take(static_cast<int>(i))));
      }
      ReadAll(aggregate->calls, demand);
    } else if (const auto* distinct = As<DistinctNode>(node)) {
      demand.AddFirst(distinct->columns, Use::kShape);
      demand.counts = false;
    } else if (const auto* sort = As<SortNode>(node)) {
      ReadAll(sort->keys, demand);
    } else if (As<PaginateNode>(node) != nullptr) {
      demand.counts = true;
    } else if (const auto* unwind = As<UnwindNode>(node)) {
      demand.Take(unwind->slot);
      Read(unwind->list, demand);
    } else if (auto* apply = As<ApplyNode>(node)) {
      VisitApply(*apply, demand);
    } else {
      return false;
    }
    return true;
  }

  void VisitApply(ApplyNode& apply, Demand& demand) {
    Demand inner;
    if (apply.mode == ApplyNode::Mode::kOptional) inner = demand;
    if (apply.mode == ApplyNode::Mode::kExists) inner.counts = false;
    if (!apply.row_by_row) inner.Add(apply.row_slot, Use::kFull);
    if (apply.row_by_row) demand.AddAll(apply.query->imports, Use::kFull);
    if (apply.row_by_row && apply.mode == ApplyNode::Mode::kCollect) inner.AddFirst(1, Use::kFull);
    Read(apply.item, inner);
    Read(apply.list, demand);
    WalkInner(apply, apply.argument, std::move(inner), demand);
    demand.Take(apply.row_slot);
  }

  bool VisitInner(PlanNode* node, Demand& demand) {
    Demand inner;
    if (auto* call = As<SubqueryNode>(node)) {
      for (const auto& [column, slot] : call->outputs) demand.Take(slot);
      inner.AddFirst(call->query->columns.size(), Use::kFull);
      demand.AddAll(call->query->imports, Use::kFull);
      WalkInner(*call, call->argument, inner, demand);
    } else if (auto* loop = As<ForeachNode>(node)) {
      Read(loop->loop->list.get(), demand);
      WalkInner(*loop, loop->argument, inner, demand);
    } else if (auto* fold = As<ReduceNode>(node)) {
      Read(fold->reduce, inner);
      WalkInner(*fold, fold->argument, inner, demand);
    } else if (const auto* load = As<LoadCsvNode>(node)) {
      Read(load->load->url.get(), demand);
    } else {
      return false;
    }
    demand.counts = true;
    return true;
  }

  // A statement that writes shares one record of a relationship, which must be complete.
  Use OfRelationships(Use use) const { return writes_ && use == Use::kShape ? Use::kFull : use; }

  template <typename Hop>
  void VisitEnds(Hop& hop, Demand& demand) {
    if (hop.into) demand.Add(hop.to_slot, Use::kShape);
    if (!hop.into) hop.binds_end = demand.Take(hop.to_slot) != Use::kNone;
    demand.Add(hop.from_slot, Use::kShape);
    demand.AddAll(hop.unlike, Use::kIdentity);
  }

  bool VisitHop(PlanNode* node, Demand& demand) {
    const bool counts = demand.counts || draws_;
    if (auto* expand = As<ExpandNode>(node)) {
      expand->distinct_ends = !counts && !expand->into && demand.slots.size() == 1 &&
                              demand.slots.count(expand->to_slot) == 1;
      expand->use = OfRelationships(demand.Take(expand->relationship_slot));
      VisitEnds(*expand, demand);
    } else if (auto* shortest = As<ShortestPathNode>(node)) {
      VisitShortest(*shortest, demand);
    } else if (auto* trails = As<VarExpandNode>(node)) {
      if (trails->same_list) demand.Add(trails->relationships_slot, Use::kFull);
      if (!trails->same_list)
        trails->use = OfRelationships(demand.Take(trails->relationships_slot));
      trails->reach_only = !counts && trails->use == Use::kNone && trails->min <= 1;
      VisitEnds(*trails, demand);
      Read(trails->properties, demand);
    } else if (const auto* ends = As<EndpointsNode>(node)) {
      demand.AddAll({ends->relationship_slot, ends->left_slot, ends->right_slot}, Use::kShape);
      demand.AddAll(ends->unlike, Use::kIdentity);
    } else if (auto* path = As<PathBuildNode>(node)) {
      const Use use = demand.Take(path->slot);
      path->unused = use == Use::kNone;
      demand.AddAll(path->nodes, use);
      demand.AddAll(path->relationships, use);
    } else {
      return false;
    }
    return true;
  }

  void VisitShortest(ShortestPathNode& node, Demand& demand) {
    if (node.children.size() > 1) WalkInner(node, node.argument, {demand.slots, true}, demand);
    Use use = std::max(demand.Take(node.relationships_slot), demand.Take(node.path_slot));
    for (const ShortestPathNode::StepTest& test : node.tests) {
      if (!test.of_nodes) use = Use::kFull;
      Read(test.quantifier->args[1].get(), demand);
    }
    node.use = node.properties != nullptr ? Use::kFull : OfRelationships(use);
    VisitEnds(node, demand);
    Read(node.properties, demand);
  }

  static void AppendPath(const PathPattern& path, std::vector<const Expr*>& exprs, Demand& demand) {
    AppendExprs(path, exprs);
    for (const NodePattern& node : path.nodes) demand.Add(node.slot, Use::kFull);
  }

  bool VisitWrite(PlanNode* node, Demand& demand) {
    std::vector<const Expr*> exprs;
    auto* const merge = As<MergeNode>(node);
    if (const auto* create = As<CreateNode>(node)) {
      for (const PathPattern* path : create->paths) AppendPath(*path, exprs, demand);
    } else if (const auto* set = As<SetNode>(node)) {
      AppendExprs(*set->items, exprs);
    } else if (const auto* remove = As<DeleteNode>(node)) {
      exprs = remove->targets;
    } else if (const auto* call = As<CallNode>(node)) {
      for (const ExprPtr& argument : call->call->arguments) exprs.push_back(argument.get());
    } else if (merge != nullptr) {
      AppendPath(merge->merge->path, exprs, demand);
      AppendExprs(merge->merge->on_create, exprs);
      AppendExprs(merge->merge->on_match, exprs);
    } else {
      return false;
    }
    ReadAll(exprs, demand);
    demand.counts = true;
    // The plans of the patterns in ON CREATE and ON MATCH may read anything.
    if (merge != nullptr && merge->children.size() > 2) demand.AddFirst(merge->width, Use::kFull);
    if (merge != nullptr) WalkInner(*merge, merge->argument, demand, demand);
    return true;
  }

  void VisitSource(PlanNode* node, Demand& demand) {
    if (const auto* search = As<NodeSearchNode>(node)) {
      demand.Take(search->slot);
      ReadAll(search->equal, demand);
      ReadAll({search->lower.value, search->upper.value, search->prefix}, demand);
    } else if (const auto* by_id = As<NodeByIdNode>(node)) {
      demand.Take(by_id->slot);
      Read(by_id->ids, demand);
    } else if (const auto* argument = As<ArgumentNode>(node)) {
      for (const auto& [slot, use] : demand.slots) arguments_[argument->id].Add(slot, use);
    } else if (const auto* count = As<CountNode>(node)) {
      Walk(count->fallback.get(), demand);
    }
  }

  const bool writes_;
  bool draws_ = false;  // a later operator draws a random number for each row
  std::map<int, Demand> arguments_;
};

}  // namespace

void NarrowHops(PlanNode& root, bool writes) {
  Demand result;
  const bool ends_with_write = As<CreateNode>(&root) != nullptr || As<SetNode>(&root) != nullptr ||
                               As<DeleteNode>(&root) != nullptr || As<MergeNode>(&root) != nullptr;
  if (!ends_with_write) result.AddFirst(root.width, Use::kFull);
  Narrower(writes).Walk(&root, std::move(result));
}

}  // namespace graphdb::cypher
