// Writes the unique keys of the nodes that existed before their constraint (rule X7). The caller
// commits the transaction.
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/client/distributed_transaction.h"

namespace graphdb::txn {

struct KeyBuildStep {
  enum class Outcome : uint8_t {
    kDone,
    kDuplicate,  // two nodes have the same value
    kVoid,       // a shard does not vouch for the set
  };
  Outcome outcome = Outcome::kDone;
  std::optional<std::string> next;  // unset after the last page
};

using KeyHolders = std::vector<std::pair<std::string, ElementId>>;  // unique keys and their nodes

// Writes the missing keys of one page of nodes.
AsyncOr<KeyBuildStep> BuildKeys(DistributedTransaction& transaction, v1::KeySet set,
                                std::optional<std::string> cursor);
AsyncOr<KeyBuildStep::Outcome> BuildKeysOf(DistributedTransaction& transaction, v1::KeySet set,
                                           std::vector<ElementId> nodes);
// Writes keys without reading them. The transaction must have begun after every shard had reached
// cluster version 10, and before their nodes were read.
void PutBuiltKeys(DistributedTransaction& transaction, KeyHolders keys);

}  // namespace graphdb::txn
