// CacheFiles: the disk space of a node's read cache. It has two parts: immutable blocks that are
// mapped into memory, and one saved file that outlives the process (ADR 0110).
//
// Contract:
//   1. Mapped bytes stay at one address, which is a multiple of 8, until their last owner is gone.
//      The system decides by their use which of them are in memory, so reading them may block.
//   2. Nothing is synced.
//
// Faults an implementation may show: kResourceExhausted for lack of space, and kUnavailable for
// other I/O errors. At any time the saved file may be gone, shorter, older or damaged.
//
// Thread-safe, but only one call at a time may concern the saved file. All calls except the two
// sizes block, so a serving node makes them on workers.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::env {

class CacheFiles {
 public:
  virtual ~CacheFiles() = default;

  // Requires at least one byte. The result may outlive this object.
  virtual absl::StatusOr<std::shared_ptr<const char>> Map(absl::string_view bytes) = 0;
  // Returns unused disk space, and mapped memory above `resident_bytes_max`, to the system.
  virtual void Trim(uint64_t resident_bytes_max) = 0;
  virtual uint64_t mapped_bytes() const = 0;

  // Replaces the saved file from `offset` to its end. It fails if the file is shorter than that.
  virtual absl::Status Save(uint64_t offset, absl::string_view bytes) = 0;
  // Returns fewer bytes at the end of the file.
  virtual absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) = 0;
  virtual void RemoveSaved() = 0;
  virtual uint64_t saved_bytes() const = 0;
};

}  // namespace graphdb::env
