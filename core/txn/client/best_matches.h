// FindBestMatches: has the shards select the best matches of a full-text query (rule X9).
//
// A score depends on how many elements of all shards have each term, so the shards first count
// them, and then rank their own postings. Few postings come with the counts, which saves that
// round.
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <optional>

#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

// `read` has the search with its TermRanking. The page is the only one, and has either the best
// matches or all postings. It is unset if the query is beyond what a shard does in one request.
AsyncOr<std::optional<PostingsPage>> FindBestMatches(ShardClient& client, v1::ReadRequest read);

}  // namespace graphdb::txn
