// A shard's side of the schema: it follows the meta group's revision and builds its indexes and
// counts in bounded steps. From cluster version 10, a step may instead open a part of an index, or
// record that its entries have been ingested (build_part.h).
//
// Invariant: an index has the entries of all versions that were written since it was added, and of
// all versions below its cursor (rule X1).
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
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

// The index that the next step extends; null if all are built.
const v1::ShardIndex* FindUnbuilt(const v1::IndexState& state);
// That index if it has an open part, during which nothing is collected; otherwise null.
const v1::ShardIndex* FindOpenPart(const v1::IndexState& state);
bool IsOpen(const v1::IndexState& state, const v1::IndexPart& part);
// Closes the open part if `batch` removes versions, whose entries its load would bring back.
// Returns whether it has done so.
bool CloseOutdatedPart(const env::KvBatch& batch, v1::IndexState* state);

// Returns false if the shard's schema has no such scan (scan_marks.h).
absl::StatusOr<bool> ApplyScanMark(const env::KvReader& reader, ShardId shard,
                                   const v1::ScanMark& mark, v1::ShardStateRecord* state);

// The generations of the sets of unique keys that the shard's schema shows as neither complete nor
// retired.
absl::StatusOr<std::vector<uint64_t>> KeySetsBeingBuilt(const env::KvReader& reader, ShardId shard);

// Sets `schema`, `unbuilt`, `unbuilt_percent` and `scan_marks`. The label index has the empty name.
absl::Status ReportSchema(const env::KvReader& reader, ShardId shard,
                          const v1::ShardStateRecord& state, v1::ShardControlReply* reply);

}  // namespace graphdb::shard
