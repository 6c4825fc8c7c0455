#include "core/cluster/read_cache/image_client.h"

#include <utility>

#include "core/base/threshold.h"

namespace graphdb::cluster::read_cache {
namespace {

constexpr Threshold kCallsPerExpectation{"image-expected-calls", 64};
constexpr Threshold kExpectationsMax{"image-expectations", 1000};
constexpr size_t kExpectedTextBytesMax = 8u << 10;

struct OpenedImage {
  image::ImageRef image;
  ImageCache::Experience experience;
  ImageCache::Facts facts;
};

Task<OpenedImage> OpenIn(ImageCache& cache, Timestamp ts, ImageCache::Need need,
                         ImageCache::TimeLimit limit, ImageCache::Experience experience) {
  image::ImageRef image = co_await cache.Open(ts, need, limit, &experience);
  co_return OpenedImage{std::move(image), std::move(experience), cache.facts()};
}

}  // namespace

Task<image::ImageRef> ImageClient::Open(Timestamp ts, ImageCache::Need need,
                                        ImageCache::TimeLimit limit,
                                        ImageCache::Experience* experience) {
  const auto open = [ts, need = std::move(need), limit, before = *experience](ImageCache& cache) {
    return OpenIn(cache, ts, need, limit, before);
  };
  OpenedImage opened = co_await cache_.Call("image.open", open);
  *experience = std::move(opened.experience);
  facts_ = opened.facts;
  co_return std::move(opened.image);
}

Completion<image::ImageRef> ImageClient::Newest() const {
  return cache_.Call("image.newest", [](ImageCache& cache) { return cache.newest(); });
}

Completion<absl::StatusOr<image::ImageRef>> ImageClient::WithChanges(image::ImageRef image,
                                                                     Pages changes) const {
  auto edit = [image = std::move(image), changes = std::move(changes)](ImageCache& cache) mutable {
    return cache.WithChanges(std::move(image), std::move(changes));
  };
  return cache_.Call("image.own_writes", std::move(edit));
}

void ImageClient::Count(const ImageCache::Experience& experience) const {
  if (!experience.waited.has_value() && experience.lack.empty()) return;
  cache_.Tell("image.count", [experience](ImageCache& cache) { cache.Count(experience); });
}

void ImageClient::NoteReads(absl::string_view text, uint64_t reads) {
  if (reads < uint64_t{tuning_.image_reads_per_shard} * 8) return;
  cache_.Tell("image.missed", [reads](ImageCache& cache) { cache.NoteReads(reads); });
  if (reads < facts().reads_worth_an_image || text.size() > kExpectedTextBytesMax) return;
  if (expected_.size() == kExpectationsMax()) expected_.Clear();
  expected_[std::string(text)] = {reads, static_cast<uint32_t>(kCallsPerExpectation())};
}

uint64_t ImageClient::ExpectedReads(absl::string_view text) {
  Expectation* const known =
      expected_.empty() || !facts().has_image ? nullptr : expected_.Find(text);
  if (known == nullptr) return 0;
  const uint64_t reads = known->reads;
  if (--known->calls_left == 0) expected_.Erase(text);
  return reads < facts().reads_worth_an_image ? 0 : reads;
}

}  // namespace graphdb::cluster::read_cache
