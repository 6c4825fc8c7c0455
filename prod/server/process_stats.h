// ProcessStats: memory and processor time of this process and disk use of its folders, for `stats`
// and the metrics.
//
// Thread-safe (no state). Reads files: not for a hot path.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace graphdb::prod {

// 0 where it can't be told.
uint64_t ResidentBytes();
// In user and kernel mode together: of the calling thread, and of all threads.
double ThreadCpuSeconds();
double ProcessCpuSeconds();

// Blocks allocated to the files of the folders, each a flat one. Looks at no
// more than kFilesMax of each.
inline constexpr int kFilesMax = 100'000;
uint64_t DiskBytes(const std::vector<std::string>& folders);

}  // namespace graphdb::prod
