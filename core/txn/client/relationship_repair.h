// Makes relationships whole again after a shard has lost writes (rule T8).
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "core/txn/client/transaction_view.h"

namespace graphdb::txn {

// One of the three keys of a relationship. The relationship's properties are not filled in.
struct StoredPart {
  std::string key;
  graph::Relationship relationship;
};

struct Repaired {
  StoredPart part;
  bool kept = false;  // otherwise deleted
};

// A relationship is completed if its out edge and both nodes exist, and deleted otherwise. Of its
// keys, only the first that exists counts, so a caller who passes every key is told of each
// relationship once.
AsyncOr<std::vector<Repaired>> RepairRelationships(TransactionView& view,
                                                   std::vector<StoredPart> parts);

}  // namespace graphdb::txn
