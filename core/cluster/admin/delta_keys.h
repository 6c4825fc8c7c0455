// Brings the unique keys up to date at the end of an import, in time proportional to the nodes that
// it has changed (rule X12, core/shard/imported_keys.h).
//
// It may be repeated, also on several nodes at once. Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// Requires an import that is ending. Returns the generations of the key sets that fit the graph
// with which it ends. The caller retires all others before the shards serve again.
Task<absl::StatusOr<std::set<uint64_t>>> UpdateUniqueKeys(const control::Context& context,
                                                          v1::CopyState copy);

}  // namespace graphdb::cluster::admin
