// Lets an image show the writes that a transaction has not committed yet (rule R3).
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <optional>

#include "core/cluster/read_cache/image_pages.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cluster::read_cache {

// The writes as changes of an image. Unset if they exceed `most` keys, or delete a node, which may
// keep its relationships until the commit.
std::optional<Pages> OwnWritesOf(const txn::GraphTransaction& transaction, size_t most);

}  // namespace graphdb::cluster::read_cache
