// StoredKeySets: the sets of unique keys in a shard's copy of the schema, and what follows from
// them for the keys that the shard stores (rules X7 and X15).
//
// From cluster version 11, the keys of a set that has left the schema are *dropped*: compaction
// removes them, on each replica at a time of its own. No entry may therefore depend on them.
//
// Invariant: a key that is dropped in one state of a shard is dropped in all later ones.
//
// Value type; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// A walk over the versions would depend on the keys, so one that began under an earlier cluster
// version must end first. No other walk begins afterwards.
bool DropsKeys(const v1::ShardStateRecord& state);

class StoredKeySets {
 public:
  // `state` may be ahead of `reader` in everything but the schema.
  static absl::StatusOr<StoredKeySets> Load(const env::KvReader& reader, ShardId shard,
                                            const v1::ShardStateRecord& state);
  static absl::StatusOr<StoredKeySets> Load(const env::KvReader& reader, ShardId shard);

  // Takes any logical key or key of the engine.
  bool IsDropped(absl::string_view key) const;
  bool drops_keys() const { return drops_through_.has_value(); }

  bool IsBeingBuilt(uint64_t generation) const;
  bool AnyIsBeingBuilt() const;
  // 0 unless the set is complete and not retired.
  Timestamp CompleteFrom(uint64_t generation) const;

 private:
  struct Set {
    Timestamp complete_from;
    bool being_built = false;
  };

  std::optional<uint64_t> drops_through_;  // a revision of the schema
  std::map<uint64_t, Set> sets_;           // by generation
};

}  // namespace graphdb::shard
