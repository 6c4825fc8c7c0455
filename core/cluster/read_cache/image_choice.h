// ImageChoice: whether one attempt of a statement reads the shards or an image of the graph.
//
// A statement takes an image at once if it scans without an index, or has read much when it ran
// before. Any other begins on the shards. If it turns out to read much, it is begun again on an
// image, which it may be until it has sent rows.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/cluster/read_cache/image_client.h"
#include "core/cypher/api/query.h"
#include "core/env/task.h"

namespace graphdb::cluster::read_cache {

// Returns the plan of the statement for an image.
using PlanForImage =
    std::function<absl::StatusOr<std::shared_ptr<const cypher::Plan>>(const image::GraphImage&)>;

class ImageChoice {
 public:
  // The arguments outlive it. `plan` is the one for the shards, and may use an image. Unless it
  // `may_scan`, it takes no image on which the statement would read all nodes of a label.
  ImageChoice(ImageClient& cache, const PlanForImage& plan_for_image, const cypher::Plan& plan,
              const txn::GraphTransaction& transaction, Instant deadline, bool may_scan)
      : cache_(cache),
        plan_for_image_(plan_for_image),
        for_shards_(plan),
        transaction_(transaction),
        limit_{cache.Now(), deadline},
        may_scan_(may_scan) {}

  // Each returns true if it has taken an image.
  Task<bool> Begin();
  Task<bool> AfterReads(uint64_t elements, bool may_begin_again);
  // Tells the cache what was read from the shards.
  void End();

  // For PROFILE: whether it waited for the cache or had to do without it. Empty if neither.
  std::string Remark() const;

  // Both are null without an image. The image has the writes of the transaction.
  const image::ImageRef& image() const { return image_; }
  const std::shared_ptr<const cypher::Plan>& plan() const { return plan_; }

 private:
  Task<bool> Take(uint64_t reads);
  Task<bool> TakeForScope(uint64_t reads);
  // Returns false.
  bool Refuse(std::string why);

  ImageClient& cache_;
  const PlanForImage& plan_for_image_;
  const cypher::Plan& for_shards_;
  const txn::GraphTransaction& transaction_;
  const ImageCache::TimeLimit limit_;
  const bool may_scan_;
  bool needs_values_ = false;  // of relationships, although the plan for the shards does not
  uint64_t reads_ = 0;
  uint64_t generation_at_last_try_ = 0;
  uint64_t reads_at_last_try_ = 0;
  ImageCache::Experience experience_;
  image::ImageRef image_;
  std::shared_ptr<const cypher::Plan> plan_;
};

}  // namespace graphdb::cluster::read_cache
