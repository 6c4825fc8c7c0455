// A sequence of versions in one string, as reads and live migrations ship them
// (docs/formats/commands.md). With a message for each small version, most of the time would go
// into allocations.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"

namespace graphdb::storage {

struct VersionView {
  absl::string_view key;  // logical
  Timestamp ts;
  bool tombstone = false;
  absl::string_view value;
};

void PackVersion(const VersionView& version, std::string* packed);

// The key and the value that the engine stores for a version, in a buffer that is used again.
class EngineVersion {
 public:
  void Assign(const VersionView& version);
  absl::string_view key() const { return {bytes_.data(), key_bytes_}; }
  absl::string_view value() const { return {bytes_.data() + key_bytes_, value_bytes_}; }

 private:
  std::string bytes_;  // it only grows
  size_t key_bytes_ = 0;
  size_t value_bytes_ = 0;
};

// Stops at the first error of `visit`. kInvalidArgument if `packed` is malformed or holds anything
// but logical keys; the versions before that point have been visited.
absl::Status ForEachVersion(absl::string_view packed,
                            absl::FunctionRef<absl::Status(const VersionView&)> visit);

}  // namespace graphdb::storage
