#include "core/cypher/operators/body_effects.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/operators/search.h"
#include "core/cypher/operators/writer.h"

namespace graphdb::cypher {
namespace {

// What a value that is not null may be.
enum class Holding : uint8_t { kNoElement, kNode, kRelationship, kAnything };

enum class GraphPart : uint8_t {
  kNodeProperty,
  kRelationshipProperty,
  kLabel,
  kNodesOfLabel,
  kRelationshipsOfType,
  // Two steps that add to one of these two would change the order of creation.
  kAllNodes,
  kAllRelationships,
  kExistence,  // of the elements that a row holds
};

// Parts of the graph with a name. The empty name stands for all.
class PartSet {
 public:
  void Add(GraphPart part, std::string name = "") { parts_.emplace(part, std::move(name)); }
  void Add(const PartSet& other) { parts_.insert(other.parts_.begin(), other.parts_.end()); }

  bool Overlaps(const PartSet& other) const {
    return std::ranges::any_of(parts_, [&other](const auto& entry) {
      const auto first = other.parts_.lower_bound({entry.first, ""});
      return first != other.parts_.end() && first->first == entry.first &&
             (entry.second.empty() || first->second.empty() || other.parts_.contains(entry));
    });
  }

 private:
  std::set<std::pair<GraphPart, std::string>> parts_;
};

void AddProperty(Holding element, const std::string& name, PartSet& to) {
  if (element == Holding::kNoElement) return;
  if (element != Holding::kRelationship) to.Add(GraphPart::kNodeProperty, name);
  if (element != Holding::kNode) to.Add(GraphPart::kRelationshipProperty, name);
}

Holding HoldingOf(const Datum& value) {
  if (value.is_node()) return Holding::kNode;
  if (value.is_relationship()) return Holding::kRelationship;
  return value.HoldsElements() ? Holding::kAnything : Holding::kNoElement;
}

bool GivesBoolean(ExprKind kind) {
  return kind == ExprKind::kComparison || kind == ExprKind::kIn || kind == ExprKind::kIsNull ||
         kind == ExprKind::kIsNotNull || kind == ExprKind::kIsTyped ||
         kind == ExprKind::kHasLabels || kind == ExprKind::kQuantifier;
}

// NOLINTBEGIN(misc-no-recursion): the depths of expressions and plans are limited.
class BodyEffects {
 public:
  explicit BodyEffects(const DatumMap& parameters) : parameters_(parameters) {}

  void Import(int slot, OuterRows outer) {
    std::set<Holding> kinds;
    for (size_t i = 0; i < outer.count; ++i) {
      const Datum& value = outer.row(i)[slot];
      // No transaction undoes the changes of a virtual element if the rows have to run again.
      if (value.is_virtual()) known_ = false;
      if (!value.is_null()) kinds.insert(HoldingOf(value));
    }
    if (kinds.empty()) kinds.insert(Holding::kNoElement);
    slots_[slot] = imports_[slot] = kinds.size() == 1 ? *kinds.begin() : Holding::kAnything;
  }

  bool AreIndependent(const PlanNode& body) {
    const std::vector<const PlanNode*> steps = StepsOf(body);
    if (StepAs<ArgumentNode>(*steps.front()) == nullptr) return false;
    PartSet earlier_reads;
    PartSet earlier_writes;
    for (const PlanNode* step : std::span(steps).subspan(1)) {
      AddStep(*step);
      const bool depends = writes_.Overlaps(earlier_reads) || writes_.Overlaps(earlier_writes) ||
                           reads_.Overlaps(earlier_writes);
      if (!known_ || (depends && !GRAPHDB_MUTANT("rule-Q3.independent-steps"))) return false;
      earlier_reads.Add(std::exchange(reads_, {}));
      earlier_writes.Add(std::exchange(writes_, {}));
    }
    return known_;
  }

 private:
  static Holding Lookup(const std::map<int, Holding>& slots, int slot) {
    const auto found = slots.find(slot);
    return found == slots.end() ? Holding::kAnything : found->second;
  }

