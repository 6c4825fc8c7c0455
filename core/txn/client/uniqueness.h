// Uniqueness constraints (rule X5). A transaction that gives a node a constrained value searches
// for that value before it commits. The search is validated like any other read, so two
// transactions cannot both take a value, whichever shards their nodes are on.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/txn/client/graph_transaction.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

inline bool IsEnforced(const v1::SchemaIndex& index) {
  return index.definition().unique() && index.phase() != v1::INDEX_BUILDING;
}

// Searches for the values that `nodes` have of the constraint's properties. If two nodes share one,
// it returns a description for users, such as "nodes 1 and 2 both have label `A` and `x` = 3".
AsyncOr<std::optional<std::string>> FindDuplicate(GraphTransaction& transaction,
                                                  v1::IndexDefinition constraint,
                                                  std::vector<graph::Node> nodes);

}  // namespace graphdb::txn
