// The bytes below Bolt's messages: the division of a message into chunks.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::bolt {

inline constexpr size_t kMessageBytesMax = 8u << 20;  // bolt.message_bytes_max

void AppendChunked(absl::string_view message, std::string* out);

class Dechunker {
 public:
  // Takes bytes from the front of `input` up to the end of a message, and returns that message;
  // unset if more input is needed. kResourceExhausted for a chunk that would exceed the limit.
  absl::StatusOr<std::optional<std::string>> Take(absl::string_view* input);
  size_t buffered_bytes() const { return message_.size(); }

 private:
  std::string message_;
  std::string header_;     // of the next chunk, while it is incomplete
  size_t chunk_left_ = 0;  // bytes
};

}  // namespace graphdb::bolt
