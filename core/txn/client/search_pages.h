// A search that has one part for each shard, or several, and reads a page of all parts at once.
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

// By the number of the part, which is that of its shard unless the search says otherwise.
using PartCursors = std::map<uint16_t, std::string>;  // of the parts that have more
using PartResults = std::map<uint16_t, v1::SearchResult>;

// For `parts` parts that begin, if the cursor is unset.
absl::StatusOr<PartCursors> ParseCursor(const std::optional<std::string>& cursor, size_t parts);
std::optional<std::string> NextCursor(const PartResults& results);

// Adapts the request to a part, and returns the part's shard.
using PlacePart = std::function<ShardId(uint16_t part, v1::SearchNodes* request)>;

// Each part is an equal share of the slots from the shard's first to its last.
ShardId PlaceShare(const shard::ShardMap& map, size_t parts_per_shard, uint16_t part,
                   v1::SlotRange* slots);

// `read` has the search. `client` and `read` outlive the task.
AsyncOr<PartResults> AskParts(ShardClient& client, const v1::ReadRequest& read, PartCursors cursors,
                              PlacePart place = nullptr);

}  // namespace graphdb::txn
