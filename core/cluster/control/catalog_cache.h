// CatalogCache: the indexes and estimated counts that this node plans statements with. It reads the
// node's own replicas, which may lag. No result depends on it.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>

#include "core/cluster/control/context.h"
#include "core/graph/schema.h"

namespace graphdb::cluster::control {

class CatalogCache {
 public:
  explicit CatalogCache(const Context& context) : context_(context) {}

  // Valid until the next call.
  const graph::Catalog& Get();
  // A copy that never changes, so that a worker may read it.
  std::shared_ptr<const graph::Catalog> Shared();

 private:
  void FollowSchema(const v1::Schema& schema);
  void ReadCounts();

  const Context& context_;
  graph::Catalog catalog_;  // its counts are those at the last change of its version
  std::shared_ptr<const graph::Catalog> shared_;
  uint64_t revision_ = 0;  // of the schema in `catalog_`
  std::optional<Instant> counted_at_;
};

}  // namespace graphdb::cluster::control
