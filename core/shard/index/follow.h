// A shard's copy of the schema: it follows the meta group's revision, adds and removes the stored
// indexes accordingly, and reports how far they are built.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// False if `schema` is partial and lacks a definition that the shard needs.
bool CanFollow(const v1::Schema& schema, const v1::IndexState& state);

// Neither has an effect unless the revision is higher than the shard's. The first requires
// CanFollow. The second is for a shard that stores its whole schema in one record, and keeps to
// that form.
absl::Status FollowSchema(const env::KvReader& reader, ShardId shard, const v1::Schema& schema,
                          v1::ShardStateRecord* state, env::KvBatch* batch);
void FollowWholeSchema(ShardId shard, const v1::Schema& schema, v1::IndexState* state,
                       env::KvBatch* batch);

// At the switch to cluster version 11.
absl::Status SplitSchemaIfLarge(const env::KvReader& reader, ShardId shard, v1::IndexState* state,
                                env::KvBatch* batch);

// Returns false if the shard's schema has no such scan (scan_marks.h).
absl::StatusOr<bool> ApplyScanMark(const env::KvReader& reader, ShardId shard,
                                   const v1::ScanMark& mark, v1::ShardStateRecord* state);

// A large schema is returned without its definitions. kDataLoss if the shard has none.
absl::StatusOr<v1::Schema> StoredSchema(const env::KvReader& reader, ShardId shard);

// Sets `schema`, `unbuilt`, `unbuilt_percent` and `scan_marks`. The label index has the empty name.
// A large schema is reported without its definitions.
absl::Status ReportSchema(const env::KvReader& reader, ShardId shard,
                          const v1::ShardStateRecord& state, v1::ShardControlReply* reply);
// Raises `unbuilt_percent` for an open part that has been read up to the version `position`.
absl::Status ReportOpenPart(const env::KvReader& reader, ShardId shard, const std::string& position,
                            v1::ShardControlReply* reply);

}  // namespace graphdb::shard
