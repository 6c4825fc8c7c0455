// The slot that a write of one known node will probably change. A wrong guess costs only time.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/base/ids.h"
#include "core/cypher/api/named_node.h"
#include "core/txn/client/constraint_table.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// Unset unless the batch has a single operation, which changes an existing node.
std::optional<Slot> SlotWrittenBy(const v1::BatchRequest& batch);
// Unset if `node` has no id.
std::optional<Slot> SlotById(const cypher::NamedNode& node, const v1::MapValue& parameters);
// That of the node's unique key, where new nodes are placed. Unset if it has no such key.
std::optional<Slot> SlotByUniqueKey(const cypher::NamedNode& node, const v1::MapValue& parameters,
                                    const txn::ConstraintTable& constraints);

}  // namespace graphdb::cluster::statement
