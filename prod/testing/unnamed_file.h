// Damages a file that the test's own process holds open, although it has no name any more.
#pragma once

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include "gtest/gtest.h"

namespace graphdb::prod {

// Returns a path to an open file whose name was in `folder`.
inline std::filesystem::path UnnamedFileIn(const std::string& folder) {
  const std::filesystem::path wanted = std::filesystem::canonical(folder);
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    if (std::filesystem::read_symlink(entry, closed).parent_path() == wanted) return entry;
  }
  ADD_FAILURE() << "no file of " << folder << " is open";
  return {};
}

inline void FlipBitAt(const std::filesystem::path& path, uint64_t offset) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const auto at = static_cast<std::streamoff>(offset);
  const auto byte = static_cast<char>(file.seekg(at).get() ^ 1);
  EXPECT_TRUE(file.seekp(at).put(byte).flush().good()) << path << " at " << offset;
}

}  // namespace graphdb::prod
