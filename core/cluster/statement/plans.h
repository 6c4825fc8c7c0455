// Plans: plans the statements of a gateway, and keeps the plans of recent ones.
//
// It belongs to the gateway's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/control/catalog_cache.h"
#include "core/cypher/api/plan_cache.h"
#include "core/storage/image/graph_image.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// The plan of the request's text, or why there is none.
using PlanOr = absl::StatusOr<std::shared_ptr<const cypher::Plan>>;

class Plans {
 public:
  explicit Plans(const NodeOptions& options) : options_(options) {}

  // The node's loop has the first, and a gateway loop the second. Without either, statements are
  // planned without indexes.
  void Follow(control::CatalogCache& catalog) { source_ = &catalog; }
  void Learn(std::shared_ptr<const graph::Catalog> catalog) { learned_ = std::move(catalog); }
  // It never changes, so a worker may read it. May be null.
  std::shared_ptr<const graph::Catalog> SharedCatalog() const {
    return source_ != nullptr ? source_->Shared() : learned_;
  }

  PlanOr Of(const v1::QueryRequest& query);
  // Requires a catalog.
  PlanOr ForImage(absl::string_view text, const image::GraphImage& image);

 private:
  // Valid until the next call.
  const graph::Catalog* Catalog() const {
    return source_ != nullptr ? &source_->Get() : learned_.get();
  }

  const NodeOptions& options_;
  control::CatalogCache* source_ = nullptr;
  std::shared_ptr<const graph::Catalog> learned_;
  cypher::PlanCache for_shards_{options_.tuning.plans_kept};
  cypher::PlanCache for_images_{options_.tuning.plans_kept};
  graph::Catalog of_image_;
  uint64_t compared_version_ = 0;  // of the catalog whose indexes `of_image_` has
};

}  // namespace graphdb::cluster::statement