  // Notes what the expression reads of the graph. It may be null.
  Holding Read(const Expr* expr) {
    if (expr == nullptr) return Holding::kNoElement;
    if (expr->planned || (expr->function != nullptr && expr->function->makes_elements)) {
      known_ = false;
    }
    if (IsVariable(*expr) || expr->pattern != nullptr || expr->subquery != nullptr) {
      return Lookup(slots_, expr->slot);
    }
    if (expr->kind == ExprKind::kOuter) return Lookup(imports_, expr->slot);
    if (expr->kind == ExprKind::kCaseSubject) return Holding::kAnything;
    if (expr->kind == ExprKind::kParameter) {
      const auto value = parameters_.find(expr->name);
      return value == parameters_.end() ? Holding::kAnything : HoldingOf(value->second);
    }
    if (expr->args.empty()) return Holding::kNoElement;
    const Holding first = Read(expr->args[0].get());
    if (expr->kind == ExprKind::kListComprehension || expr->kind == ExprKind::kQuantifier) {
      slots_[expr->slot] = ItemOf(first);
    }
    bool of_elements = first != Holding::kNoElement;
    for (const ExprPtr& arg : std::span(expr->args).subspan(1)) {
      of_elements = Read(arg.get()) != Holding::kNoElement || of_elements;
    }
    return of_elements ? ReadElements(*expr, first) : Holding::kNoElement;
  }

  static Holding ItemOf(Holding list) {
    return list == Holding::kNoElement ? list : Holding::kAnything;
  }

  // For an expression of which an argument may hold an element.
  Holding ReadElements(const Expr& expr, Holding first) {
    reads_.Add(GraphPart::kExistence);
    if (expr.kind == ExprKind::kProperty) {
      AddProperty(first, expr.name, reads_);
      return first == Holding::kAnything ? first : Holding::kNoElement;
    }
    if (expr.kind == ExprKind::kHasLabels) {
      for (const std::string& label : expr.names) reads_.Add(GraphPart::kLabel, label);
      if (expr.args.size() > 1 || expr.names.empty()) reads_.Add(GraphPart::kLabel);
    } else if (expr.kind == ExprKind::kIndex || expr.kind == ExprKind::kMapProjection) {
      AddProperty(first, "", reads_);
    } else if (expr.kind == ExprKind::kFunction) {
      const absl::string_view name = expr.function->name;
      if (name == "id" || name == "elementId") return Holding::kNoElement;
      AddProperty(Holding::kAnything, "", reads_);
      reads_.Add(GraphPart::kLabel);
    }
    return GivesBoolean(expr.kind) ? Holding::kNoElement : Holding::kAnything;
  }

  void AddStep(const PlanNode& step) {
    if (const auto* search = StepAs<SearchNode>(step)) return AddSearch(*search);
    if (const auto* expand = StepAs<ExpandNode>(step)) return AddExpand(*expand);
    if (const auto* apply = StepAs<ApplyNode>(step)) return AddApply(*apply);
    if (const auto* merge = StepAs<MergeNode>(step)) return AddMerge(*merge);
    if (const auto* set = StepAs<SetNode>(step)) return AddItems(set->items);
    if (const auto* deletion = StepAs<DeleteNode>(step)) return AddDelete(*deletion);
    if (const auto* create = StepAs<CreateNode>(step)) {
      for (const PathPattern* path : create->paths) AddCreation(*path);
    } else if (const auto* by_id = StepAs<NodeByIdNode>(step)) {
      Read(by_id->ids);
      reads_.Add(GraphPart::kAllNodes);
      slots_[by_id->slot] = Holding::kNode;
    } else if (IsLocalStep(step)) {
      AddLocalStep(step);
    } else {
      known_ = false;
    }
  }

  void AddLocalStep(const PlanNode& step) {
    if (const auto* filter = StepAs<FilterNode>(step)) {
      for (const Expr* predicate : filter->predicates) Read(predicate);
    } else if (const auto* unwind = StepAs<UnwindNode>(step)) {
      const Holding list = Read(unwind->list);
      slots_[unwind->slot] = ItemOf(list);
    } else if (const auto* project = StepAs<ProjectNode>(step)) {
      std::map<int, Holding> next;
      for (size_t i = 0; i < project->exprs.size(); ++i) {
        next[project->slots[i]] = Read(project->exprs[i]);
      }
      slots_ = std::move(next);
    } else {
      reads_.Add(GraphPart::kExistence);
    }
  }

  void AddInnerPlan(const PlanNode& plan) {
    const std::vector<const PlanNode*> steps = StepsOf(plan);
    if (StepAs<ArgumentNode>(*steps.front()) == nullptr) known_ = false;
    for (const PlanNode* step : std::span(steps).subspan(1)) AddStep(*step);
  }

