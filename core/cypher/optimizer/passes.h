// Passes over a finished plan. None of them changes the result of the statement.
//
// A pass learns what a node reads from the node itself. It may test for a type of node only if
// every other type stays correct without that test.
//
// Pure functions; thread-safe.
#pragma once

#include "core/cypher/cost/pattern.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {

// Rewrites the operators around a search that begins a query: the order of an index replaces a
// sort and answers min and max, maintained counts replace a scan, and the shards filter, project
// and aggregate. The last is only for statements that do not write.
void RewriteStart(PlanPtr& root, const Statistics& statistics, bool writes);

// Replaces `plan` by a FragmentNode, if the shards can compute it. It is a search with at most a
// filter and then a projection or an aggregation, before which there may be a hop and its filter;
// `distinct`, `sort` and `page` are null or follow
// it, and stay in the plan. Returns whether it did.
struct FragmentContext {
  const DistinctNode* distinct = nullptr;
  const SortNode* sort = nullptr;
  const PaginateNode* page = nullptr;
};
bool MoveToShards(PlanPtr& plan, const FragmentContext& context);
// Whether the shards can compute an expression of the node in `slot`, and of a hop from it.
bool RunsOnShards(const Expr& expr, int slot, const ExpandNode* hop);

// Tells each hop what the later operators read of it, and whether they count equal rows.
// In a plan for an image, it also tells every operator which slots it must give, and lets hops and
// combinations give weights where all later operators take them.
void NarrowHops(PlanNode& root, bool writes, bool of_image);

// Sets ConsumerNode::split in a plan for an image (optimizer/splits.cc).
void ChooseSplits(PlanNode& root, const Limits& limits);

// What a plan reads of the graph.
struct GraphNeeds {
  double scanned_nodes = 0;    // as Plan::scanned_nodes
  bool may_end_early = false;  // as Plan::may_end_early
  bool relationship_properties = false;
  bool ordered_search = false;
  bool scans_image = false;
};
GraphNeeds NeedsOf(const PlanNode& root);

// Null if it is of another kind.
template <typename Node>
Node* As(PlanNode* node) {
  return dynamic_cast<Node*>(node);
}

}  // namespace graphdb::cypher
