// ImageClient: a gateway's way to the read cache, which belongs to the node's loop. It also
// remembers which statements of that gateway have read much.
//
// It belongs to the gateway's loop.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/cluster/api/tuning.h"
#include "core/cluster/read_cache/image_cache.h"
#include "core/env/loop_ref.h"

namespace graphdb::cluster::read_cache {

class ImageClient {
 public:
  ImageClient(env::LoopRef<ImageCache> cache, env::Clock& clock, const Tuning& tuning)
      : cache_(cache), clock_(clock), tuning_(tuning) {}

  // On a gateway loop, they are as of the last Learn or Open.
  ImageCache::Facts facts() const { return cache_.local() ? cache_.local()->facts() : facts_; }
  void Learn(const ImageCache::Facts& facts) { facts_ = facts; }
  Instant Now() const { return clock_.Monotonic(); }

  // These four are as in ImageCache.
  Task<image::ImageRef> Open(Timestamp ts, ImageCache::Need need, ImageCache::TimeLimit limit,
                             ImageCache::Experience* experience);
  Completion<image::ImageRef> Newest() const;
  Completion<absl::StatusOr<image::ImageRef>> WithChanges(image::ImageRef image,
                                                          Pages changes) const;
  void Count(const ImageCache::Experience& experience) const;

  // A statement has read so much from the shards.
  void NoteReads(absl::string_view text, uint64_t reads);
  // What it has read recently, or 0. A figure lasts for a number of calls and is then measured
  // anew.
  uint64_t ExpectedReads(absl::string_view text);

 private:
  struct Expectation {
    uint64_t reads = 0;
    uint32_t calls_left = 0;
  };

  const env::LoopRef<ImageCache> cache_;
  env::Clock& clock_;
  const Tuning& tuning_;
  ImageCache::Facts facts_;
  LookupMap<std::string, Expectation> expected_;  // by the text of a statement
};

}  // namespace graphdb::cluster::read_cache
