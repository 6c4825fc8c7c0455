// CollectWatch: the versions that shards take away for good (rule L5), as the engines
// of all nodes saw them go.
//
//   - No read at or above the shard's read floor sees less without them.
//   - They stay known here, for whoever has to see all that was ever written.
//
// What could go and doesn't is seen at the end, by what the shard has noted for itself.
//
// What it does not see: whether reads below the floor are refused (ShardLeader checks itself).
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"
#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class CollectWatch {
 public:
  // By engine key, with its value.
  using Versions = std::map<std::string, std::string>;

  // `before` has all batches but this one.
  void OnWrite(NodeId node, ShardId group, const env::KvReader& before, const env::KvBatch& batch);
  const MaybeViolation& violation() const { return violation_; }
  const Versions& versions() const { return versions_; }

 private:
  Versions versions_;
  MaybeViolation violation_;  // the first one
};

// Whether each shard knows when its next version may go: one that doesn't keeps it for ever.
MaybeViolation CheckCollectDue(const env::KvReader& engine, uint32_t shards);

// How many versions the engine holds.
uint64_t CountVersions(const env::KvReader& engine);

}  // namespace graphdb::sim
