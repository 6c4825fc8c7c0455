// The unique keys of sets that have left the schema, which compaction removes from cluster version
// 11 (rule X15). The oracles decide that by the meta group's schema, and not as the shards do.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>

#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"
#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class FormerKeys {
 public:
  // `engine` holds the meta group.
  explicit FormerKeys(const env::KvReader& engine);

  // Takes a key of the engine.
  bool Includes(absl::string_view key) const;

 private:
  bool applies_ = false;
  std::set<uint64_t> listed_;  // the generations in the schema
};

// For a settled node: the filters of its engine select no key of a set in the schema. They select
// all others, unless a shard lags behind the schema or has yet to walk over its keys.
MaybeViolation CheckKeyFilters(const World& world, NodeId node);

}  // namespace graphdb::sim
