#include "core/cluster/read_cache/image_disk.h"

#include <algorithm>
#include <utility>

#include "core/env/cache_files.h"
#include "core/env/workers.h"

namespace graphdb::cluster::read_cache {

uint64_t ImageDisk::saved_bytes() const {
  return exists() ? context_.env.cache_files->saved_bytes() : 0;
}

uint64_t ImageDisk::bytes() const {
  return exists() ? context_.env.cache_files->mapped_bytes() + saved_bytes() : 0;
}

bool ImageDisk::IsNearlyFull() const {
  return context_.env.disk.FreeBytes() < 2 * context_.options.min_free_bytes;
}

std::optional<std::string> ImageDisk::TakeDamage() {
  const uint64_t damages = context_.env.cache_files->damages();
  if (std::exchange(damages_, damages) == damages) return std::nullopt;
  return context_.env.cache_files->last_damage();
}

void ImageDisk::Trim(absl::FunctionRef<uint64_t()> image_memory) {
  constexpr Duration kTrimPeriod = Duration::Seconds(1);
  env::CacheFiles* const files = context_.env.cache_files;
  const bool has_blocks = files->mapped_bytes() > 0;
  if (next_trim_.has_value() ? context_.env.clock.Monotonic() < *next_trim_ : !has_blocks) return;
  next_trim_.reset();
  if (has_blocks) next_trim_ = context_.env.clock.Monotonic() + kTrimPeriod;
  const uint64_t most = context_.options.read_cache_bytes;
  const uint64_t room = most - std::min(image_memory(), most / 2);
  (void)env::OnWorker(context_.env.workers, env::Workers::Lane::kBackground, "image.trim",
                      [files, room] { return files->Trim(room), true; });
}

}  // namespace graphdb::cluster::read_cache
