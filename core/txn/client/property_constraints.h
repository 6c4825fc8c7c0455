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

// Two descriptions of one violation of a constraint.
struct Breach {
  // In the words that libraries for Neo4j look for, such as "Node(1) with label `A` must have the
  // property `x`".
  std::string summary;
  std::string detail;  // such as "node 1 has label `A` but no property `x`"
};

// Unset if the element satisfies the constraint. The element must be of the constraint's entity
// (shard/index/elements.h).
std::optional<Breach> FindBreach(const v1::IndexDefinition& constraint, const graph::Node& element);

}  // namespace graphdb::txn
