#include "sim/procedures/drills/stored_graph.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/graph/codec.h"
#include "core/shard/shard_map.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {
namespace {

using storage::Tag;

std::vector<storage::KeyRange> RangesOf(ShardId shard, uint32_t shards) {
  const storage::SlotSet slots(shard::ShardMap::Equal(shards).Entry(shard).slots);
  return storage::OwnedRanges(shard, slots);
}

void AddKey(const storage::LogicalKey& key, absl::string_view value, StoredGraph* graph) {
  if (key.tag == Tag::kNode) {
    graph->nodes[key.node.value()] = std::string(value);
    return;
  }
  StoredGraph::Parts& parts = graph->relationships[key.relationship.value()];
  graph::RelationshipEnds ends{key.type, key.node, key.other};
  if (key.tag == Tag::kRelationship) {
    parts.record = true;
    ends = graph::DecodeEnds(value).value_or(graph::RelationshipEnds());
  } else if (key.outgoing) {
    parts.out = true;
  } else {
    parts.in = true;
    std::swap(ends.start, ends.end);
  }
  parts.type = ends.type;
  parts.start = ends.start.value();
  parts.end = ends.end.value();
}

}  // namespace

ShardId ShardOfStoredKey(absl::string_view key, uint32_t shards) {
  const auto contains = [key](const storage::KeyRange& range) { return range.Contains(key); };
  uint16_t shard = 0;
  while (shard + 1U < shards && absl::c_none_of(RangesOf(ShardId(shard), shards), contains))
    ++shard;
  return ShardId(shard);
}

bool HoldsKeysOf(const env::KvReader& engine, ShardId shard, uint32_t shards) {
  return absl::c_any_of(RangesOf(shard, shards), [&](const storage::KeyRange& range) {
    return engine.Iterate(range.begin, range.end)->Valid();
  });
}

bool HoldEqualKeys(const env::KvReader& a, const env::KvReader& b, ShardId shard, uint32_t shards) {
  return absl::c_all_of(RangesOf(shard, shards), [&](const storage::KeyRange& range) {
    const auto one = a.Iterate(range.begin, range.end);
    const auto other = b.Iterate(range.begin, range.end);
    for (; one->Valid() && other->Valid(); one->Next(), other->Next()) {
      if (one->key() != other->key() || one->value() != other->value()) return false;
    }
    return one->Valid() == other->Valid();
  });
}

void StoredGraph::AddShard(const env::KvReader& engine, ShardId shard, uint32_t shards) {
  for (const storage::KeyRange& range : RangesOf(shard, shards)) {
    std::string last;
    for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      const auto tag = static_cast<Tag>(it->key()[storage::kKeyHeadBytes - 1]);
      has_intents = has_intents || tag == Tag::kWriteIntent;
      if (tag != Tag::kNode && tag != Tag::kEdge && tag != Tag::kRelationship) continue;
      absl::string_view logical;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it->key(), &logical, &ts)) continue;
      if (std::exchange(last, std::string(logical)) == logical) continue;  // an older version
      const absl::StatusOr<storage::LogicalKey> key = storage::ParseLogicalKey(logical);
      if (!key.ok() || storage::IsTombstone(it->key(), it->value()).value_or(true)) continue;
      AddKey(*key, it->value().substr(1), this);
    }
  }
}

StoredGraph::Damage StoredGraph::FindDamage() const {
  Damage damage;
  for (const auto& [id, parts] : relationships) {
    if (!parts.out || !nodes.contains(parts.start) || !nodes.contains(parts.end)) {
      damage.to_delete.insert(id);
    } else if (!parts.in || !parts.record) {
      damage.to_complete.insert(id);
    }
  }
  return damage;
}

}  // namespace graphdb::sim
