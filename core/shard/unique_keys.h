// Unique keys: one versioned key for each value of a uniqueness constraint, in the slot of the
// value's hash (rule X7, docs/internals/unique-keys.md).
//
// A key is absent if no node has the value. Otherwise it holds the id of that node, or it is blank,
// which tells the reader to search. A shard answers with a blank for every key of a set that it
// cannot vouch for.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/hash128.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// One revision of the schema adds at most this many sets.
inline constexpr uint32_t kSetsPerRevision = 256;

// The *position* of a unique key is its slot and its hash, which follow its tag.
inline constexpr size_t kKeyPositionBytes = 2 + 16;

// Of the key set number `n` that a revision of the schema adds.
uint64_t KeyGeneration(uint64_t revision, uint32_t n);
uint64_t GenerationOfKey(absl::string_view unique_key);

// `exact` is a result of graph::ExactKeyOf. The slot does not depend on the generation.
std::string UniqueKeyOf(absl::string_view exact, uint64_t generation);

// The hash in the unique key of a node, whatever its labels are. Unset if it lacks a property.
absl::StatusOr<std::optional<Hash128>> HashOfValues(
    absl::string_view record, const google::protobuf::RepeatedPtrField<std::string>& properties);

std::string EncodeHolder(ElementId node);
// Unset for a blank.
std::optional<ElementId> DecodeHolder(absl::string_view value);

// A set that is newer than the shard's schema is still being built, so nobody relies on it yet.
bool VouchesFor(const v1::IndexState& state, uint64_t generation);
// Call it before `state` takes the revision of `schema`.
void FollowKeySets(const v1::Schema& schema, v1::IndexState* state);

// From cluster version 10, a shard stores the highest timestamp at which it has written a unique
// key. A batch of a build that began above it needs no lookups. The batches of one session have
// distinct keys, so they count only for other sessions, such as that of a former meta leader.
absl::StatusOr<Timestamp> NewestForeignKeyWrite(const env::KvReader& reader, ShardId shard,
                                                uint64_t session);
absl::Status NoteKeyBatch(const env::KvReader& reader, ShardId shard, uint64_t session,
                          Timestamp ts, env::KvBatch* batch);
absl::Status NoteKeyWrite(const env::KvReader& reader, ShardId shard, Timestamp ts,
                          env::KvBatch* batch);

}  // namespace graphdb::shard
