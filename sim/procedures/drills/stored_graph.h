// StoredGraph: the newest versions of nodes and relationships, read from the keys of an engine.
//
// Pure functions of the engines' contents.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"

namespace graphdb::sim {

// Requires a key that some shard owns.
ShardId ShardOfStoredKey(absl::string_view key, uint32_t shards);
bool HoldsKeysOf(const env::KvReader& engine, ShardId shard, uint32_t shards);
// Whether both engines hold the same keys and values for the shard.
bool HoldEqualKeys(const env::KvReader& a, const env::KvReader& b, ShardId shard, uint32_t shards);

struct StoredGraph {
  // The three keys of a relationship, of which a recovery may leave any.
  struct Parts {
    bool out = false;
    bool in = false;
    bool record = false;
    std::string type;
    uint64_t start = 0;
    uint64_t end = 0;
  };
  // What `shard repair` has to do, by the ids of relationships.
  struct Damage {
    std::set<uint64_t> to_complete;
    std::set<uint64_t> to_delete;
    bool empty() const { return to_complete.empty() && to_delete.empty(); }
  };

  void AddShard(const env::KvReader& engine, ShardId shard, uint32_t shards);
  Damage FindDamage() const;

  std::map<uint64_t, std::string> nodes;  // encoded, by id
  std::map<uint64_t, Parts> relationships;
  bool has_intents = false;  // a prepared transaction may still change it
};

}  // namespace graphdb::sim
