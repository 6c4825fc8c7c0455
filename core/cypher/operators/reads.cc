// What each plan node reads of its input rows and of the graph.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/cypher/expression/functions.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/runtime/demand.h"

namespace graphdb::cypher {
namespace {

bool IgnoresRepeats(const Expr* call) {
  if (call->kind == ExprKind::kCountStar) return false;
  const absl::string_view name = call->function->name;
  return call->distinct || name == "min" || name == "max";
}

// A statement that writes shares one record of a relationship, which must be complete.
Use OfRelationships(const DemandWalk& walk, Use use) {
  if (use == Use::kPresence) return Use::kShape;
  return walk.writes() && use == Use::kShape ? Use::kFull : use;
}

template <typename HopNode>
void ReadEnds(HopNode& hop, Demand& demand) {
  if (hop.into) demand.Add(hop.to_slot, Use::kShape);
  if (!hop.into) hop.binds_end = demand.Take(hop.to_slot) != Use::kNone;
  demand.Add(hop.from_slot, Use::kShape);
  demand.AddAll(hop.unlike, Use::kIdentity);
}

void ReadWhole(const PathPattern& path, Demand& demand) {
  for (const NodePattern& node : path.nodes) demand.Add(node.slot, Use::kFull);
  for (const RelationshipPattern& hop : path.relationships) demand.Add(hop.slot, Use::kFull);
}

void AppendPath(const PathPattern& path, std::vector<const Expr*>& exprs, Demand& demand) {
  AppendExprs(path, exprs);
  for (const NodePattern& node : path.nodes) demand.Add(node.slot, Use::kFull);
}

}  // namespace

void SingleRowNode::DeclareReads(DemandWalk&, Demand&) {}

void ImageScanNode::DeclareReads(DemandWalk&, Demand&) {}

void CommandNode::DeclareReads(DemandWalk&, Demand&) {
  // Its arguments cannot refer to variables.
}

void ArgumentNode::DeclareReads(DemandWalk& walk, Demand& demand) { walk.ReadArgument(id, demand); }

void SearchNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  demand.Take(slot);
  walk.ReadAll(equal, demand);
  walk.ReadAll({lower.value, upper.value, prefix, dynamic_label}, demand);
  walk.ReadAll({region.from, region.to}, demand);
}

// The searches read no more than their branches do.
void UnionSeekNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  walk.ReadAll(branches, demand);
  demand.Take(slot);
}

void NodeByIdNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  demand.Take(slot);
  walk.Read(ids, demand);
}

void CountNode::DeclareReads(DemandWalk& walk, Demand& demand) { walk.Walk(*fallback, demand); }

void FragmentNode::DeclareReads(DemandWalk& walk, Demand& demand) { walk.Walk(*local, demand); }

void ExpandNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const bool counts = walk.Counts(demand);
  distinct_ends = !counts && !into && demand.slots.size() == 1 && demand.slots.count(to_slot) == 1;
  use = OfRelationships(walk, demand.Take(relationship_slot));
  ReadEnds(*this, demand);
}

void ImageExpandNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const bool counts = walk.Counts(demand);
  const auto is_unread = [&demand](int slot) {
    const auto entry = demand.slots.find(slot);
    return entry == demand.slots.end() || entry->second == Use::kPresence;
  };
  counted =
      (walk.may_weigh() || !counts) && is_unread(relationship_slot) && (into || is_unread(to_slot));
  weighs = counts;
  ExpandNode::DeclareReads(walk, demand);
  if (meeting.has_value()) demand.Add(meeting->slot, Use::kShape);
  demand.weights = walk.may_weigh();
}

void HashJoinNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand nodes;
  nodes.Add(slot, Use::kShape);
  walk.Walk(*children[1], std::move(nodes));
  demand.Take(slot);
  walk.ReadAll(row_keys, demand);
  demand.weights = walk.may_weigh();
}

void CombineNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const bool counts = walk.Counts(demand);
  hidden = counts && !walk.may_weigh();
  weighs = counts;
  demand.weights = walk.may_weigh();
}

void VarExpandNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const bool counts = walk.Counts(demand);
  if (same_list) demand.Add(relationships_slot, Use::kFull);
  if (!same_list) use = OfRelationships(walk, demand.Take(relationships_slot));
  reach_only = !counts && use == Use::kNone && min <= 1;
  ReadEnds(*this, demand);
  walk.Read(properties, demand);
}

void ShortestPathNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  if (children.size() > 1) walk.WalkInner(*this, argument, {demand.slots, true}, demand);
  Use read = std::max(demand.Take(relationships_slot), demand.Take(path_slot));
  for (const StepTest& test : tests) {
    if (!test.of_nodes) read = Use::kFull;
    walk.Read(test.quantifier->args[1].get(), demand);
  }
  use = properties != nullptr ? Use::kFull : OfRelationships(walk, read);
  ReadEnds(*this, demand);
  walk.Read(properties, demand);
}

void EndpointsNode::DeclareReads(DemandWalk&, Demand& demand) {
  demand.AddAll({relationship_slot, left_slot, right_slot}, Use::kShape);
  demand.AddAll(unlike, Use::kIdentity);
}

void PathBuildNode::DeclareReads(DemandWalk&, Demand& demand) {
  const Use read = demand.Take(slot);
  const Use use = read == Use::kPresence ? Use::kShape : read;
  unused = use == Use::kNone;
  demand.AddAll(nodes, use);
  demand.AddAll(relationships, use);
}

void FilterNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  walk.ReadAll(predicates, demand);
  demand.weights = walk.may_weigh();
}

void ProjectNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand after = std::exchange(demand, {{}, demand.counts, walk.may_weigh()});
  for (size_t i = 0; i < exprs.size(); ++i) {
    walk.Read(exprs[i], demand, after.Take(slots[i]));
  }
}

void DistinctNode::DeclareReads(DemandWalk&, Demand& demand) {
  demand.AddFirst(columns, Use::kShape);
  demand.counts = false;
}

void SortNode::DeclareReads(DemandWalk& walk, Demand& demand) { walk.ReadAll(keys, demand); }

void UnwindNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  demand.Take(slot);
  walk.Read(list, demand);
}

void PaginateNode::DeclareReads(DemandWalk&, Demand& demand) { demand.counts = true; }

void AggregateNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand after = std::exchange(demand, {});
  demand.counts = !std::all_of(calls.begin(), calls.end(), IgnoresRepeats);
  demand.weights = walk.of_image();
  for (size_t i = 0; i < keys.size(); ++i) {
    walk.Read(keys[i], demand, std::max(Use::kShape, after.Take(static_cast<int>(i))));
  }
  for (const Expr* call : calls) {
    demand.weights = demand.weights && TakesWeights(*call);
    const bool counts_variable = walk.of_image() && call->kind == ExprKind::kFunction &&
                                 !call->distinct && call->function->name == "count" &&
                                 IsVariable(*call->args[0]);
    counts_variable ? demand.Add(call->args[0]->slot, Use::kPresence) : walk.Read(call, demand);
  }
}

void UnionNode::DeclareReads(DemandWalk& walk, Demand& demand) { walk.WalkChildren(*this, demand); }

void ApplyNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const bool weights = walk.may_weigh() && !row_by_row;
  const bool optional = mode == Mode::kOptional;
  Demand inner;
  if (optional) inner = demand;
  if (!optional) demand.Take(result_slot);
  inner.weights = optional ? weights : walk.of_image() && !row_by_row && mode == Mode::kCount;
  if (mode == Mode::kExists) inner.counts = false;
  if (!row_by_row) inner.Add(row_slot, Use::kFull);
  if (row_by_row) demand.AddAll(query->imports, Use::kFull);
  if (row_by_row && mode == Mode::kCollect) inner.AddFirst(1, Use::kFull);
  walk.Read(item, inner);
  walk.Read(list, demand);
  walk.WalkInner(*this, argument, std::move(inner), demand);
  demand.Take(row_slot);
  demand.weights = weights;
}

void SubqueryNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand inner;
  for (const auto& [column, slot] : outputs) demand.Take(slot);
  inner.AddFirst(query->columns.size(), Use::kFull);
  demand.AddAll(query->imports, Use::kFull);
  walk.WalkInner(*this, argument, inner, demand);
  demand.counts = true;
}

void ForeachNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand inner;
  walk.Read(loop->list.get(), demand);
  walk.WalkInner(*this, argument, inner, demand);
  demand.counts = true;
}

void ReduceNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand inner;
  walk.Read(reduce, inner);
  walk.WalkInner(*this, argument, inner, demand);
  demand.Take(reduce->result_slot);
  demand.counts = true;
}

void RepeatNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand inner;
  inner.slots = demand.slots;
  ReadWhole(hop->repeated->path, inner);
  for (const auto& variable : hop->repeated->variables) inner.Add(variable.list_slot, Use::kFull);
  inner.AddAll({hop->slot, from_slot, to_slot}, Use::kFull);
  inner.AddAll(unlike, Use::kIdentity);
  // The rows of one repetition are the argument of the next, whose conditions read these again.
  inner.AddAll(hop->repeated->needs, Use::kFull);
  walk.ReadAll(prefix_tests, inner);
  walk.WalkInner(*this, argument, inner, demand);
}

void SelectPathsNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  Demand inner;
  inner.slots = demand.slots;
  ReadWhole(*path, inner);
  walk.WalkInner(*this, argument, inner, demand);
}

void LoadCsvNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  walk.Read(load->url.get(), demand);
  demand.counts = true;
}

void CallNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  for (const ExprPtr& argument : call->arguments) walk.Read(argument.get(), demand);
  demand.counts = true;
}

void CreateNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  std::vector<const Expr*> exprs;
  for (const PathPattern* path : paths) AppendPath(*path, exprs, demand);
  walk.ReadAll(exprs, demand);
  demand.counts = true;
}

void SetNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  std::vector<const Expr*> exprs;
  AppendExprs(items, exprs);
  walk.ReadAll(exprs, demand);
  demand.counts = true;
}

void DeleteNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  walk.ReadAll(targets, demand);
  demand.counts = true;
}

void MergeNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  std::vector<const Expr*> exprs;
  AppendPath(merge->path, exprs, demand);
  AppendExprs(merge->on_create, exprs);
  AppendExprs(merge->on_match, exprs);
  walk.ReadAll(exprs, demand);
  demand.counts = true;
  // The plans of the patterns in ON CREATE and ON MATCH may read anything.
  if (children.size() > 2) demand.AddFirst(width, Use::kFull);
  walk.WalkInner(*this, argument, demand, demand);
}

GraphAccess NodeSearchNode::graph_access() const {
  return {.scans = !indexed, .scanned_nodes = scanned, .ordered_search = ordered};
}

GraphAccess FragmentNode::graph_access() const { return search->graph_access(); }

GraphAccess ExpandNode::graph_access() const {
  return {.relationship_properties = use == Use::kFull};
}

GraphAccess VarExpandNode::graph_access() const {
  return {.relationship_properties = use == Use::kFull || properties != nullptr};
}

}  // namespace graphdb::cypher
