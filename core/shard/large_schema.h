// Large schemas (rule X14). From cluster version 11, a group stores each definition of a large
// schema in a record of its own, and messages carry only the definitions that their receiver needs.
// A schema that omits definitions is *partial*. A schema that has become large stays so.
//
// A small schema stays in the state record, because a write then reads no further record.
//
// Invariants:
//   1. `large.recent` names every definition that differs between the schema and any of its
//      revisions from `large.recent_from` on.
//   2. A partial schema in a message has all of those definitions that still exist.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Whether a group at cluster version 11 stores this whole schema as a large one.
bool IsLarge(const v1::Schema& schema);

// These three read the records of `group` into a partial schema. The first makes it whole, and has
// no effect on one that is whole already. The others add what the schema does not list yet.
absl::Status LoadAllDefinitions(const env::KvReader& reader, ShardId group, v1::Schema* schema);
absl::Status LoadRecentDefinitions(const env::KvReader& reader, ShardId group, v1::Schema* schema);
absl::Status LoadDefinition(const env::KvReader& reader, ShardId group, const std::string& name,
                            v1::Schema* schema);

// Searches a whole schema, which is sorted by name. Null if there is no such definition.
const v1::SchemaIndex* FindInWhole(const v1::Schema& whole, const std::string& name);

// Removes the definitions that are not recent.
void KeepRecentDefinitions(v1::Schema* schema);
// Adds the definitions of `whole` that are recent or within `scope` to `head`, which has none.
void AddExcerpt(const v1::Schema& whole, const v1::IndexScope& scope, v1::Schema* head);

// `next` with only the definitions that differ from those of `before`, and the names that it lacks.
v1::PutSchema Difference(const v1::Schema& before, v1::Schema next);
// Applies a result of Difference to the definitions of a whole schema, which are sorted by name.
void MergeDifference(const v1::PutSchema& change, v1::Schema* whole);
// Applies it to the records of `group`.
void StoreDifference(ShardId group, const v1::PutSchema& change, env::KvBatch* batch);
// Applies it to the summary, for the meta group. `reader` does not show the change.
absl::Status NoteDifference(const env::KvReader& reader, const v1::PutSchema& change,
                            v1::LargeSchema* summary);
// The summary of a whole schema, without recent changes.
v1::LargeSchema SummaryOf(const v1::Schema& whole);

}  // namespace graphdb::shard
