// Existence and type constraints, and the existence that a key constraint implies (rule X5). Each
// concerns one element at a time, so a transaction checks what it writes without reading anything.
//
// Pure function; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "core/graph/element.h"
#include "proto/client.pb.h"

namespace graphdb::txn {

inline bool ConstrainsProperties(const v1::IndexDefinition& definition) {
  return definition.kind() >= v1::IndexDefinition::KEY;
}

// If the element violates the constraint, a description for users, such as "node 1 has label `A`
// but no property `x`". The element must be of the constraint's entity (shard/index/elements.h).
std::optional<std::string> FindBreach(const v1::IndexDefinition& constraint,
                                      const graph::Node& element);

}  // namespace graphdb::txn
