// env::CacheFiles in a folder. The mapped blocks lie in a BlockFile.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/env/cache_files.h"

namespace graphdb::prod {

inline constexpr char kSavedCacheName[] = "read-cache";

// The files take at most `bytes_max` together, and at most half of the space that is spare beyond
// `kept_free_bytes`. If `bytes_max` is 0, it removes the saved file and returns null.
std::unique_ptr<env::CacheFiles> OpenCacheFiles(const std::string& folder, uint64_t bytes_max,
                                                uint64_t kept_free_bytes);

}  // namespace graphdb::prod
