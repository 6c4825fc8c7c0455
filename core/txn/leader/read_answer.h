// Answers a read that may be served: on the deterministic thread if that takes few steps of the
// engine and no read of the disk, and otherwise from a snapshot on a worker.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/shard/stored_read.h"
#include "core/txn/leader/local_replica.h"

namespace graphdb::txn {

// Answers the request `id` with what is stored at `ts`.
void AnswerRead(LocalReplica& replica, uint64_t id, shard::StoredRead read, Timestamp ts);

}  // namespace graphdb::txn
