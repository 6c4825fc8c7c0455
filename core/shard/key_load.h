// How a shard receives the sorted keys of a set that is being built (rule X7,
// docs/internals/unique-keys.md). It stages them in pieces, and ingests the pieces in runs.
//
// Invariants:
//   1. Keys are accepted only in ascending order, so each gets at most one version from the build,
//      however many nodes take part in it.
//   2. A shard has a load only while it vouches for the set and knows it as being built. No version
//      of such a set is collected, so a client's later version hides the one from the build.
//   3. The pieces of the open run do not change.
//
// Pure functions over a reader and a batch; thread-safe. KeyRunWriter is not synchronized.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/load_writer.h"
#include "core/shard/unique_keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// Of one key in v1::AddKeys: its position and its holder.
inline constexpr size_t kPackedKeyBytes = kKeyPositionBytes + sizeof(uint64_t);
void AppendPackedKey(const Hash128& hash, ElementId holder, std::string* packed);

using KeyLoads = google::protobuf::RepeatedPtrField<v1::KeyLoad>;

// Both may return null.
const v1::KeyLoad* FindKeyLoad(const KeyLoads& loads, uint64_t generation);
const v1::KeyLoad* FindOpenKeyRun(const v1::IndexState& state);

// At the switch to cluster version 11. The sort gives a second version to each key that an
// unfinished build has written. Those have no items in the queue of garbage, so they need a walk.
absl::Status BeginKeyLoads(const env::KvReader& reader, ShardId shard, v1::ShardStateRecord* state);
// Returns false if the entry is refused.
absl::StatusOr<bool> ApplyAddKeys(const env::KvReader& reader, ShardId shard,
                                  const v1::AddKeys& add, v1::ShardStateRecord* state,
                                  env::KvBatch* batch);
// The run that FindOpenKeyRun returns has been ingested.
void EndKeyRun(ShardId shard, v1::IndexState* state, env::KvBatch* batch);
// Restores invariant 2. `schema` is the one that the entry has stored, or null.
void DropEndedKeyLoads(ShardId shard, const v1::Schema* schema, v1::ShardStateRecord* record,
                       env::KvBatch* batch);

// Turns the open run of `load` into a sorted load.
class KeyRunWriter final : public LoadWriter {
 public:
  KeyRunWriter(ShardId shard, v1::KeyLoad load, std::unique_ptr<env::KvReader> snapshot,
               std::unique_ptr<env::SortedLoad> out);

  absl::StatusOr<bool> Continue(absl::FunctionRef<bool()> should_pause) override;
  std::unique_ptr<env::SortedLoad> TakeLoad() override { return std::move(out_); }

 private:
  absl::Status ReadPiece();

  const ShardId shard_;
  const v1::KeyLoad load_;
  const std::unique_ptr<env::KvReader> snapshot_;
  std::unique_ptr<env::SortedLoad> out_;
  uint32_t next_piece_;
  std::string piece_;
  absl::string_view unwritten_;  // of `piece_`
  Timestamp ts_;                 // likewise
};

}  // namespace graphdb::shard
