// ImageDisk: watches the disk space and the resident pages of the read cache's files.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::read_cache {

class ImageDisk {
 public:
  // `context` outlives it.
  explicit ImageDisk(const control::Context& context) : context_(context) {}

  bool exists() const { return context_.env.cache_files != nullptr; }
  uint64_t budget() const { return exists() ? context_.options.read_cache_disk_bytes : 0; }
  uint64_t saved_bytes() const;
  uint64_t bytes() const;
  // The cache must never bring the node to the point at which it refuses writes.
  bool IsNearlyFull() const;
  // Describes the latest damage if any has been found since the last call. Requires exists().
  std::optional<std::string> TakeDamage();
  // Periodically releases the mapped pages that do not fit beside the image's own memory. Requires
  // exists().
  void Trim(absl::FunctionRef<uint64_t()> image_memory);

 private:
  const control::Context& context_;
  std::optional<Instant> next_trim_;  // unset while the files have no blocks
  uint64_t damages_ = 0;
};

}  // namespace graphdb::cluster::read_cache
