// What both files of the read cache need in order to be written.
//
// Thread-safe. The functions block.
#pragma once

#include <sys/types.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace graphdb::prod {

inline constexpr mode_t kCacheFileMode = 0600;

// Describes errno.
inline absl::Status CacheFileError(const char* action, const std::string& path) {
  const int error = errno;
  const std::string text = absl::StrCat(path, " cannot be ", action, ": ", std::strerror(error));
  const bool full = error == ENOSPC || error == EDQUOT;
  return full ? absl::ResourceExhaustedError(text) : absl::UnavailableError(text);
}

// It sets errno if it returns false.
inline bool WriteCacheFile(int file, uint64_t offset, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    offset += static_cast<uint64_t>(written);
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

}  // namespace graphdb::prod
