// AfterBatchesNode: stands between a clause that commits transactions of its own and the clauses
// that follow it, so that these see what it has written.
//
// Invariants:
//   1. Its input keeps reading the snapshot with which it began.
//   2. If the later clauses read the graph, or a node or relationship of a row, they receive their
//      first row after the input has ended, and read a snapshot that was taken then. Only rows that
//      exceed query.held_rows_bytes_max go on earlier, with a notification.
//   3. An element that no longer exists keeps the values with which it was last read.
//
// Immutable once planned; thread-safe.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {

struct AfterBatchesNode : PlanNode {
  bool graph_read_later = false;  // by a pattern or a procedure
  std::vector<int> unread;        // the slots that no later operator reads

  std::unique_ptr<Operator> Open(ExecutionContext& context) const override;
  void DeclareReads(DemandWalk& walk, Demand& demand) override;
  std::string Describe() const override { return "AfterBatches"; }
  GraphAccess graph_access() const override { return {}; }
};

}  // namespace graphdb::cypher
