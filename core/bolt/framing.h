// The bytes below Bolt's messages: the division of a message into chunks.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::bolt {

inline constexpr size_t kMessageBytesMax = 256u << 20;  // bolt.message_bytes_max

void AppendChunked(absl::string_view message, std::string* out);

class Dechunker {
 public:
  // Takes bytes from the front of `input` up to the end of a message, and returns that message;
  // unset if more input is needed. A message above the limit is discarded, and kResourceExhausted
  // is returned at its end. The next message is then read as usual.
  absl::StatusOr<std::optional<std::string>> Take(absl::string_view* input);
  // Discards the current message likewise, and has `why` returned at its end.
  void Discard(absl::Status why);
  bool discards() const { return !refusal_.ok() || message_bytes_ > kMessageBytesMax; }
  // The size that the chunks of the current message have announced so far.
  size_t message_bytes() const { return message_bytes_; }

 private:
  std::string message_;
  size_t message_bytes_ = 0;
  absl::Status refusal_;
  std::string header_;     // of the next chunk, while it is incomplete
  size_t chunk_left_ = 0;  // bytes
};

}  // namespace graphdb::bolt
