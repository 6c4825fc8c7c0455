// Divides what a transaction has touched among the shards of its commit.
//
// Deterministic thread only.
#pragma once

#include <vector>

#include "core/txn/client/reservation.h"
#include "core/txn/client/transaction_view.h"
#include "core/txn/commit/commit_coordinator.h"

namespace graphdb::txn {

struct CommitParts {
  std::vector<CommitPart> parts;
  size_t home = 0;  // the place of the part whose shard decides
};

// Whether one log entry per shard would keep a node busy for too long.
bool IsLarge(const TransactionView& view);
// Whether a large transaction may nevertheless take one entry, which writes no intents. That needs
// a single shard, and a node that has nothing else to do.
bool MayCommitWhole(const TransactionView& view, Instant begun, size_t result_bytes);
// Each part gets the fields of `common`. It takes the values out of the buffer, and leaves the
// keys.
CommitParts PartsOf(TransactionView& view, Slot home, const v1::TxnPart& common);
// Likewise, in bounded steps. It empties the buffer and the read set, and adds what they held to
// `footprints`, unless that is null.
Task<CommitParts> PartsInPieces(TransactionView& view, Slot home, v1::TxnPart common,
                                Footprints* footprints);
// A part that its shard's log could never take is refused before anything is sent. Later it would
// look like a shard that is busy, and end as unknown.
absl::Status CheckSizes(const CommitParts& cut, size_t result_bytes, size_t commit_bytes_max);

}  // namespace graphdb::txn
