// A shard's side of the schema: it follows the meta group's revision and builds its indexes and
// counts in bounded steps.
//
// Invariant: an index has the entries of all versions that were written since it was added, and of
// all versions below its cursor (rule X1).
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include "absl/status/status.h"
#include "core/env/kv_engine.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// At the switch to cluster version 3.
void AddLabelIndex(v1::IndexState* state);

// Has no effect unless the revision is higher than the shard's.
void FollowSchema(ShardId shard, const v1::Schema& schema, v1::IndexState* state,
                  env::KvBatch* batch);

bool NeedsBuildStep(const v1::ShardStateRecord& state);
absl::Status ApplyBuildStep(const env::KvReader& reader, ShardId shard,
                            const storage::SlotSet& slots, const v1::BuildStep& step,
                            v1::ShardStateRecord* state, env::KvBatch* batch);

// Sets `schema`, `unbuilt` and `unbuilt_percent`. The label index has the empty name.
absl::Status ReportSchema(const env::KvReader& reader, ShardId shard,
                          const v1::ShardStateRecord& state, v1::ShardControlReply* reply);

}  // namespace graphdb::shard
