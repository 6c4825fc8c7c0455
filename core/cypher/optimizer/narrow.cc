// NarrowHops walks from the result to the leaves and carries what is still to be read.
#include <algorithm>
#include <map>
#include <utility>

#include "core/cypher/expression/functions.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/optimizer/passes.h"

namespace graphdb::cypher {
namespace {

// What the operators after a point of the plan need of its rows.
struct Demand {
  std::map<int, Use> slots;
  bool counts = true;    // false: it does not matter how often a row occurs
  bool weights = false;  // equal rows may come as one with a weight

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
      "count", "elementId", "endNode", "id", "length", "nodes", "size", "startNode", "type"};
  if (expr.kind != ExprKind::kFunction) {
    return expr.kind == ExprKind::kComparison || expr.kind == ExprKind::kIsNull ||
           expr.kind == ExprKind::kIsNotNull || expr.kind == ExprKind::kHasLabels;
  }
  return std::find(std::begin(kFunctions), std::end(kFunctions), expr.function->name) !=
         std::end(kFunctions);
}

bool IgnoresRepeats(const Expr* call) {
  if (call->kind == ExprKind::kCountStar) return false;
  const absl::string_view name = call->function->name;
  return call->distinct || name == "min" || name == "max";
}

class Narrower {
 public:
  Narrower(bool writes, bool of_image) : writes_(writes), of_image_(of_image) {}

  void Walk(PlanNode* node, Demand demand) {
    while (true) {
      // An operator takes weights only if it says so below.
      weights_ = std::exchange(demand.weights, false) && !draws_;
      if (of_image_) NoteReadLater(*node, demand);
      if (auto* all = As<UnionNode>(node)) {
        for (const PlanPtr& part : all->children) Walk(part.get(), demand);
        return;
      }
      if (!VisitImage(node, demand) && !VisitRows(node, demand) && !VisitHop(node, demand) &&
          !VisitWrite(node, demand) && !VisitInner(node, demand)) {
        VisitSource(node, demand);
      }
      if (node->children.empty()) return;
      node = node->children[0].get();
    }
  }

 private:
  static void NoteReadLater(PlanNode& node, const Demand& demand) {
    node.read_later.emplace();
    for (const auto& [slot, use] : demand.slots) {
      if (static_cast<size_t>(slot) < node.width) node.read_later->push_back(slot);
    }
  }

  // `use` is what is read of the value of the expression.
  void Read(const Expr* expr, Demand& demand, Use use = Use::kFull) {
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

  bool VisitImage(PlanNode* node, Demand& demand) {
    const bool weights = weights_;
    const bool counts = demand.counts || draws_;
    if (auto* expand = As<ImageExpandNode>(node)) {
      const auto is_unread = [&demand](int slot) {
        const auto use = demand.slots.find(slot);
        return use == demand.slots.end() || use->second == Use::kPresence;
      };
      expand->counted = (weights || !counts) && is_unread(expand->relationship_slot) &&
                        (expand->into || is_unread(expand->to_slot));
      expand->weighs = counts;
      VisitHop(node, demand);
      if (expand->meeting.has_value()) demand.Add(expand->meeting->slot, Use::kShape);
    } else if (auto* combine = As<CombineNode>(node)) {
      combine->hidden = counts && !weights;
      combine->weighs = counts;
    } else if (auto* join = As<HashJoinNode>(node)) {
      Demand nodes;
      nodes.Add(join->slot, Use::kShape);
      Walk(join->children[1].get(), std::move(nodes));
      demand.Take(join->slot);
      ReadAll(join->row_keys, demand);
    } else {
      return false;
    }
    demand.weights = weights;
    return true;
  }

  void VisitAggregate(const AggregateNode& aggregate, Demand& demand) {
    Demand after = std::exchange(demand, {});
    demand.counts = !std::all_of(aggregate.calls.begin(), aggregate.calls.end(), IgnoresRepeats);
    demand.weights = of_image_;
    for (size_t i = 0; i < aggregate.keys.size(); ++i) {
      Read(aggregate.keys[i], demand, std::max(Use::kShape, after.Take(static_cast<int>(i))));
    }
    for (const Expr* call : aggregate.calls) {
      demand.weights = demand.weights && TakesWeights(*call);
      const bool counts_variable = of_image_ && call->kind == ExprKind::kFunction &&
                                   !call->distinct && call->function->name == "count" &&
                                   IsVariable(*call->args[0]);
      counts_variable ? demand.Add(call->args[0]->slot, Use::kPresence) : Read(call, demand);
    }
  }

  bool VisitRows(PlanNode* node, Demand& demand) {
    if (const auto* filter = As<FilterNode>(node)) {
      ReadAll(filter->predicates, demand);
      demand.weights = weights_;
    } else if (const auto* project = As<ProjectNode>(node)) {
      Demand after = std::exchange(demand, {{}, demand.counts, weights_});
      for (size_t i = 0; i < project->exprs.size(); ++i) {
        Read(project->exprs[i], demand, after.Take(project->slots[i]));
      }
    } else if (const auto* aggregate = As<AggregateNode>(node)) {
      VisitAggregate(*aggregate, demand);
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
    const bool weights = weights_ && !apply.row_by_row;
    const bool optional = apply.mode == ApplyNode::Mode::kOptional;
    Demand inner;
    if (optional) inner = demand;
    if (!optional) demand.Take(apply.result_slot);
    inner.weights = optional
                        ? weights
                        : of_image_ && !apply.row_by_row && apply.mode == ApplyNode::Mode::kCount;
    if (apply.mode == ApplyNode::Mode::kExists) inner.counts = false;
    if (!apply.row_by_row) inner.Add(apply.row_slot, Use::kFull);
    if (apply.row_by_row) demand.AddAll(apply.query->imports, Use::kFull);
    if (apply.row_by_row && apply.mode == ApplyNode::Mode::kCollect) inner.AddFirst(1, Use::kFull);
    Read(apply.item, inner);
    Read(apply.list, demand);
    WalkInner(apply, apply.argument, std::move(inner), demand);
    demand.Take(apply.row_slot);
    demand.weights = weights;
  }

  static void ReadWhole(const PathPattern& path, Demand& demand) {
    for (const NodePattern& node : path.nodes) demand.Add(node.slot, Use::kFull);
    for (const RelationshipPattern& hop : path.relationships) demand.Add(hop.slot, Use::kFull);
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
      demand.Take(fold->reduce->result_slot);
    } else if (auto* repeat = As<RepeatNode>(node)) {
      inner.slots = demand.slots;
      ReadWhole(repeat->hop->repeated->path, inner);
      for (const auto& variable : repeat->hop->repeated->variables)
        inner.Add(variable.list_slot, Use::kFull);
      inner.AddAll({repeat->hop->slot, repeat->from_slot, repeat->to_slot}, Use::kFull);
      inner.AddAll(repeat->unlike, Use::kIdentity);
      WalkInner(*repeat, repeat->argument, inner, demand);
    } else if (auto* selection = As<SelectPathsNode>(node)) {
      inner.slots = demand.slots;
      ReadWhole(*selection->path, inner);
      WalkInner(*selection, selection->argument, inner, demand);
    } else if (const auto* load = As<LoadCsvNode>(node)) {
      Read(load->load->url.get(), demand);
    } else {
      return false;
    }
    demand.counts = true;
    return true;
  }

  // A statement that writes shares one record of a relationship, which must be complete.
  Use OfRelationships(Use use) const {
    if (use == Use::kPresence) return Use::kShape;
    return writes_ && use == Use::kShape ? Use::kFull : use;
  }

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
      const Use read = demand.Take(path->slot);
      const Use use = read == Use::kPresence ? Use::kShape : read;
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
    if (const auto* search = dynamic_cast<const SearchNode*>(node)) {
      demand.Take(search->slot);
      ReadAll(search->equal, demand);
      ReadAll({search->lower.value, search->upper.value, search->prefix}, demand);
      ReadAll({search->region.from, search->region.to}, demand);
    } else if (const auto* by_id = As<NodeByIdNode>(node)) {
      demand.Take(by_id->slot);
      Read(by_id->ids, demand);
    } else if (const auto* argument = As<ArgumentNode>(node)) {
      for (const auto& [slot, use] : demand.slots) arguments_[argument->id].Add(slot, use);
    } else if (const auto* count = As<CountNode>(node)) {
      Walk(count->fallback.get(), demand);
    } else if (const auto* fragment = As<FragmentNode>(node)) {
      Walk(fragment->local.get(), demand);
    }
  }

