// The nodes that a hash join matches its rows with, in memory or on disk.
//
// A node is a word: its number in the image, or its id if the plan is for the shards. The *matches*
// of a row are such words, of eight bytes each, in the order in which the second child gives them.
//
// One thread at a time, except that parallel tasks may read one table.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/spill/spill.h"
#include "core/env/task.h"

namespace graphdb::cypher {

struct JoinTable {
  // Of each row. A null key matches nothing.
  std::vector<absl::string_view> MatchesOf(KeyColumns row_keys, size_t rows) const;
  size_t bytes() const {
    return keys.bytes() + begins.size() * sizeof(uint32_t) + nodes.size() * sizeof(uint64_t);
  }

  GroupTable keys;
  Picks begins;  // of the nodes of each group, and of none after the last
  std::vector<uint64_t> nodes;
};
using JoinTableRef = std::shared_ptr<const JoinTable>;

// Null if the join should spill instead. The caller charges for the table.
txn::AsyncOr<JoinTableRef> BuildJoinTable(ExecutionContext& context, const HashJoinNode& plan);
// The same for an image, but only once for the statement and all of its tasks.
txn::AsyncOr<JoinTableRef> SharedJoinTable(ExecutionContext& context, const HashJoinNode& plan);

// Joins `rows` and all further rows of `input` by sorting them together with the nodes in `by_key`.
// The result has those with matches, in their order, and the matches as a string in the join's
// slot.
txn::AsyncOr<std::unique_ptr<Spill>> JoinOnDisk(ExecutionContext& context, const HashJoinNode& plan,
                                                Columns rows, Operator& input, Spill& by_key);

}  // namespace graphdb::cypher
