// ScratchFile: temporary storage for work that does not fit into memory. Nothing in it survives
// the object or a crash.
//
// Contract:
//   1. Read returns exactly the bytes that Append was given at that offset.
//   2. Calls block, so only code that runs outside a serving node uses them.
//
// Faults an implementation may show: any error, for example a full disk. After an error the file
// is useless.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::env {

class ScratchFile {
 public:
  virtual ~ScratchFile() = default;
  // Returns the offset at which `bytes` begin.
  virtual absl::StatusOr<uint64_t> Append(absl::string_view bytes) = 0;
  // Requires that the whole range has been appended.
  virtual absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) = 0;
};

// The implementation for the simulator and for tests.
class MemoryScratchFile final : public ScratchFile {
 public:
  absl::StatusOr<uint64_t> Append(absl::string_view bytes) override {
    const uint64_t offset = bytes_.size();
    bytes_.append(bytes.data(), bytes.size());
    return offset;
  }
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    return bytes_.substr(offset, bytes);
  }
  uint64_t size() const { return bytes_.size(); }

 private:
  std::string bytes_;
};

}  // namespace graphdb::env
