#include "core/cluster/read_cache/image_choice.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/read_cache/own_writes.h"

namespace graphdb::cluster::read_cache {
namespace {

// A transaction may have written this many keys, and one more for so many reads that are saved.
constexpr Threshold kOwnWritesMin{"image-own-writes", 16};
constexpr uint64_t kReadsPerOwnWrite = 16;
constexpr uint64_t kOwnWritesMax = 2'000;  // They are listed on the event loop.

}  // namespace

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
  if (!may_begin_again || reads_ < cache_.facts().reads_worth_an_image) co_return false;
  if (reads_ < 2 * reads_at_last_try_ && cache_.facts().generation == generation_at_last_try_)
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

// The plan for an image may read the properties of relationships where the other one does not.
Task<bool> ImageChoice::Take(uint64_t reads) {
  const bool needed_values = needs_values_;
  const bool taken = co_await TakeForScope(reads);
  if (taken || needed_values == needs_values_ || for_shards_.explain()) co_return taken;
  co_return co_await TakeForScope(reads);
}

Task<bool> ImageChoice::TakeForScope(uint64_t reads) {
  std::optional<Pages> own_writes;
  if (transaction_.has_writes() && !GRAPHDB_MUTANT("rule-R3.own-writes")) {
    const uint64_t most = kOwnWritesMin() + reads / kReadsPerOwnWrite;
    own_writes = OwnWritesOf(transaction_, std::min(most, kOwnWritesMax));
    if (!own_writes) co_return Refuse("the transaction has written much, or has deleted a node");
  }
  // EXPLAIN reads nothing, so it needs only the statistics.
  image::ImageRef image;
  ImageCache::Need need{reads, for_shards_.scope()};
  if (needs_values_) need.scope.relationship_properties = true;
  if (for_shards_.explain()) {
    image = co_await cache_.Newest();
  } else {
    image = co_await cache_.Open(transaction_.start_ts(), need, limit_, &experience_);
  }
  generation_at_last_try_ = cache_.facts().generation;
  if (image != nullptr && own_writes.has_value() && !for_shards_.explain()) {
    GRAPHDB_COVER("statement.image_with_own_writes");
    image =
        (co_await cache_.WithChanges(std::move(image), *std::move(own_writes))).value_or(nullptr);
  }
  if (image == nullptr) co_return false;
  absl::StatusOr<std::shared_ptr<const cypher::Plan>> plan = plan_for_image_(*image);
  if (!plan.ok() || ((*plan)->Exceeds(*image) && !GRAPHDB_MUTANT("rule-R3.relationship-values"))) {
    GRAPHDB_COVER("statement.exceeds_image");
    needs_values_ = plan.ok() && (*plan)->scope().relationship_properties &&
                    !image->scope.relationship_properties;
    co_return Refuse("it lacks the properties of relationships");
  }
  if (!may_scan_ && (*plan)->scans_image()) co_return Refuse("a scan of it could not be validated");
  image_ = std::move(image);
  plan_ = *std::move(plan);
  co_return true;
}

bool ImageChoice::Refuse(std::string why) {
  experience_.lack = std::move(why);
  return false;
}

}  // namespace graphdb::cluster::read_cache
