#include "core/cluster/read_cache/image_choice.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::read_cache {

Task<bool> ImageChoice::Begin() {
  const uint64_t expected =
      std::max(for_shards_.scanned_nodes(), cache_.ExpectedReads(for_shards_.text()));
  if (expected == 0) co_return false;
  // A scan that a LIMIT may end early is no reason to load the whole graph.
  co_return co_await Take(for_shards_.may_end_early() ? 0 : expected);
}

Task<bool> ImageChoice::AfterReads(uint64_t elements, bool may_begin_again) {
  if (image_ != nullptr) co_return false;
  reads_ += elements;
  if (!may_begin_again || reads_ < cache_.ReadsWorthAnImage()) co_return false;
  if (reads_ < 2 * reads_at_last_try_ && cache_.generation() == generation_at_last_try_)
    co_return false;
  reads_at_last_try_ = reads_;
  const bool taken = co_await Take(reads_);
  if (taken) GRAPHDB_COVER("statement.begun_again_on_image");
  co_return taken;
}

void ImageChoice::End() {
  if (for_shards_.explain()) return;
  cache_.Count(experience_);
  const bool has_scanned = image_ == nullptr && !for_shards_.may_end_early();
  cache_.NoteReads(for_shards_.text(),
                   std::max(reads_, has_scanned ? for_shards_.scanned_nodes() : 0));
}

std::string ImageChoice::Remark() const {
  std::string remark;
  if (experience_.waited.has_value()) {
    remark = absl::StrCat("waited ", experience_.waited->milliseconds(), " ms for the read cache");
  }
  if (experience_.lack.empty()) return remark;
  return absl::StrCat(remark, remark.empty() ? "" : "; ",
                      "without the read cache: ", experience_.lack);
}

Task<bool> ImageChoice::Take(uint64_t reads) {
  // EXPLAIN reads nothing, so it needs only the statistics.
  image::ImageRef image = cache_.newest();
  const ImageCache::Need need{reads, for_shards_.matches_relationships()};
  if (!for_shards_.explain()) image = co_await cache_.Open(ts_, need, limit_, &experience_);
  generation_at_last_try_ = cache_.generation();
  if (image == nullptr) co_return false;
  absl::StatusOr<std::shared_ptr<const cypher::Plan>> plan = plan_for_image_(*image);
  if (!plan.ok() || ((*plan)->Exceeds(*image) && !GRAPHDB_MUTANT("rule-R3.relationship-values"))) {
    GRAPHDB_COVER("statement.exceeds_image");
    experience_.lack = "it lacks the properties of relationships";
    co_return false;
  }
  image_ = std::move(image);
  plan_ = *std::move(plan);
  co_return true;
}

}  // namespace graphdb::cluster::read_cache
