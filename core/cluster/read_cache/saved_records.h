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
  struct Position {
    uint64_t offset = 0;
    uint64_t checksum = 0;  // of the frames before it

    friend bool operator==(const Position&, const Position&) = default;
  };

  explicit SavedRecords(env::CacheFiles* files) : files_(files) {}
  SavedRecords(env::CacheFiles* files, Position at)
      : files_(files), offset_(at.offset), checksum_(static_cast<uint32_t>(at.checksum)) {}

  // The file ends behind the record. After an error the position is useless.
  absl::Status Write(absl::string_view record, bool marked = false);
  // kDataLoss if there is no whole record. After an error the position is unchanged.
  absl::StatusOr<std::string> Read();
  // Moves to the next marked record, by the heads of the frames alone. kDataLoss if there is none.
  absl::Status SkipToMark();

  Position position() const { return {offset_, checksum_}; }

 private:
  struct Head {
    uint32_t size = 0;  // of the compressed body
    bool marked = false;
    uint32_t checksum = 0;
  };

  absl::StatusOr<Head> ReadHead() const;
  // Returns whether it was the last one of its record.
  absl::StatusOr<bool> ReadFrame(std::string* record);

  env::CacheFiles* files_;
  uint64_t offset_ = 0;
  uint32_t checksum_ = 0;
};

}  // namespace graphdb::cluster::read_cache
