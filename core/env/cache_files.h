// CacheFiles: the disk space of a node's read cache. It has two parts: immutable blocks that are
// mapped into memory, and one saved file that outlives the process (ADR 0086).
//
// A block needs a successful sync before it leaves the heap, because the system may evict a page
// whose write-back has failed, and only a sync reports that.
//
// Contract:
//   1. Mapped bytes stay at one address, which is a multiple of 8, until their last owner is gone.
//      The system decides by their use which of them are in memory, so reading them may block.
//   2. A block may be read only after the write-back of its batch has succeeded. The failure of one
//      batch does not affect the blocks of another.
//   3. The saved file is not synced.
//
// Faults an implementation may show: kResourceExhausted for lack of space, kDataLoss for a failed
// write-back, and kUnavailable for other I/O errors. The disk may change a block. At any time the
// saved file may be gone, shorter, older or damaged.
//
// Thread-safe, but only one call at a time may concern the saved file or one batch. All calls
// except those for the sizes and the damage block, so a serving node makes them on workers.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::env {

// Blocks that are written to the disk together.
class BlockBatch {
 public:
  virtual ~BlockBatch() = default;

  // Requires at least one byte. The result may outlive the batch and its files.
  virtual absl::StatusOr<std::shared_ptr<const char>> Add(absl::string_view bytes) = 0;
  // Ends the batch, and returns when its blocks are on the disk. After an error, their owners must
  // release them before the batch is destroyed.
  virtual absl::Status AwaitWriteBack() = 0;
};

class CacheFiles {
 public:
  virtual ~CacheFiles() = default;

  // This object outlives the result.
  virtual std::unique_ptr<BlockBatch> NewBatch() = 0;
  // Returns unused disk space, and mapped memory above `resident_bytes_max`, to the system.
  virtual void Trim(uint64_t resident_bytes_max) = 0;
  virtual uint64_t mapped_bytes() const = 0;
  // Reads a part of [0, mapped_bytes()) from the disk. It calls NoteDamage if blocks there cannot
  // be read or have changed, but only once for the same blocks.
  virtual void VerifyBlocks(uint64_t offset, uint64_t bytes) = 0;

  // The users of blocks discard all of them when the count of damages changes (rule R5).
  virtual void NoteDamage(absl::string_view description) = 0;
  virtual uint64_t damages() const = 0;
  virtual std::string last_damage() const = 0;

  // Replaces the saved file from `offset` to its end. It fails if the file is shorter than that.
  virtual absl::Status Save(uint64_t offset, absl::string_view bytes) = 0;
  // Returns fewer bytes at the end of the file.
  virtual absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) = 0;
  virtual void RemoveSaved() = 0;
  virtual uint64_t saved_bytes() const = 0;
};

}  // namespace graphdb::env
