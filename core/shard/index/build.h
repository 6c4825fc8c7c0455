// The build of a shard's indexes and counts, in bounded steps. From cluster version 10, a step may
// instead open a part of an index, or record that its entries have been ingested (build_part.h).
//
// Invariant: an index has the entries of all versions that were written since it was added, and of
// all versions below its cursor (rule X1).
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// At the switch to cluster version 3.
void AddLabelIndex(v1::IndexState* state);

bool NeedsBuildStep(const v1::ShardStateRecord& state);
absl::Status ApplyBuildStep(const env::KvReader& reader, ShardId shard,
                            const storage::SlotSet& slots, const v1::BuildStep& step,
                            v1::ShardStateRecord* state, env::KvBatch* batch);

// The index that the next step extends; null if all are built.
const v1::ShardIndex* FindUnbuilt(const v1::IndexState& state);
// That index if it has an open part, during which nothing is collected; otherwise null.
const v1::ShardIndex* FindOpenPart(const v1::IndexState& state);
// What the shard ingests next, without its end: that part, or else an open run of unique keys.
std::optional<v1::IndexPart> NextPart(const v1::IndexState& state);
bool IsSamePart(const v1::IndexPart& a, const v1::IndexPart& b);  // whatever their ends are
bool IsNext(const v1::IndexState& state, const v1::IndexPart& part);
// Closes the open part if `batch` removes versions, whose entries its load would bring back.
// Returns whether it has done so.
bool CloseOutdatedPart(const env::KvBatch& batch, v1::IndexState* state);

}  // namespace graphdb::shard
