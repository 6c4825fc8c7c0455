// DiskSpace: the free space of a node's folders, and a file that holds some of it in reserve.
//
// Another program may fill the disk at once. The node then deletes the reserve, and so has room for
// votes, timestamps and flushes while it refuses writes (rule L7).
//
// Look is for the loop's thread; the rest is thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "prod/config/config.h"

namespace graphdb::prod {

class DiskSpace {
 public:
  // The folders need not exist.
  explicit DiskSpace(const config::Config& config);

  uint64_t min_free() const { return min_free_; }
  // Of the fuller file system; UINT64_MAX if that is not known.
  uint64_t Free() const;
  // Creates or deletes the reserve. The result does not count the space of a deleted reserve.
  uint64_t Look();
  void ReleaseIfLow() const;

 private:
  void Reserve(const std::string& folder) const;

  const std::string data_;
  const std::string log_;
  const uint64_t min_free_;
  const uint64_t reserve_bytes_;
  bool reserved_ = false;
};

}  // namespace graphdb::prod
