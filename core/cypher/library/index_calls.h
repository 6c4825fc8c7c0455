// What the procedures of full-text and vector indexes share.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "core/cypher/library/procedure_call.h"
#include "core/graph/schema.h"
#include "core/graph/text/ranking.h"

namespace graphdb::cypher::library {

// The index that the first argument names. A ProcedureError unless it has this kind and entity.
txn::AsyncOr<graph::IndexDefinition> IndexOfCall(ProcedureCall& call, graph::IndexKind kind,
                                                 bool relationships);

// As txn::AsElement gives them. Those that do not exist are left out.
txn::AsyncOr<std::vector<graph::Node>> ReadElements(ProcedureCall& call, bool relationships,
                                                    std::vector<uint64_t> ids);

// Yields the element and the score of each. `hits` outlives the task.
Task<absl::Status> YieldHits(ProcedureCall& call, bool relationships,
                             absl::Span<const text::Hit> hits);

}  // namespace graphdb::cypher::library