  void AddSearch(const SearchNode& search) {
    // A search for several rows would give the elements of a range or a list in another order.
    const bool one_value = AsksForValues(search) && !search.list_at.has_value();
    if (search.ordered || (search.correlated && !one_value)) known_ = false;
    for (const Expr* value : search.equal) Read(value);
    for (const Expr* value :
         {search.lower.value, search.upper.value, search.prefix, search.substring,
          search.region.from, search.region.to, search.dynamic_label}) {
      Read(value);
    }
    const Holding found = search.relationships ? Holding::kRelationship : Holding::kNode;
    for (const std::string& name : search.properties) AddProperty(found, name, reads_);
    if (search.relationships) {
      reads_.Add(GraphPart::kRelationshipsOfType, search.label);
    } else if (search.label.empty()) {
      reads_.Add(GraphPart::kAllNodes);
    } else {
      reads_.Add(GraphPart::kNodesOfLabel, search.label);
      reads_.Add(GraphPart::kLabel, search.label);
    }
    slots_[search.slot] = found;
  }

  void AddExpand(const ExpandNode& expand) {
    if (expand.distinct_ends) known_ = false;
    if (expand.types.empty()) reads_.Add(GraphPart::kRelationshipsOfType);
    for (const std::string& type : expand.types) reads_.Add(GraphPart::kRelationshipsOfType, type);
    slots_[expand.relationship_slot] = Holding::kRelationship;
    if (!expand.into) slots_[expand.to_slot] = Holding::kNode;
  }

  void AddApply(const ApplyNode& apply) {
    if (apply.row_by_row) known_ = false;
    if (known_) AddInnerPlan(*apply.children[1]);
    Read(apply.list);
    const Holding item = Read(apply.item);
    if (apply.mode != ApplyNode::Mode::kOptional) slots_[apply.result_slot] = ItemOf(item);
  }

  void AddCreation(const PathPattern& path) {
    for (const NodePattern& node : path.nodes) {
      if (node.bound) continue;
      slots_[node.slot] = Holding::kNode;
      writes_.Add(GraphPart::kAllNodes);
      for (const std::string& label : node.labels) writes_.Add(GraphPart::kNodesOfLabel, label);
      if (node.dynamic_labels != nullptr) writes_.Add(GraphPart::kNodesOfLabel);
    }
    for (const RelationshipPattern& hop : path.relationships) {
      slots_[hop.slot] = Holding::kRelationship;
      writes_.Add(GraphPart::kAllRelationships);
      writes_.Add(GraphPart::kRelationshipsOfType, hop.dynamic_type == nullptr ? hop.types[0] : "");
    }
    std::vector<const Expr*> exprs;
    AppendExprs(path, exprs);
    for (const Expr* expr : exprs) Read(expr);
  }

  void AddMerge(const MergeNode& merge) {
    if (!(merge.batched || merge.by_pairs) || merge.children.size() > 2) known_ = false;
    AddInnerPlan(*merge.children[1]);
    AddCreation(merge.merge->path);
    AddItems(merge.merge->on_create);
    AddItems(merge.merge->on_match);
  }

  void AddItems(std::span<const SetItem> items) {
    for (const SetItem& item : items) {
      const Holding target = Read(item.target.get());
      const Holding value = Read(item.value.get());
      Read(item.key.get());
      if (item.kind == SetItem::Kind::kLabels) {
        for (const std::string& label : item.labels) writes_.Add(GraphPart::kLabel, label);
        if (item.value != nullptr) writes_.Add(GraphPart::kLabel);
      } else if (item.kind == SetItem::Kind::kProperty) {
        AddProperty(target, item.key == nullptr ? item.property : "", writes_);
      } else if (item.kind == SetItem::Kind::kMerge && item.value->kind == ExprKind::kMap) {
        for (const std::string& name : item.value->names) AddProperty(target, name, writes_);
      } else {
        AddProperty(value, "", reads_);
        AddProperty(target, "", writes_);
      }
    }
  }

  // It evaluates the targets of all rows before it deletes any.
  void AddDelete(const DeleteNode& deletion) {
    for (const Expr* target : deletion.targets) known_ = known_ && IsVariable(*target);
    for (uint8_t part = 0; part <= static_cast<uint8_t>(GraphPart::kExistence); ++part) {
      writes_.Add(static_cast<GraphPart>(part));
    }
  }

  const DatumMap& parameters_;
  std::map<int, Holding> imports_;  // by the slot of the outer row
  std::map<int, Holding> slots_;    // of the current layout; a missing one may hold anything
  PartSet reads_;                   // these two are of the current step
  PartSet writes_;
  bool known_ = true;  // the sets describe all effects so far
};
// NOLINTEND(misc-no-recursion)

}  // namespace

bool CanRunTogether(const SubqueryNode& plan, OuterRows outer, const DatumMap& parameters) {
  BodyEffects effects(parameters);
  for (const int slot : plan.query->imports) effects.Import(slot, outer);
  return effects.AreIndependent(*plan.children[1]);
}

}  // namespace graphdb::cypher