  const bool writes_;
  const bool of_image_;
  bool weights_ = false;  // the operator that is being visited may give weights
  bool draws_ = false;    // a later operator draws a random number for each row
  std::map<int, Demand> arguments_;
};

}  // namespace

void NarrowHops(PlanNode& root, bool writes, bool of_image) {
  Demand result;
  const bool ends_with_write = As<CreateNode>(&root) != nullptr || As<SetNode>(&root) != nullptr ||
                               As<DeleteNode>(&root) != nullptr || As<MergeNode>(&root) != nullptr;
  if (!ends_with_write) result.AddFirst(root.width, Use::kFull);
  Narrower(writes, of_image).Walk(&root, std::move(result));
}

GraphNeeds NeedsOf(const PlanNode& root) {
  GraphNeeds needs;
  bool scans_all = false;
  // Each node, and whether an operator above it may stop asking for rows.
  for (std::vector<std::pair<const PlanNode*, bool>> open = {{&root, false}}; !open.empty();) {
    auto [node, may_stop] = open.back();
    open.pop_back();
    const auto* page = dynamic_cast<const PaginateNode*>(node);
    if (page != nullptr && page->limit != nullptr) may_stop = true;
    if (dynamic_cast<const AggregateNode*>(node) || dynamic_cast<const SortNode*>(node)) {
      may_stop = false;
    }
    for (const PlanPtr& child : node->children) open.emplace_back(child.get(), may_stop);
    if (const auto* fragment = dynamic_cast<const FragmentNode*>(node)) node = fragment->search;
    const auto* search = dynamic_cast<const NodeSearchNode*>(node);
    const auto* hop = dynamic_cast<const ExpandNode*>(node);
    const auto* trails = dynamic_cast<const VarExpandNode*>(node);
    if (search != nullptr && search->ordered) needs.ordered_search = true;
    if (search != nullptr && !search->indexed) {
      needs.scanned_nodes = std::max(needs.scanned_nodes, search->scanned);
      scans_all = scans_all || !may_stop;
    }
    if ((hop != nullptr && hop->use == Use::kFull) ||
        (trails != nullptr && (trails->use == Use::kFull || trails->properties != nullptr))) {
      needs.relationship_properties = true;
    }
  }
  needs.may_end_early = needs.scanned_nodes > 0 && !scans_all;
  return needs;
}

}  // namespace graphdb::cypher
