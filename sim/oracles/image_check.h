// ImageModel: the graph that the shards store at one timestamp, and its comparison with an image of
// the read cache. The comparison covers labels, all columns, both adjacency lists, the summaries by
// which operators skip work, and the counts of fresh statistics.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/graph/element.h"
#include "core/storage/image/graph_image.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class ImageModel {
 public:
  // Returns false if the shard no longer has the graph of that timestamp.
  bool AddShard(const env::KvReader& engine, ShardId shard, Timestamp ts);
  void KeepTypes(const graph::NameSet& types) {
    std::erase_if(relationships_, [&types](const auto& one) { return !types.Has(one.type); });
  }
  size_t elements() const { return nodes_.size() + relationships_.size(); }
  MaybeViolation Check(const image::GraphImage& image) const;

 private:
  MaybeViolation CheckCounts(const image::GraphImage& image) const;

  std::vector<graph::Node> nodes_;
  std::vector<graph::Relationship> relationships_;
};

}  // namespace graphdb::sim
