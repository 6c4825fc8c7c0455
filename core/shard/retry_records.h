// Carries what a shard knows about clients' requests to the other side of a live migration, so that
// a write that is retried across a cutover takes effect once (rules T7 and M4).
//
// Pure functions over a reader or a batch. Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

v1::RetryRecord CommittedRetry(uint64_t session, uint64_t sequence, const v1::DedupeRecord& record);
v1::RetryRecord FencedRetry(uint64_t session, uint64_t sequence, const v1::FenceRecord& record);

// Fills `retries` and `retries_after` of the reply. Results and fences come before the marks that
// they leave when they are dropped, and marks come before the floors that replace them, so a
// listing that spans a drop has one or the other.
absl::Status ListRetryRecords(ShardId shard, const env::KvReader& reader,
                              const v1::ListRetries& page, v1::ShardControlReply* reply);

// Stores the records of `copy` as if they had been written at `age`. Stored records only grow. The
// caller stores `state`.
absl::Status StoreRetryRecords(ShardId shard, const env::KvReader& reader,
                               const v1::ApplyCopy& copy, Timestamp age,
                               v1::ShardStateRecord* state, env::KvBatch* batch);

// Stores the result of a request, to be dropped when the dedupe floor passes `age`.
void PutResult(ShardId shard, uint64_t session, uint64_t sequence, const v1::DedupeRecord& record,
               Timestamp age, env::KvBatch* batch);

}  // namespace graphdb::shard
