// The nodes that a pattern of variable length reaches in an image, each once for an input row.
//
// One thread at a time.
#pragma once

#include <memory>

#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {

// Null unless the far end is open, and any relationship of the types may be followed.
std::unique_ptr<Operator> OpenImageReach(ExecutionContext& context, const VarExpandNode& plan);

}  // namespace graphdb::cypher
