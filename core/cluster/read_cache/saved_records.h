// SavedRecords: a position in the saved file of CacheFiles, at which records are read or written.
//
// A record is a series of compressed frames. The checksum of a frame also covers all frames before
// it, so a frame from another place or from an earlier file is refused.
//
// Value type. The calls block.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/cache_files.h"

namespace graphdb::cluster::read_cache {

class SavedRecords {
 public:
  explicit SavedRecords(env::CacheFiles* files) : files_(files) {}

  // The file ends behind the record. After an error the position is useless.
  absl::Status Write(absl::string_view record);
  // kDataLoss if there is no whole record. After an error the position is unchanged.
  absl::StatusOr<std::string> Read();

 private:
  // Returns whether it was the last one of its record.
  absl::StatusOr<bool> ReadFrame(std::string* record);

  env::CacheFiles* files_;
  uint64_t offset_ = 0;
  uint32_t checksum_ = 0;
};

}  // namespace graphdb::cluster::read_cache
