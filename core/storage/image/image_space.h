// Keeps an image that is being made within its memory, by moving blocks to the cache's files.
//
// Pure functions of their arguments. They block.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/env/cache_files.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::image {

struct ImageSpace {
  size_t memory_bytes = SIZE_MAX;
  env::CacheFiles* files = nullptr;  // may be null
};

// Also settles the tables. kResourceExhausted names the cause if the image still does not fit.
// kDataLoss means that the disk has failed to store blocks.
absl::Status FitImage(const ImageSpace& space, GraphImage* image);

// An image that uses the files leaves half of its memory to those of their pages that are in use.
// This moves some blocks to that end, and returns whether it should be called again.
bool MakeRoomForPages(const ImageSpace& space, GraphImage* image);

}  // namespace graphdb::image
