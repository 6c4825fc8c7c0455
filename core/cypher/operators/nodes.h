// The plan nodes. Expressions are borrowed from the statement, which the plan
// owns, or owned here where the planner made them.
//
// Immutable once planned; thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/cypher/api/procedures.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/demand.h"
#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {

#define GRAPHDB_PLAN_NODE_METHODS                                           \
  std::unique_ptr<Operator> Open(ExecutionContext& context) const override; \
  void DeclareReads(DemandWalk& walk, Demand& demand) override;             \
  std::string Describe() const override

// For a node that does nothing of what GraphAccess lists.
#define GRAPHDB_PLAIN_ACCESS \
  GraphAccess graph_access() const override { return {}; }

#define GRAPHDB_PARALLELISM(value) \
  Parallelism parallelism() const override { return Parallelism::value; }

// One row of nulls: where a query begins.
struct SingleRowNode : PlanNode {
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

// The rows that the Apply with this id gives to its inner plan.
struct ArgumentNode : PlanNode {
  int id = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

// For each input row, the elements (with `label`, unless it is empty) in `slot`. With `properties`,
// only those that have all of them and may satisfy the conditions. A filter behind it tests the
// conditions again, except for the list.
struct SearchSpec {
  struct Bound {
    const Expr* value = nullptr;
    bool inclusive = false;
  };
  int slot = 0;
  std::string label;
  const Expr* dynamic_label = nullptr;  // the first of its names takes the place of `label`
  std::vector<std::string> properties;
  std::vector<const Expr*> equal;  // the values of the first properties
  std::optional<size_t> list_at;   // this one of `equal` is a list of values, as for IN
  Bound lower;                     // of the next property
  Bound upper;
  const Expr* prefix = nullptr;
  const Expr* substring = nullptr;  // of the only property, as the region; it reads no variable
  Region region;
  bool relationships = false;
  bool correlated = false;  // the values depend on the row
  bool indexed = false;     // the catalog has an index on the label and the properties
  bool ordered = false;     // by the properties; the input is a single row
  bool descending = false;
  double scanned = 0;         // the estimated nodes that it reads, unless it is indexed
  bool with_missing = false;  // also the nodes without the property, where ORDER BY puts null
};
struct SearchNode : PlanNode, SearchSpec {
  GRAPHDB_PLAN_NODE_METHODS;
};

// They are apart, because only a search for nodes may be ordered or moved to the shards.
struct NodeSearchNode : SearchNode {
  GraphAccess graph_access() const override;
};
struct RelationshipSearchNode : SearchNode {
  GRAPHDB_PLAIN_ACCESS
};

// For each input row, the nodes that satisfy one of `branches`, each of them once. Child i + 1
// finds those of branch i. Its rows have a further slot, with the number of the input row.
struct UnionSeekNode : PlanNode {
  int slot = 0;
  int argument = 0;
  std::vector<const Expr*> branches;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// One row with the counts that the shards maintain, or the rows of `fallback` if they have none.
struct CountNode : PlanNode {
  std::vector<txn::CountSpec> specs;  // their counts are added up
  std::vector<int> slots;
  PlanPtr fallback;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// The rows of `local`, a search and operators on its nodes, computed by the shards page by page.
// Where they cannot compute them, `local` runs here.
struct FragmentNode : PlanNode {
  PlanPtr local;
  const NodeSearchNode* search = nullptr;  // in `local`
  std::string program;                     // core/cypher/runtime/fragment_format.h
  std::vector<const Expr*> values;         // of its parameters $0, $1 and so on
  std::vector<int> slots;                  // of its columns
  // If there is a limit, a page needs to give only its first skip + limit rows.
  const Expr* skip = nullptr;
  const Expr* limit = nullptr;
  bool sorts = false;
  bool expands = false;  // `local` has a hop from the nodes
  GRAPHDB_PLAN_NODE_METHODS;
  GraphAccess graph_access() const override;
};

// For each input row, the nodes whose id is equal to the value of `ids`, or to
// one of its items.
struct NodeByIdNode : PlanNode {
  int slot = 0;
  const Expr* ids = nullptr;
  ExprPtr owned;  // what `ids` is part of, where the planner made it
  bool list = false;
  bool text = false;  // it is elementId() that is equal
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// One hop. Where `into` is set, `to_slot` is bound and the hop has to end there.
struct ExpandNode : PlanNode {
  int from_slot = 0;
  int relationship_slot = 0;
  int to_slot = 0;
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<std::string> types;
  bool into = false;
  std::vector<int> unlike;  // relationships of the same MATCH, or lists of them
  Use use = Use::kFull;
  bool binds_end = true;
  bool distinct_ends = false;  // only the set of end nodes matters
  GRAPHDB_PLAN_NODE_METHODS;
  GraphAccess graph_access() const override;
};

// The nodes of the image that have all of `labels`. It has no input.
struct ImageScanNode : PlanNode {
  int slot = 0;
  std::vector<std::string> labels;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GraphAccess graph_access() const override { return {.scans_image = true}; }
};

// One hop through the adjacency lists of the image.
struct ImageExpandNode : ExpandNode {
  // A later hop from the bound node in `slot`, which has to end at the same node.
  struct Meeting {
    int slot = 0;
    graph::Direction direction = graph::Direction::kBoth;
    std::vector<std::string> types;
  };
  std::vector<std::string> end_labels;
  std::optional<Meeting> meeting;  // most nodes that it does not reach are left out
  // It gives one row for all the matches of an input row. If `weighs`, their number is its weight.
  bool counted = false;
  bool weighs = false;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
};

// Each row of the first child with each node of the second, which does not depend on it, for which
// the keys are the same and not null. A filter behind it tests the equalities.
struct HashJoinNode : PlanNode {
  int id = 0;
  int slot = 0;
  std::vector<const Expr*> row_keys;
  std::vector<const Expr*> node_keys;
  std::vector<ExprPtr> owned;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// Replaces rows that are equal in the slots that are read later by one, whose weight is their sum
// if `weighs`. It may leave equal rows. While it is hidden, it does nothing.
struct CombineNode : PlanNode {
  bool hashes = false;  // otherwise it looks at neighboring rows only
  bool weighs = false;
  double distinct_rows = 1;  // an estimate
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// `min` to `max` hops, relationships not repeated; binds the list of them.
struct VarExpandNode : PlanNode {
  int from_slot = 0;
  int relationships_slot = 0;
  int to_slot = 0;
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<std::string> types;
  uint64_t min = 1;
  std::optional<uint64_t> max;
  bool into = false;
  bool reversed = false;   // walked from the right end of the pattern
  bool same_list = false;  // `relationships_slot` is bound: the trail has to be that list
  std::vector<int> unlike;
  const Expr* properties = nullptr;  // a map that each relationship has to match
  Use use = Use::kFull;
  bool binds_end = true;
  bool both_ends = false;   // with `into`: prunes by the distances from the far end
  bool reach_only = false;  // each end node once per row is enough
  GRAPHDB_PLAN_NODE_METHODS;
  GraphAccess graph_access() const override;
  GRAPHDB_PARALLELISM(kByRows)
};

// The shortest paths between two bound nodes. If there is a second child, it filters the
// candidates, and the result is the shortest of those that pass.
struct ShortestPathNode : VarExpandNode {
  // all() or none() over the nodes or relationships of the path, tested during the search.
  struct StepTest {
    const Expr* quantifier = nullptr;
    bool of_nodes = false;
  };
  bool all = false;
  bool exhaustive = false;  // in a plain plan: tries the trails of each length in turn
  int path_slot = kNoSlot;
  int argument = 0;
  std::vector<StepTest> tests;
  GRAPHDB_PLAN_NODE_METHODS;
};

// A quantified path. The second child matches its pattern once, from one of its ends.
struct RepeatNode : PlanNode {
  const RelationshipPattern* hop = nullptr;
  int argument = 0;
  int from_slot = 0;
  int to_slot = 0;
  graph::Direction direction = graph::Direction::kBoth;  // these two are only shown
  std::vector<std::string> types;
  bool into = false;
  bool reversed = false;  // walked from the right end of the pattern
  std::vector<int> unlike;
  // A path for which one of these is not true is not extended. A filter behind it tests them again.
  std::vector<const Expr*> prefix_tests;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// For each input row, those matches of the second child that the path's selector chooses.
struct SelectPathsNode : PlanNode {
  const PathPattern* path = nullptr;
  int argument = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// The ends of a relationship that is bound already.
struct EndpointsNode : PlanNode {
  int relationship_slot = 0;
  int left_slot = 0;
  int right_slot = 0;
  bool left_bound = false;
  bool right_bound = false;
  PatternDirection direction = PatternDirection::kBoth;
  std::vector<std::string> types;
  std::vector<int> unlike;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// A path value from the elements of its pattern.
struct PathBuildNode : PlanNode {
  int slot = 0;
  std::vector<int> nodes;
  std::vector<int> relationships;
  bool unused = false;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

struct FilterNode : PlanNode {
  std::vector<const Expr*> predicates;
  std::vector<ExprPtr> owned;  // those the planner made
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// Rows of a new layout; `exprs` are evaluated on the rows before.
struct ProjectNode : PlanNode {
  std::vector<const Expr*> exprs;
  std::vector<int> slots;
  std::vector<ExprPtr> owned;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// An operator that reads all of its input, which parallel tasks may compute (parallel.h).
struct ConsumerNode : PlanNode {
  const PlanNode* split = nullptr;  // the node whose rows are divided among the tasks
  double work_per_row = 1;          // estimated rows of work for each of those rows
};

// One row per group: keys in slots 0.., aggregations in theirs.
struct AggregateNode : ConsumerNode {
  std::vector<const Expr*> keys;
  std::vector<const Expr*> calls;  // Expr::slot is where the result goes
  bool merges = false;             // the arguments are partial results (NewMerger)
  std::vector<ExprPtr> owned;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

// Rows that differ in the first `columns` slots.
struct DistinctNode : ConsumerNode {
  size_t columns = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

struct SortNode : ConsumerNode {
  std::vector<const Expr*> keys;
  std::vector<bool> descending;
  bool after_ordered_search = false;  // it holds only the rows whose order the index leaves open
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

struct PaginateNode : PlanNode {
  const Expr* skip = nullptr;
  const Expr* limit = nullptr;
  bool drains = false;  // it reads all of its input, which has effects
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

struct UnwindNode : PlanNode {
  const Expr* list = nullptr;
  int slot = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// Runs the second child on the rows of the first, all rows of a batch at once:
// `row_slot` numbers them.
struct ApplyNode : PlanNode {
  enum class Mode : uint8_t {
    kOptional,  // OPTIONAL MATCH: rows of the inner plan, or the outer row
    kExists,    // the outer rows, with a boolean in `result_slot`
    kCount,     // the outer rows, with the number of inner ones in `result_slot`
    kCollect,   // the outer rows, with a list of `item` in `result_slot`
  };
  Mode mode = Mode::kOptional;
  int argument = 0;
  int row_slot = 0;
  int result_slot = 0;
  const Expr* item = nullptr;
  ExprPtr owned_item;
  const Expr* list = nullptr;    // of kCollect: null there gives null
  bool row_by_row = false;       // the inner plan has projections: it loses row_slot
  const Query* query = nullptr;  // of exists { }, count { } and collect { }
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

struct CreateNode : PlanNode {
  std::vector<const PathPattern*> paths;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

struct SetNode : PlanNode {
  std::span<const SetItem> items;
  bool remove = false;
  bool numbered = false;  // the last slot of a row may hold its number (body_rows.h)
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

struct DeleteNode : PlanNode {
  bool detach = false;
  std::vector<const Expr*> targets;
  uint32_t offset = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// The second child matches the pattern for one row.
struct MergeNode : PlanNode {
  // Consecutive SET items, and the child that computes their patterns; 0 if they have none.
  struct Stage {
    std::span<const SetItem> items;
    size_t child = 0;
    int argument = 0;
  };
  std::vector<Stage> on_create;
  std::vector<Stage> on_match;
  int argument = 0;
  const MergeClause* merge = nullptr;
  bool batched = false;   // the pattern is one node with properties: a batch is searched at once
  bool by_pairs = false;  // likewise for one relationship between two bound nodes
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

struct UnionNode : PlanNode {
  size_t columns = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kWhole)
  GRAPHDB_PLAIN_ACCESS
};

struct CallNode : PlanNode {
  const Procedure* procedure = nullptr;  // null: a built-in one
  const CallClause* call = nullptr;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// Runs the second child once for each row of the first.
struct SubqueryNode : PlanNode {
  const Query* query = nullptr;
  int argument = 0;
  // Columns of the inner plan with their slots. Without any, each outer row passes once.
  std::vector<std::pair<size_t, int>> outputs;
  bool optional = false;
  bool writes = false;
  // The rows of the second child have a further slot, so that many can pass together (body_rows.h).
  bool numbers_rows = false;
  size_t body_width = 0;  // of its argument
  const InTransactions* batches = nullptr;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

// Runs the second child once for each item of each row.
struct ForeachNode : PlanNode {
  const ForeachClause* loop = nullptr;
  int argument = 0;
  // As in SubqueryNode. It is false inside a body that has the further slot already.
  bool numbers_rows = false;
  size_t body_width = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

// The second child computes the patterns inside reduce() for one item.
struct ReduceNode : PlanNode {
  const Expr* reduce = nullptr;
  int argument = 0;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PARALLELISM(kByRows)
  GRAPHDB_PLAIN_ACCESS
};

struct LoadCsvNode : PlanNode {
  const LoadCsvClause* load = nullptr;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

struct CommandNode : PlanNode {
  const CommandClause* command = nullptr;
  GRAPHDB_PLAN_NODE_METHODS;
  GRAPHDB_PLAIN_ACCESS
};

#undef GRAPHDB_PARALLELISM
#undef GRAPHDB_PLAIN_ACCESS
#undef GRAPHDB_PLAN_NODE_METHODS

}  // namespace graphdb::cypher
